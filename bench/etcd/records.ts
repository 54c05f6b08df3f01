/** Splits a stream into length-prefixed records. Only a record that spans chunks is copied, and no chunk is kept. */

/** The length of what follows the head at `at`. */
type LengthAt = (bytes: Buffer, at: number) => number;
/** Receives a record with its header; the bytes are overwritten afterwards. */
type Visit = (bytes: Buffer, start: number, end: number) => void;

export class Records {
  readonly #headBytes: number;
  readonly #lengthAt: LengthAt;
  readonly #visit: Visit;
  /** The start of an incomplete record. */
  #begun: Buffer = Buffer.alloc(0);
  #begunBytes = 0;

  constructor(headBytes: number, lengthAt: LengthAt, visit: Visit) {
    this.#headBytes = headBytes;
    this.#lengthAt = lengthAt;
    this.#visit = visit;
  }

  push(bytes: Buffer, start: number, end: number): void {
    for (let at = start; at < end;) {
      const size = this.#begunBytes === 0 ? this.#needed(bytes, at, end) : Number.POSITIVE_INFINITY;
      if (at + size > end) at += this.#gather(bytes, at, end);
      else {
        this.#visit(bytes, at, at + size);
        at += size;
      }
    }
  }

  /** The size of the record at `at`, or of its head while that is not whole. */
  #needed(bytes: Buffer, at: number, end: number): number {
    return this.#headBytes + (end - at < this.#headBytes ? 0 : this.#lengthAt(bytes, at));
  }

  /** @returns how many bytes it consumed. */
  #gather(bytes: Buffer, at: number, end: number): number {
    const needed = this.#needed(this.#begun, 0, this.#begunBytes);
    if (needed > this.#begun.length) this.#begun = Buffer.concat([this.#begun], 2 * needed);
    const taken = bytes.copy(this.#begun, this.#begunBytes, at, Math.min(end, at + needed - this.#begunBytes));
    this.#begunBytes += taken;
    if (this.#begunBytes === this.#needed(this.#begun, 0, this.#begunBytes)) {
      this.#visit(this.#begun, 0, this.#begunBytes);
      this.#begunBytes = 0;
    }
    return taken;
  }
}
