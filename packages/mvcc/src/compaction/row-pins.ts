/**
 * Lets a response read its rows long after its read has ended, without delaying a compaction. The response pins the
 * keys that it has not sent yet. If a compaction removes a row that such a key had at the response's revision, the pin
 * keeps a copy. So a pin takes memory only for rows that were replaced and compacted while its client was reading.
 *
 * The copies have a limit. Beyond it, the pin with the most copies is lost, and its response must fail.
 */
import type { TreeIndex } from "../indexes/tree-index.ts";
import { type RowPlace, rowKey } from "../rows/row.ts";

/** The memory that a copy takes in addition to its bytes, and the memory of each pin's reference to it. */
const COPY_BYTES = 400;
const REFERENCE_BYTES = 64;

/** The revision that a range reads, and a key that is greater than all keys of its result. */
export type RangeScope = { readonly rev: number; readonly to: string };

/** Pins that need the same row share its copy. */
type Copy = { readonly row: Uint8Array; pins: number };

export type RowPin = {
  readonly scope: RangeScope;
  /** The first key that is still needed. The pin's owner raises it. */
  from: string;
};

type Kept = { readonly copies: Map<string, Copy>; rowBytes: number };

/** The pins of one store. It refers to nothing else, so a slow client does not keep a replaced store in memory. */
export class RowPins {
  readonly #pins = new Map<RowPin, Kept>();
  #bytes = 0;
  #maxBytes = 0;

  /**
   * Pins a range from the key `from` on. Its rows must still exist, so call this before its read ends.
   * @param maxBytes the limit on the copies of all pins together.
   */
  add(scope: RangeScope, from: string, maxBytes: number): RowPin {
    const pin = { scope, from };
    this.#pins.set(pin, { copies: new Map(), rowBytes: 0 });
    this.#maxBytes = maxBytes;
    return pin;
  }

  /** Returns false if the pin is released or lost, or belongs to another store. */
  has(pin: RowPin): boolean {
    return this.#pins.has(pin);
  }

  get size(): number {
    return this.#pins.size;
  }

  /** The memory of the copies. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Returns and forgets the copy of a row. Without a copy, the row is still in the backend. */
  take(pin: RowPin, main: number, sub: number): Uint8Array | undefined {
    const kept = this.#bytes === 0 ? undefined : this.#pins.get(pin);
    const copy = kept?.copies.get(`${main}/${sub}`);
    if (kept === undefined || copy === undefined) return undefined;
    kept.copies.delete(`${main}/${sub}`);
    kept.rowBytes -= copy.row.length;
    this.#drop(copy);
    return copy.row;
  }

  release(pin: RowPin): void {
    for (const copy of this.#pins.get(pin)?.copies.values() ?? []) this.#drop(copy);
    this.#pins.delete(pin);
  }

  /** Called for each row that a compaction removes, while the index still lists it. */
  removed(index: TreeIndex, { main, sub, tombstone }: RowPlace, row: Uint8Array): void {
    if (this.#pins.size === 0 || tombstone) return;
    const key = rowKey(row);
    const revisions = index.get(key)!;
    const replacedAt = revisions.mainAt(revisions.indexOf(main, sub) + 1);
    const name = `${main}/${sub}`;
    let copy: Copy | undefined;
    for (const [{ scope, from }, kept] of this.#pins) {
      if (scope.rev < main || scope.rev >= replacedAt || key < from || key >= scope.to) continue;
      copy ??= { row: row.slice(), pins: 0 };
      this.#bytes += REFERENCE_BYTES + (copy.pins++ === 0 ? COPY_BYTES + row.length : 0);
      kept.copies.set(name, copy);
      kept.rowBytes += row.length;
    }
    while (this.#bytes > this.#maxBytes)
      this.release(this.#pins.entries().reduce((a, b) => (b[1].rowBytes > a[1].rowBytes ? b : a))[0]);
  }

  #drop(copy: Copy): void {
    this.#bytes -= REFERENCE_BYTES + (--copy.pins === 0 ? COPY_BYTES + copy.row.length : 0);
  }
}
