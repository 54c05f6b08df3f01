/**
 * Stores buffered rows that arrive in ascending key order. Nearly all rows arrive in that order, because bucket `key`
 * is keyed by revision.
 *
 * An object per row would survive one or two garbage collections, and moving the object would cost more than the put
 * itself. So the rows are copied into blocks of bytes, and one array of numbers records their positions. Reads return
 * copies, so the blocks can be released once the rows are committed.
 */
import { Slab } from "@quorate/base";
import type { BlockPool } from "./block-pool.ts";

const FIRST_ROWS = 256;
const COPIES_BYTES = 16 * 1024;

/** `#places` has four numbers for each row: its block, its offset there, the key's length and the value's length. */
const STRIDE = 4;

export class ChangeRun {
  readonly #pool: BlockPool;
  readonly #blocks: Uint8Array<ArrayBuffer>[] = [];
  readonly #copies = new Slab(COPIES_BYTES);
  #block: Uint8Array<ArrayBuffer> | undefined;
  #used = 0;
  #places: Int32Array | undefined;
  #size = 0;

  constructor(pool: BlockPool) {
    this.#pool = pool;
  }

  get size(): number {
    return this.#size;
  }

  /** Returns true if `key` sorts after every stored key, as `add` requires. */
  isAbove(key: Uint8Array): boolean {
    return this.#size === 0 || this.#compare(this.#size - 1, key) < 0;
  }

  /** Adds a copy of a row whose key is above all others. */
  add(key: Uint8Array, value: Uint8Array): void {
    const at = this.#size * STRIDE;
    let places = this.#places;
    if (places === undefined || at === places.length) places = this.#grow();
    const need = key.length + value.length;
    const start = this.#reserve(need);
    const block = this.#block!;
    // Keys are short, so a loop is faster than `set`.
    for (let i = 0; i < key.length; i++) block[start + i] = key[i]!;
    if (value.length > 0) block.set(value, start + key.length);
    places[at] = this.#blocks.length - 1;
    places[at + 1] = start;
    places[at + 2] = key.length;
    places[at + 3] = value.length;
    this.#size++;
  }

  /** Returns the memory to the pool. This object must not be used afterwards. */
  free(): void {
    for (const block of this.#blocks.splice(0)) this.#pool.give(block);
  }

  /** The position of the row with this key, or -1. */
  find(key: Uint8Array): number {
    // Check both ends first, because most reads are below the first key, and most writes are above the last key.
    if (this.isAbove(key) || this.#compare(0, key) > 0) return -1;
    const at = this.lowerBound(key);
    return this.#compare(at, key) === 0 ? at : -1;
  }

  /** The position of the first row whose key is not below `key`. */
  lowerBound(key: Uint8Array): number {
    let low = 0;
    let high = this.#size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compare(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  keyAt(row: number): Uint8Array {
    const places = this.#places!;
    const at = row * STRIDE;
    return this.#copy(places[at]!, places[at + 1]!, places[at + 2]!);
  }

  valueAt(row: number): Uint8Array {
    const places = this.#places!;
    const at = row * STRIDE;
    return this.#copy(places[at]!, places[at + 1]! + places[at + 2]!, places[at + 3]!);
  }

  #copy(block: number, start: number, length: number): Uint8Array {
    return this.#copies.copy(new Uint8Array(this.#blocks[block]!.buffer, start, length));
  }

  /** Compares the key of row `row` with `key`, without allocating an array. */
  #compare(row: number, key: Uint8Array): number {
    const places = this.#places!;
    const at = row * STRIDE;
    const block = this.#blocks[places[at]!]!;
    const start = places[at + 1]!;
    const length = places[at + 2]!;
    const common = Math.min(length, key.length);
    for (let i = 0; i < common; i++) {
      const difference = block[start + i]! - key[i]!;
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** Reserves `need` bytes in the last block, starting a new block if necessary. Returns their offset. */
  #reserve(need: number): number {
    if (this.#block === undefined || this.#used + need > this.#block.length) {
      this.#block = this.#pool.take(need);
      this.#blocks.push(this.#block);
      this.#used = 0;
    }
    const start = this.#used;
    this.#used += need;
    return start;
  }

  #grow(): Int32Array {
    const larger = new Int32Array(Math.max(FIRST_ROWS * STRIDE, 2 * (this.#places?.length ?? 0)));
    if (this.#places !== undefined) larger.set(this.#places);
    this.#places = larger;
    return larger;
  }
}
