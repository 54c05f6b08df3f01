/** Splits an HTTP body into JSON values while it arrives. */
import { ChunkQueue, EMPTY_BYTES } from "@quorate/base";
import { tooLarge } from "./json-error.ts";
import { isWhitespace, JsonExtent } from "./json-extent.ts";

export class JsonValues {
  readonly #maxBytes: number;
  /** Unscanned input, starting at `#at` of the first chunk. */
  readonly #chunks = new ChunkQueue();
  #at = 0;
  /** Finds the end of the value that is arriving. It is undefined between values. */
  #extent: JsonExtent | undefined = undefined;
  /**
   * The bytes of the current value. This is a view while the value is within one chunk. Further chunks are copied into
   * a growing buffer, because a body may arrive one byte at a time.
   */
  #value: Uint8Array = EMPTY_BYTES;
  #length = 0;

  /** `maxBytes` is the size limit of one value. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Bytes not yet scanned. */
  get unreadBytes(): number {
    return this.#chunks.byteLength - this.#at;
  }

  /** The unscanned input, and the buffer of an incomplete value. */
  get heldBytes(): number {
    return this.unreadBytes + this.#value.buffer.byteLength;
  }

  /** Appends a chunk of the body. The caller must not modify it afterwards. */
  push(chunk: Uint8Array): void {
    this.#chunks.push(chunk);
  }

  /**
   * Returns the next value; undefined if there is none, or it is incomplete.
   * @param isLast the body has ended, so an incomplete value is returned as it is.
   * @throws JsonError `TooLarge`.
   */
  next(isLast: boolean): Uint8Array | undefined {
    for (let chunk = this.#chunks.peek(); chunk !== undefined; chunk = this.#chunks.peek()) {
      if (this.#extent === undefined) while (this.#at < chunk.length && isWhitespace(chunk[this.#at]!)) this.#at++;
      if (this.#at < chunk.length) {
        this.#extent ??= new JsonExtent();
        const end = this.#extent.find(chunk, this.#at);
        this.#keep(chunk.subarray(this.#at, end < 0 ? chunk.length : end));
        this.#at = end;
        if (end >= 0) return this.#take();
      }
      this.#chunks.shift();
      this.#at = 0;
    }
    return isLast && this.#extent !== undefined ? this.#take() : undefined;
  }

  #keep(part: Uint8Array): void {
    const length = this.#length + part.length;
    if (length > this.#maxBytes) throw tooLarge(length, this.#maxBytes);
    if (this.#length === 0) this.#value = part;
    else if (part.length > 0) {
      if (length > this.#value.length) this.#grow(Math.min(this.#maxBytes, 2 * length));
      this.#value.set(part, this.#length);
    }
    this.#length = length;
  }

  #grow(capacity: number): void {
    const larger = new Uint8Array(capacity);
    larger.set(this.#value.subarray(0, this.#length));
    this.#value = larger;
  }

  #take(): Uint8Array {
    const value = this.#value.subarray(0, this.#length);
    this.#extent = undefined;
    this.#value = EMPTY_BYTES;
    this.#length = 0;
    return value;
  }
}
