/**
 * Allocates many small byte strings from a few large blocks. Allocating an array costs more than filling it, and would
 * be most of the cost of writing a small value. A block is freed only when all of its strings are unreachable, so one
 * surviving string retains a whole block.
 */

/** A string that is longer than the block size divided by this number gets its own array. */
const LARGE_FRACTION = 4;

export class Slab {
  readonly #blockBytes: number;
  #block: ArrayBuffer;
  #used = 0;

  /** @param blockBytes the size of a block. Choose small blocks if some strings live much longer than others. */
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
