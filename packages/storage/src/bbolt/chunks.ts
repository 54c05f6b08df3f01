/** Collects the pages of a bbolt image into chunks for streaming. A full chunk is never modified again. */
import { viewOf } from "@quorate/base";
import { MAX_PAGE_BYTES } from "./format.ts";

/**
 * The default size of a chunk, which is a multiple of every page size. A page with overflow may need a larger chunk.
 */
export const CHUNK_BYTES: number = MAX_PAGE_BYTES;

export class Chunks {
  readonly #chunkBytes: number;
  /** The current chunk, and a view of it. */
  bytes: Uint8Array = new Uint8Array(0);
  view: DataView = viewOf(this.bytes);
  #used = 0;
  /**
   * The full chunks that `take` has not returned yet. The list stays short, because adding one key to the image
   * completes at most one page per tree level.
   */
  #full: Uint8Array[] = [];

  constructor(chunkBytes: number) {
    this.#chunkBytes = chunkBytes;
  }

  /** Reserves `bytes` zero bytes, and returns their offset in the chunk. */
  reserve(bytes: number): number {
    if (this.#used + bytes > this.bytes.length) {
      this.flush();
      this.bytes = new Uint8Array(Math.max(bytes, this.#chunkBytes));
      this.view = viewOf(this.bytes);
    }
    const at = this.#used;
    this.#used += bytes;
    return at;
  }

  /** Ends the current chunk, so that `take` returns it. */
  flush(): void {
    if (this.#used > 0) this.#full.push(this.bytes.subarray(0, this.#used));
    this.bytes = this.bytes.subarray(this.#used);
    this.view = viewOf(this.bytes);
    this.#used = 0;
  }

  get hasFull(): boolean {
    return this.#full.length > 0;
  }

  /** The full chunks; they belong to the caller. */
  take(): Uint8Array[] {
    const full = this.#full;
    this.#full = [];
    return full;
  }
}
