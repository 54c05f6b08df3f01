/**
 * The dynamic table of RFC 7541 section 2.3.2: newest entry first, evicted from the other end, bounded in bytes. An
 * encoder and its peer's decoder hold identical tables. `epoch` counts changes, so that caches of blocks know when they
 * are stale.
 *
 *     ring:   . . o o o o n . . .      index 0 is the newest, n
 *                 ^oldest  ^head
 */
import type { HeaderField } from "./header-field.ts";

const INITIAL_SLOTS = 32;

export class DynamicTable {
  /** Rises with every insertion, eviction and change of size. */
  epoch = 0;
  #ring: (HeaderField | undefined)[] = new Array(INITIAL_SLOTS).fill(undefined);
  /** The position of the newest entry in `#ring`. */
  #head = 0;
  #count = 0;
  #size = 0;
  #maxSize: number;

  /** `maxSize` is in bytes, and includes the overhead of each entry. */
  constructor(maxSize: number) {
    this.#maxSize = maxSize;
  }

  get count(): number {
    return this.#count;
  }

  get size(): number {
    return this.#size;
  }

  get maxSize(): number {
    return this.#maxSize;
  }

  /** Returns the entry at `index`, where 0 is the newest, or undefined if the index is out of range. */
  get(index: number): HeaderField | undefined {
    if (index >= this.#count) return undefined;
    return this.#ring[(this.#head - index) & (this.#ring.length - 1)];
  }

  /** Adds `field`, evicting old entries as needed. A field larger than the table empties it (RFC 7541 section 4.4). */
  insert(field: HeaderField): void {
    this.epoch++;
    this.#evict(this.#maxSize - field.size);
    if (field.size > this.#maxSize) return;
    if (this.#count === this.#ring.length) this.#grow();
    this.#head = (this.#head + 1) & (this.#ring.length - 1);
    this.#ring[this.#head] = field;
    this.#count++;
    this.#size += field.size;
  }

  /** Sets the size limit, and evicts the oldest entries until the table fits. */
  resize(maxSize: number): void {
    this.epoch++;
    this.#maxSize = maxSize;
    this.#evict(maxSize);
  }

  #evict(target: number): void {
    while (this.#count > 0 && this.#size > target) {
      const slot = (this.#head - this.#count + 1) & (this.#ring.length - 1);
      this.#size -= this.#ring[slot]!.size;
      this.#ring[slot] = undefined;
      this.#count--;
    }
  }

  #grow(): void {
    const next: (HeaderField | undefined)[] = new Array(this.#ring.length * 2).fill(undefined);
    for (let i = 0; i < this.#count; i++) next[this.#count - 1 - i] = this.get(i);
    this.#head = this.#count - 1;
    this.#ring = next;
  }
}
