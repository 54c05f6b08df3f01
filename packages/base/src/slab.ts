/**
 * Allocates many small byte strings from few large arrays. Allocating an array costs more than filling it; with small
 * values that is most of the cost of a write. A block is freed once no string from it is alive, so the block size
 * bounds what one survivor can retain.
 */

/** A string that is longer than the block size divided by this number gets its own array. */
const LARGE_FRACTION = 4;

export class Slab {
  readonly #blockBytes: number;
  #block: ArrayBuffer;
  #used = 0;

  /** @param blockBytes small if the strings' lifetimes differ, large if they are freed together. */
  constructor(blockBytes: number) {
    this.#blockBytes = blockBytes;
    this.#block = new ArrayBuffer(0);
  }

  /** `length` zero bytes that the caller owns. */
  allocate(length: number): Uint8Array {
    if (length > this.#blockBytes / LARGE_FRACTION) return new Uint8Array(length);
    if (this.#used + length > this.#block.byteLength) {
      this.#block = new ArrayBuffer(this.#blockBytes);
      this.#used = 0;
    }
    const start = this.#used;
    this.#used += length;
    // Creating the view directly is three times as fast as `subarray`.
    return new Uint8Array(this.#block, start, length);
  }

  /** A copy of `bytes`. */
  copy(bytes: Uint8Array): Uint8Array {
    const out = this.allocate(bytes.length);
    out.set(bytes);
    return out;
  }
}
