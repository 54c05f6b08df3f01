/**
 * A growing buffer that stream encoders append frames to, and that goes to a socket as one write. Long values need not
 * be copied into it: they become separate pieces.
 */
import { EMPTY_BYTES } from "@quorate/base";

const INITIAL_BYTES = 16 * 1024;
/** Shorter values are copied: a piece costs a socket more than these bytes do. */
const SHARED_BYTES = 8 * 1024;
/** A larger buffer is not reused. */
const MAX_KEPT_BYTES = 1024 * 1024;
const TWO_32 = 2 ** 32;

/** True for a value that `share` does not copy where it has a choice. */
export function isShared(value: Uint8Array): boolean {
  return value.length >= SHARED_BYTES;
}

export class OutputBuffer {
  readonly #leastBytes: number;
  #bytes: Uint8Array;
  /** The buffer of which `#bytes` is the unused end. */
  #whole: Uint8Array;
  #length = 0;
  /** What left `#bytes` already, and shared values, in order. */
  #pieces: Uint8Array[] = [];
  #piecesBytes = 0;

  /** @param leastBytes the initial size of each new buffer. */
  constructor(leastBytes: number = INITIAL_BYTES) {
    this.#leastBytes = leastBytes;
    this.#bytes = new Uint8Array(leastBytes);
    this.#whole = this.#bytes;
  }

  /** Returns the total length of all pieces. */
  get length(): number {
    return this.#piecesBytes + this.#length;
  }

  /** The array in which `reserve` allocates; valid until its next call. */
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

  /** A safe integer as big-endian u64. */
  uint64(value: number): void {
    const at = this.reserve(8);
    writeUint64(this.#bytes, at, value);
  }

  copy(value: Uint8Array): void {
    const at = this.reserve(value.length);
    this.#bytes.set(value, at);
  }

  /** Appends a value without a copy. It must not change until it is sent, and the caller must use `pieces`. */
  share(value: Uint8Array): void {
    this.#cut();
    this.#pieces.push(value);
    this.#piecesBytes += value.length;
  }

  /** Like `take`, but returns one or more pieces. */
  pieces(): readonly Uint8Array[] {
    this.#cut();
    const pieces = this.#pieces;
    this.#pieces = [];
    this.#piecesBytes = 0;
    return pieces;
  }

  /** Reuses the memory of all earlier pieces. Call it between `pieces` and the next append, once they are sent. */
  reclaim(): void {
    this.#bytes = this.#whole;
  }

  #cut(): void {
    if (this.#length === 0) return;
    const bytes = this.take();
    this.#pieces.push(bytes);
    this.#piecesBytes += bytes.length;
  }

  /** Call it if the appended bytes were copied elsewhere: the next append overwrites them. */
  clear(): void {
    this.#length = 0;
  }

  /** Hands over the appended bytes. The next append goes after them: a new buffer costs more than a short message. */
  take(): Uint8Array {
    const length = this.#length;
    const taken = this.#bytes.subarray(0, length);
    // The rest of a long one would keep all of it alive.
    this.#bytes = length < this.#leastBytes ? this.#bytes.subarray(length) : EMPTY_BYTES;
    this.#length = 0;
    return taken;
  }
}

/** A safe integer as big-endian u64 at `at`. */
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
