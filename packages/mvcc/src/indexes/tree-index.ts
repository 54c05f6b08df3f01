/**
 * All keys in byte order, each with its revisions, in pages outside the JavaScript heap. Values are in the backend,
 * under their revision. A key is passed as a latin1 string or as a span of bytes.
 */
import { assert, bytesFromLatin1 } from "@quorate/base";
import { type KeyRange, OPEN_END } from "../key-range.ts";
import { PagePool } from "../pages/page-pool.ts";
import { keyAt, PageTree } from "../pages/page-tree.ts";
import { rowKey } from "../rows/row.ts";
import { KeyIndex } from "./key-index.ts";
import { appendRevision, insertList, writeRowLength } from "./revision-list.ts";

/** A key's metadata after a put, with the revision that the put replaced. `previousMain` is 0 for a new key. */
export type PutRecord = { created: number; version: number; previousMain: number; previousSub: number };

export class TreeIndex {
  /**
   * The B+ tree of keys. A record's weight is 1 if its key exists and 0 if it is deleted, so that the tree can count
   * existing keys. A leaf has `isMarked` set if it may have revisions to compact.
   */
  readonly pages: PageTree;
  readonly #pool: PagePool;
  readonly #lastPut: PutRecord = { created: 0, version: 0, previousMain: 0, previousSub: 0 };
  #newestMain: number;
  #changes = 0;

  constructor(pool: PagePool = new PagePool(), pages: PageTree = new PageTree(pool), newestMain = 0) {
    this.pages = pages;
    this.#pool = pool;
    this.#newestMain = newestMain;
  }

  /** The number of keys that exist now. */
  get living(): number {
    return this.pages.weight;
  }

  get livingKeyBytes(): number {
    return this.pages.weightedKeyBytes;
  }

  /** The number of keys in the index, including deleted keys that are not compacted yet. */
  get size(): number {
    return this.pages.size;
  }

  /** An upper bound on the main revisions in the index. */
  get newestMain(): number {
    return this.#newestMain;
  }

  /** Revisions added since the index was created or loaded. */
  get changes(): number {
    return this.#changes;
  }

  /** The bytes allocated outside the JavaScript heap, for this index and for the index of leases. */
  get allocatedBytes(): number {
    return this.#pool.allocatedBytes;
  }

  /** The part of `allocatedBytes` that is free for reuse. */
  get freeBytes(): number {
    return this.#pool.freeBytes;
  }

  get(key: string): KeyIndex | undefined {
    return this.pages.seekLatin1(key) ? this.#atCursor() : undefined;
  }

  getBytes(bytes: Uint8Array, start: number, end: number): KeyIndex | undefined {
    return this.pages.seek(bytes, start, end) ? this.#atCursor() : undefined;
  }

  /** Records a put and returns the key's revisions. */
  put(key: string, main: number, sub: number): KeyIndex {
    this.#put(this.get(key), main, sub);
    return this.#atCursor();
  }

  /** Records a put. The result is valid until the next put. */
  putBytes(bytes: Uint8Array, start: number, end: number, main: number, sub: number): Readonly<PutRecord> {
    return this.#put(this.getBytes(bytes, start, end), main, sub);
  }

  /** Records the length of the row for the revision that was just added. */
  setRowLength(length: number): void {
    const { leaf, slot } = this.pages;
    writeRowLength(leaf.view, leaf.valueAt(slot), length);
  }

  /**
   * Records the length of a row that was read, if it is the newest of its key. The length is only a cache, so a wrong
   * one fails just one call.
   */
  correctRowLength(row: Uint8Array, main: number, sub: number): void {
    const key = this.get(rowKey(row));
    if (key?.modMain === main && key.modSub === sub) key.rowLength = row.length;
  }

  restore(key: string, main: number, sub: number, created: number, version: number): void {
    this.restoreBytes(bytesFromLatin1(key), 0, key.length, main, sub, created, version);
  }

  /**
   * Adds a revision that was read from the backend at startup, unless the index loaded from disk already has it.
   * Returns true if it was added.
   * @param version 0 for a tombstone.
   */
  restoreBytes(
    bytes: Uint8Array,
    start: number,
    end: number,
    main: number,
    sub: number,
    created: number,
    version: number,
  ): boolean {
    const known = this.getBytes(bytes, start, end);
    const isNew = known === undefined || known.precedes(main, sub);
    if (isNew) this.#append(known, main, sub, created, version);
    return isNew;
  }

  /** Records the deletion of an existing key. */
  tombstone(key: string, main: number, sub: number): void {
    const known = this.get(key);
    assert(known !== undefined && known.version > 0, "only a living key can be deleted");
    this.#append(known, main, sub, 0, 0);
  }

  remove(key: string): void {
    if (this.pages.seekLatin1(key)) this.pages.remove();
  }

  /**
   * Counts the keys in an interval at `rev` from the totals that the tree keeps for each subtree. Returns undefined for
   * a single key or an older revision, in which case the caller must count by walking.
   */
  countNow({ from, to, single }: KeyRange, rev: number): number | undefined {
    if (single || rev < this.#newestMain) return undefined;
    return from >= to ? 0 : this.pages.weightOf(from, upperBound(to));
  }

  /**
   * Visits the keys in [from, to) until `visit` returns false. Returns the key at which it stopped, or undefined if it
   * reached the end. The index must not change during the walk.
   */
  walk(from: string, to: string | undefined, visit: (index: KeyIndex) => boolean): string | undefined {
    return this.pages.walk(from, upperBound(to), (leaf, slot) => visit(new KeyIndex(leaf, slot)));
  }

  /**
   * Walks the keys for a read at revision `rev`. At the current revision, the walk skips deleted keys. At an older
   * revision, it must visit them, because they may have existed then. Each call makes this choice again, because a
   * write between two steps of a read advances the current revision.
   */
  walkAt(rev: number, from: string, to: string | undefined, visit: (index: KeyIndex) => boolean): string | undefined {
    if (rev < this.#newestMain) return this.walk(from, to, visit);
    return this.pages.walkWeighted(from, upperBound(to), (leaf, slot) => visit(new KeyIndex(leaf, slot)));
  }

  /** Like `walk`, but makes a string of each key. */
  scan(from: string, to: string | undefined, visit: (key: string, index: KeyIndex) => boolean): void {
    this.pages.walk(from, upperBound(to), (leaf, slot) => visit(keyAt(leaf, slot), new KeyIndex(leaf, slot)));
  }

  /** Like `scan`, but only for the keys that exist now. */
  scanLiving(from: string, to: string | undefined, visit: (key: string, index: KeyIndex) => boolean): void {
    this.pages.walkWeighted(from, upperBound(to), (leaf, slot) => visit(keyAt(leaf, slot), new KeyIndex(leaf, slot)));
  }

  #atCursor(): KeyIndex {
    return new KeyIndex(this.pages.leaf, this.pages.slot);
  }

  #put(known: KeyIndex | undefined, main: number, sub: number): PutRecord {
    const put = this.#lastPut;
    const lives = known !== undefined && known.version > 0;
    put.created = lives ? known.created : main;
    put.version = lives ? known.version + 1 : 1;
    put.previousMain = lives ? known.modMain : 0;
    put.previousSub = lives ? known.modSub : 0;
    this.#append(known, main, sub, put.created, put.version);
    return put;
  }

  /** Adds a revision to the key that was looked up last. */
  #append(known: KeyIndex | undefined, main: number, sub: number, created: number, version: number): void {
    if (known === undefined) insertList(this.pages);
    else assert(known.precedes(main, sub), "revisions of a key rise");
    appendRevision(this.pages, main, sub, created, version);
    this.pages.setWeight(version > 0 ? 1 : 0);
    if (known !== undefined || version === 0) this.pages.leaf.isMarked = true;
    this.#newestMain = Math.max(this.#newestMain, main);
    this.#changes++;
  }
}

function upperBound(to: string | undefined): string | undefined {
  return to === OPEN_END ? undefined : to;
}
