/**
 * Lets a response read its rows long after its read has ended, without delaying a compaction. The response pins the
 * keys that it has not sent yet. If a compaction removes a row that such a key had at the response's revision, the pin
 * keeps a copy. So a pin takes memory only for rows that were replaced and compacted while its client was reading.
 *
 * The copies have a limit. Beyond it, the pin with the most copies is lost, and its response must fail.
 */
import type { TreeIndex } from "../indexes/tree-index.ts";
import { type RowPlace, rowKey } from "../rows/row.ts";

/** The memory that a copy takes in addition to its bytes. */
const COPY_BYTES = 512;

/** The revision that a range reads, and a key that is greater than all keys of its result. */
export type RangeScope = { readonly rev: number; readonly to: string };

export class RowPin {
  readonly scope: RangeScope;
  /** The first key that is still needed. The pin's owner raises it. */
  from: string;
  /** The memory of the copies. */
  bytes = 0;
  readonly #copies = new Map<string, Uint8Array>();

  constructor(scope: RangeScope, from: string) {
    this.scope = scope;
    this.from = from;
  }

  keep({ main, sub }: RowPlace, row: Uint8Array): void {
    this.#copies.set(`${main}/${sub}`, row);
    this.bytes += COPY_BYTES + row.length;
  }

  /** Returns and forgets the copy of a row. Without a copy, the row is still in the backend. */
  take(main: number, sub: number): Uint8Array | undefined {
    if (this.bytes === 0) return undefined;
    const name = `${main}/${sub}`;
    const row = this.#copies.get(name);
    if (row !== undefined) this.bytes -= COPY_BYTES + row.length;
    this.#copies.delete(name);
    return row;
  }

  clear(): void {
    this.#copies.clear();
    this.bytes = 0;
  }
}

/** The pins of one store. It refers to nothing else, so a slow client does not keep a replaced store in memory. */
export class RowPins {
  readonly #pins = new Set<RowPin>();
  #maxBytes = 0;

  /**
   * Pins a range from the key `from` on. Its rows must still exist, so call this before its read ends.
   * @param maxBytes the limit on the copies of all pins together.
   */
  add(scope: RangeScope, from: string, maxBytes: number): RowPin {
    const pin = new RowPin(scope, from);
    this.#pins.add(pin);
    this.#maxBytes = maxBytes;
    return pin;
  }

  /** Returns false if the pin is released or lost, or belongs to another store. */
  has(pin: RowPin): boolean {
    return this.#pins.has(pin);
  }

  release(pin: RowPin): void {
    this.#pins.delete(pin);
    pin.clear();
  }

  get size(): number {
    return this.#pins.size;
  }

  /** Called for each row that a compaction removes, while the index still lists it. */
  removed(index: TreeIndex, place: RowPlace, row: Uint8Array): void {
    if (this.#pins.size === 0 || place.tombstone) return;
    const key = rowKey(row);
    const revisions = index.get(key)!;
    const replacedAt = revisions.mainAt(revisions.indexOf(place.main, place.sub) + 1);
    let copy: Uint8Array | undefined;
    let bytes = 0;
    for (const pin of this.#pins) {
      const { rev, to } = pin.scope;
      if (rev >= place.main && rev < replacedAt && key >= pin.from && key < to) {
        copy ??= row.slice();
        pin.keep(place, copy);
      }
      bytes += pin.bytes;
    }
    while (bytes > this.#maxBytes) bytes -= this.#loseLargest();
  }

  /** Returns the bytes that this frees. */
  #loseLargest(): number {
    const largest = this.#pins.values().reduce((a, b) => (b.bytes > a.bytes ? b : a));
    const { bytes } = largest;
    this.release(largest);
    return bytes;
  }
}
