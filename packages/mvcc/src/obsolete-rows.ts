/**
 * Tells which rows a compaction removes. Rows arrive in revision order, which is random in the index, so a search for
 * each would miss the cache several times. Instead one pass over the index marks revisions as kept or dropped, in a
 * table that is addressed by revision. Revisions can share a cell; only then is the index searched.
 */
import type { KeyIndex } from "./key-index.ts";
import { mainOf, subOf } from "./revision.ts";
import { revisionsOfRow } from "./row-walk.ts";
import type { TreeIndex } from "./tree-index.ts";

const KEPT = 1;
const DROPPED = 2;
const CELLS_PER_KEY = 4;
const MAX_CELLS_LOG2 = 27;
/** Cells between main revisions: more than the changes of a usual transaction, and odd, so that all cells are used. */
const STRIDE = 129;
/** Marking a longer history would hold the event loop. */
const MAX_MARKED_REVISIONS = 100_000;
/** This many marks cost as much as a key. */
const MARKS_PER_KEY_LOG2 = 5;

export class ObsoleteRows {
  readonly #index: TreeIndex;
  readonly #rev: number;
  readonly #cells: Uint8Array;
  /** Applies to every cell: `DROPPED` once a history was too long to mark. */
  #assumed = 0;
  #cursor: string | undefined = "";

  constructor(index: TreeIndex, rev: number) {
    this.#index = index;
    this.#rev = rev;
    this.#cells = new Uint8Array(1 << Math.min(MAX_CELLS_LOG2, 32 - Math.clz32(index.size * CELLS_PER_KEY)));
  }

  /** Returns true if `has` can be called. Otherwise it has used the budget on keys of the index. */
  prepare(budget: number): boolean {
    if (this.#cursor === undefined) return true;
    let left = budget;
    this.#cursor = this.#index.walk(this.#cursor, undefined, (key) => {
      if (left <= 0) return false;
      left -= 1 + (key.length >>> MARKS_PER_KEY_LOG2);
      this.#mark(key);
      return true;
    });
    return false;
  }

  /** Whether the compaction removes this row, which is not newer than its revision. */
  has(key: Uint8Array, row: Uint8Array): boolean {
    const main = mainOf(key);
    const sub = subOf(key);
    const marks = this.#cells[this.#cellOf(main, sub)]! | this.#assumed;
    if (marks !== (KEPT | DROPPED)) return marks === DROPPED;
    const revisions = revisionsOfRow(this.#index, row);
    return revisions !== undefined && revisions.indexOf(main, sub) < revisions.droppedBy(this.#rev);
  }

  #mark(key: KeyIndex): void {
    const dropped = key.droppedBy(this.#rev);
    const isTooLong = dropped > MAX_MARKED_REVISIONS;
    if (isTooLong) this.#assumed = DROPPED;
    for (let at = isTooLong ? dropped : 0; at < key.length && key.mainAt(at) <= this.#rev; at++)
      this.#cells[this.#cellOf(key.mainAt(at), key.subAt(at))]! |= at < dropped ? DROPPED : KEPT;
  }

  #cellOf(main: number, sub: number): number {
    return (Math.imul(main, STRIDE) + sub) & (this.#cells.length - 1);
  }
}
