/**
 * The revisions of one key that are not compacted yet, oldest first. As in etcd, they form generations: a generation
 * begins with the put that creates the key, and ends with the tombstone (t) that deletes it. For example:
 *
 *     put(2) put(4) delete(5) put(7)          the revisions are 2, 4, 5t | 7: two generations, the last one alive
 *
 *     read at 4 -> 4      at 5, 6 -> nothing      at 3 -> 2      at 8 -> 7
 *     compact at 4 -> 4, 5t | 7                   4 is what a reader at 4 sees
 *     compact at 5 ->    5t | 7                   the tombstone at 5 itself stays: a watcher may start there
 *     compact at 6 ->         7                   the generation is over
 *     delete(9), compact at 10 -> nothing         the key leaves the index
 *
 * Revisions always increase. Generations are not stored explicitly, because a new generation begins after each
 * tombstone. A KeyIndex is a view into a page (revision-list.ts), and is valid only until the index changes.
 */

import type { KeyBuffer } from "../pages/key-buffer.ts";
import type { Page } from "../pages/page.ts";
import { keyAt } from "../pages/page-tree.ts";
import {
  CREATED,
  mainField,
  markField,
  readCount,
  readField,
  readRowLength,
  VERSION,
  writeRowLength,
} from "./revision-list.ts";

export class KeyIndex {
  /** Number of revisions. */
  readonly length: number;
  /** The main and sub revision of the key's newest change. */
  readonly modMain: number;
  readonly modSub: number;
  /** Revision of the put that created the key; 0 if it is deleted. */
  readonly created: number;
  /** Puts since the key was created; 0 if it is deleted. */
  readonly version: number;
  readonly #leaf: Page;
  readonly #slot: number;
  readonly #view: DataView;
  readonly #list: number;

  constructor(leaf: Page, slot: number) {
    this.#leaf = leaf;
    this.#slot = slot;
    this.#view = leaf.view;
    this.#list = leaf.valueAt(slot);
    this.length = readCount(this.#view, this.#list);
    this.modMain = this.mainAt(this.length - 1);
    this.modSub = this.subAt(this.length - 1);
    this.created = readField(this.#view, this.#list, CREATED);
    this.version = readField(this.#view, this.#list, VERSION);
  }

  /** The length of the newest change's row, or 0 if it is unknown. It is a cache, which any reader may fill. */
  get rowLength(): number {
    return readRowLength(this.#view, this.#list);
  }

  set rowLength(length: number) {
    writeRowLength(this.#view, this.#list, length);
  }

  /** The key, as a latin1 string. */
  get name(): string {
    return keyAt(this.#leaf, this.#slot);
  }

  get keyLength(): number {
    return this.#leaf.keyLength(this.#slot);
  }

  copyKey(target: DataView, at: number): void {
    this.#leaf.copyKey(this.#slot, target, at);
  }

  readKey(into: KeyBuffer): KeyBuffer {
    return this.#leaf.readKey(this.#slot, into);
  }

  /** Returns the main revision of the change at position `at`. Position 0 is the oldest change that is kept. */
  mainAt(at: number): number {
    return readField(this.#view, this.#list, mainField(at));
  }

  subAt(at: number): number {
    return Math.floor(readField(this.#view, this.#list, markField(at)) / 2);
  }

  tombstoneAt(at: number): boolean {
    return (readField(this.#view, this.#list, markField(at)) & 1) === 1;
  }

  /** Returns the position of the revision (`main`, `sub`) among the key's revisions, or -1 if the key lacks it. */
  indexOf(main: number, sub: number): number {
    for (let at = this.#newestAt(main); at >= 0 && this.mainAt(at) === main; at--)
      if (this.subAt(at) === sub) return at;
    return -1;
  }

  /** Returns true if all of the key's revisions are older than (`main`, `sub`). */
  precedes(main: number, sub: number): boolean {
    return main > this.modMain || (main === this.modMain && sub > this.modSub);
  }

  /** Returns the position of the put that a read at revision `rev` sees, or -1 if the key does not exist at `rev`. */
  find(rev: number): number {
    const at = this.#newestAt(rev);
    return at >= 0 && !this.tombstoneAt(at) ? at : -1;
  }

  /** Returns true if the key was deleted at exactly revision `rev`, and not put again in that revision. */
  deletedAt(rev: number): boolean {
    const at = this.#newestAt(rev);
    return at >= 0 && this.tombstoneAt(at) && this.mainAt(at) === rev;
  }

  /** Returns how many of the key's oldest revisions a compaction at `rev` removes. */
  droppedBy(rev: number): number {
    const newest = this.#newestAt(rev);
    if (newest < 0) return 0;
    if (this.tombstoneAt(newest) && this.mainAt(newest) < rev) return newest + 1;
    // All changes of the compacted revision itself stay, so that a watcher can start there.
    let first = newest;
    while (first > 0 && this.mainAt(first - 1) === rev) first--;
    return first;
  }

  /** Returns the position of the newest revision at or below `rev`, or -1 if all revisions are newer. */
  #newestAt(rev: number): number {
    let low = 0;
    let high = this.length - 1;
    if (this.modMain <= rev) return high;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.mainAt(middle) <= rev) low = middle + 1;
      else high = middle;
    }
    return low - 1;
  }
}
