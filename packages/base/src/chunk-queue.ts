/**
 * A FIFO queue of byte chunks whose cost follows the bytes, however they are split. A sender chooses the size of its
 * chunks. An array for each would take hundreds of times the memory that a limit on bytes assumes, so consecutive small
 * chunks are copied into one. Other chunks are queued by reference, and no pushed chunk is ever written to.
 *
 * The owner bounds the queue by checking `byteLength`. A paused stream of Node does keep an array for each chunk, but
 * its high-water mark bounds their number.
 */
import { concatBytes, EMPTY_BYTES } from "./bytes.ts";

/** About the overhead of an array. Smaller chunks are merged. */
const SMALL_BYTES = 256;
/** The size limit of a merged chunk. */
const MERGED_BYTES = 4096;

type Link = { readonly chunk: Uint8Array; next: Link | undefined };

export class ChunkQueue {
  #first: Link | undefined = undefined;
  #last: Link | undefined = undefined;
  /**
   * Its first `#tailBytes` bytes are the small chunks that follow `#last`. It is either one pushed chunk, which has no
   * free space, or our own buffer.
   */
  #tail: Uint8Array = EMPTY_BYTES;
  #tailBytes = 0;
  #byteLength = 0;

  get byteLength(): number {
    return this.#byteLength;
  }

  /** Appends a chunk, which must not change afterwards. */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    if (chunk.length < SMALL_BYTES && this.#byteLength > 0) this.#merge(chunk);
    else {
      this.#closeTail();
      this.#append(chunk);
    }
    this.#byteLength += chunk.length;
  }

  /** Returns the oldest chunk, which is never empty. Later pushes do not change it. */
  peek(): Uint8Array | undefined {
    if (this.#first === undefined) this.#closeTail();
    return this.#first?.chunk;
  }

  /** Takes the oldest chunk. */
  shift(): Uint8Array | undefined {
    const chunk = this.peek();
    if (chunk === undefined) return undefined;
    this.#first = this.#first?.next;
    if (this.#first === undefined) this.#last = undefined;
    this.#byteLength -= chunk.length;
    return chunk;
  }

  /** Puts the unread rest of a chunk back at the front. */
  unshift(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    this.#first = { chunk, next: this.#first };
    this.#last ??= this.#first;
    this.#byteLength += chunk.length;
  }

  /** Takes all chunks, oldest first. */
  drain(): Uint8Array[] {
    const chunks: Uint8Array[] = [];
    for (let chunk = this.shift(); chunk !== undefined; chunk = this.shift()) chunks.push(chunk);
    return chunks;
  }

  /** Takes all bytes as one array. If there is only one chunk, it is not copied. */
  takeAll(): Uint8Array {
    const chunks = this.drain();
    return chunks.length === 1 ? chunks[0]! : concatBytes(chunks);
  }

  clear(): void {
    while (this.shift() !== undefined);
  }

  #merge(chunk: Uint8Array): void {
    if (this.#tailBytes + chunk.length > MERGED_BYTES) this.#closeTail();
    const at = this.#tailBytes;
    this.#tailBytes += chunk.length;
    if (at === 0) {
      this.#tail = chunk;
      return;
    }
    if (this.#tailBytes > this.#tail.length) {
      const larger = new Uint8Array(Math.min(2 * this.#tailBytes, MERGED_BYTES));
      larger.set(this.#tail);
      this.#tail = larger;
    }
    this.#tail.set(chunk, at);
  }

  #closeTail(): void {
    if (this.#tailBytes === 0) return;
    this.#append(this.#tailBytes === this.#tail.length ? this.#tail : this.#tail.subarray(0, this.#tailBytes));
    this.#tail = EMPTY_BYTES;
    this.#tailBytes = 0;
  }

  #append(chunk: Uint8Array): void {
    const link: Link = { chunk, next: undefined };
    if (this.#last === undefined) this.#first = link;
    else this.#last.next = link;
    this.#last = link;
  }
}
