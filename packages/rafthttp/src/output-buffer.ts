/**
 * A growing buffer for outgoing frames. Stream encoders append frames, and the stream writer sends them in one write.
 * Long values can be added by reference instead of being copied. The output is then a list of arrays, called pieces.
 */
import { EMPTY_BYTES } from "@quorate/base";

const INITIAL_BYTES = 16 * 1024;
/** Values below this size are copied, because copying them is cheaper than writing them to the socket separately. */
const SHARED_BYTES = 8 * 1024;
/** A buffer above this size is not kept for reuse. */
const MAX_KEPT_BYTES = 1024 * 1024;
const TWO_32 = 2 ** 32;

/** Returns true if a value is long enough that it should be added with `share` rather than `copy`. */
export function isShared(value: Uint8Array): boolean {
  return value.length >= SHARED_BYTES;
}

export class OutputBuffer {
  readonly #leastBytes: number;
  #bytes: Uint8Array;
  /** The whole allocation, kept so that `reclaim` can reuse it. `#bytes` is the part that was not handed out yet. */
  #whole: Uint8Array;
  #length = 0;
  /**
   * The output that precedes the contents of `#bytes`, in order: finished parts of the buffer, and values added by
   * reference.
   */
  #pieces: Uint8Array[] = [];
  #piecesBytes = 0;

  /**
   * @param leastBytes the initial size of each new buffer.
   */
  constructor(leastBytes: number = INITIAL_BYTES) {
    this.#leastBytes = leastBytes;
    this.#bytes = new Uint8Array(leastBytes);
    this.#whole = this.#bytes;
  }

  /** The total length of the output, including the values that were added by reference. */
  get length(): number {
    return this.#piecesBytes + this.#length;
  }

  /** The array into which the offset from `reserve` points. The next call of `reserve` may replace the array. */
  get bytes(): Uint8Array {
    return this.#bytes;
  }

  /** Reserves `count` bytes and returns their offset in `bytes`. The caller fills all of them. */
  reserve(count: number): number {
    const at = this.#length;
    const needed = at + count;
    if (needed > this.#bytes.length) {
      const larger = new Uint8Array(Math.max(needed, 2 * at, this.#leastBytes));
      larger.set(this.#bytes.subarray(0, at));
      this.#bytes = larger;
      this.#whole = larger.length > MAX_KEPT_BYTES ? EMPTY_BYTES : larger;
    }
    this.#length = needed;
    return at;
  }

  uint8(value: number): void {
    const at = this.reserve(1);
    this.#bytes[at] = value;
  }

  /** Appends a safe integer as a big-endian u64. */
  uint64(value: number): void {
    const at = this.reserve(8);
    writeUint64(this.#bytes, at, value);
  }

  copy(value: Uint8Array): void {
    const at = this.reserve(value.length);
    this.#bytes.set(value, at);
  }

  /**
   * Appends a value by reference. The value must not change until it is sent. The caller must read the output with
   * `pieces`, because `take` omits such values.
   */
  share(value: Uint8Array): void {
    this.#cut();
    this.#pieces.push(value);
    this.#piecesBytes += value.length;
  }

  /** Removes and returns all output, including values added by reference, as a list of arrays. */
  pieces(): readonly Uint8Array[] {
    this.#cut();
    const pieces = this.#pieces;
    this.#pieces = [];
    this.#piecesBytes = 0;
    return pieces;
  }

  /** Reuses the memory of earlier output. Call this only after that output is sent, and before appending again. */
  reclaim(): void {
    this.#bytes = this.#whole;
  }

  #cut(): void {
    if (this.#length === 0) return;
    const bytes = this.take();
    this.#pieces.push(bytes);
    this.#piecesBytes += bytes.length;
  }

  /** Discards the appended bytes, so that the next append overwrites them. Call this after copying them elsewhere. */
  clear(): void {
    this.#length = 0;
  }

  /**
   * Removes and returns the appended bytes, as a view. Later appends use the rest of the same buffer, because
   * allocating a new buffer costs more than encoding a short message.
   */
  take(): Uint8Array {
    const length = this.#length;
    const taken = this.#bytes.subarray(0, length);
    // After a long output, drop the buffer. A view of its unused end would keep the whole buffer in memory.
    this.#bytes = length < this.#leastBytes ? this.#bytes.subarray(length) : EMPTY_BYTES;
    this.#length = 0;
    return taken;
  }
}

/** Writes a safe integer as a big-endian u64 at offset `at`. */
export function writeUint64(bytes: Uint8Array, at: number, value: number): void {
  const hi = Math.floor(value / TWO_32);
  const lo = value >>> 0;
  bytes[at] = hi >>> 24;
  bytes[at + 1] = (hi >>> 16) & 0xff;
  bytes[at + 2] = (hi >>> 8) & 0xff;
  bytes[at + 3] = hi & 0xff;
  bytes[at + 4] = lo >>> 24;
  bytes[at + 5] = (lo >>> 16) & 0xff;
  bytes[at + 6] = (lo >>> 8) & 0xff;
  bytes[at + 7] = lo & 0xff;
}
