/** A priority queue of rows that gives out the oldest revision first. It is a binary heap in one typed array. */
import type { RowPlace } from "../rows/row.ts";

export class RevisionHeap {
  /** Each heap entry takes two numbers: the main revision, and then `sub * 2`, plus 1 for a tombstone. */
  #cells = new Float64Array(256);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  push(main: number, sub: number, tombstone: boolean): void {
    if (2 * this.#size === this.#cells.length) {
      const cells = new Float64Array(2 * this.#cells.length);
      cells.set(this.#cells);
      this.#cells = cells;
    }
    this.#raise(this.#size++, main, sub * 2 + (tombstone ? 1 : 0));
  }

  /** Removes the oldest row. The heap must not be empty. */
  pop(): RowPlace {
    const cells = this.#cells;
    const oldest = { main: cells[0]!, sub: Math.floor(cells[1]! / 2), tombstone: (cells[1]! & 1) === 1 };
    const last = --this.#size;
    let hole = 0;
    for (let child = 1; child < last; child = 2 * hole + 1) {
      if (child + 1 < last && this.#isOlder(child + 1, cells[2 * child]!, cells[2 * child + 1]!)) child++;
      hole = this.#move(child, hole);
    }
    this.#raise(hole, cells[2 * last]!, cells[2 * last + 1]!);
    return oldest;
  }

  /** Sifts an entry up to its place in the heap, and stores it there. `from` is the vacant position where it starts. */
  #raise(from: number, main: number, mark: number): void {
    let hole = from;
    while (hole > 0 && !this.#isOlder((hole - 1) >>> 1, main, mark)) hole = this.#move((hole - 1) >>> 1, hole);
    this.#cells[2 * hole] = main;
    this.#cells[2 * hole + 1] = mark;
  }

  /** Moves a row within the heap, and returns the position that has become free. */
  #move(from: number, to: number): number {
    this.#cells[2 * to] = this.#cells[2 * from]!;
    this.#cells[2 * to + 1] = this.#cells[2 * from + 1]!;
    return from;
  }

  #isOlder(at: number, main: number, mark: number): boolean {
    const own = this.#cells[2 * at]!;
    return own < main || (own === main && this.#cells[2 * at + 1]! < mark);
  }
}
