/**
 * Buffers the output of one connection, which is written to the socket at the end of each event loop turn. Connections
 * share a pool of buffers, and take a buffer only when they have a frame to send.
 */
import { EMPTY_BYTES } from "@quorate/base";

/**
 * The size classes of the pool, and how many free buffers of each are kept. The smallest fits the responses of a
 * typical event loop turn, and the largest fits the events of a thousand watches.
 */
const CLASSES = [
  { bytes: 16 * 1024, kept: 256 },
  { bytes: 64 * 1024, kept: 32 },
  { bytes: 256 * 1024, kept: 16 },
  { bytes: 1024 * 1024, kept: 8 },
] as const;

export class BufferPool {
  readonly #free: Uint8Array[][] = CLASSES.map(() => []);

  /** A buffer of at least `count` bytes, with arbitrary content. */
  take(count: number): Uint8Array {
    for (let i = 0; i < CLASSES.length; i++) {
      const { bytes } = CLASSES[i]!;
      if (count <= bytes) return this.#free[i]!.pop() ?? new Uint8Array(bytes);
    }
    return new Uint8Array(count);
  }

  /** Returns `buffer` to the pool, which keeps it if its size class has space. The caller must not use it again. */
  give(buffer: Uint8Array): void {
    for (let i = 0; i < CLASSES.length; i++) {
      const { bytes, kept } = CLASSES[i]!;
      if (buffer.length !== bytes) continue;
      if (this.#free[i]!.length < kept) this.#free[i]!.push(buffer);
      return;
    }
  }
}

export class Output {
  readonly #pool: BufferPool;
  /** Where frames are written; valid until the next `reserve`. */
  bytes: Uint8Array = EMPTY_BYTES;
  length = 0;
  /** The size of the previous flush. The next buffer starts at this size, so that it need not grow step by step. */
  #expected = 0;

  constructor(pool: BufferPool) {
    this.#pool = pool;
  }

  /** Reserves `count` more bytes and returns their offset in `bytes`. The caller fills all of them. */
  reserve(count: number): number {
    const at = this.length;
    const needed = at + count;
    if (needed > this.bytes.length) this.#grow(needed);
    this.length = needed;
    return at;
  }

  /** Removes and returns the whole buffer. Read `length` first: only that many bytes are to be sent. */
  take(): Uint8Array {
    const { bytes, length } = this;
    this.#expected = length;
    this.bytes = EMPTY_BYTES;
    this.length = 0;
    return bytes;
  }

  #grow(needed: number): void {
    if (this.bytes.length === 0) {
      this.bytes = this.#pool.take(Math.max(needed, this.#expected));
      return;
    }
    const larger = this.#pool.take(Math.max(needed, this.bytes.length * 2));
    larger.set(this.bytes.subarray(0, this.length));
    this.#pool.give(this.bytes);
    this.bytes = larger;
  }
}
