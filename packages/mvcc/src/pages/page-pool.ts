/**
 * Allocates index pages from large buffers outside the JavaScript heap. A buffer is released when all of its pages are
 * free.
 */

export const PAGE_BYTES = 4096;
/**
 * Pages are cut from larger buffers, called chunks. Chunks start small, so that an empty store is cheap, and then
 * double in size up to the maximum.
 */
const MIN_CHUNK_BYTES = 8 * PAGE_BYTES;
const MAX_CHUNK_BYTES = 256 * PAGE_BYTES;

/** One buffer, and the offsets of its free pages. A page larger than `PAGE_BYTES` has a chunk to itself. */
export type Chunk = { readonly bytes: Uint8Array; readonly view: DataView; readonly free: number[] };

export class PagePool {
  #allocatedBytes = 0;
  #usedBytes = 0;
  /** Chunks that have a free page. */
  readonly #available: Chunk[] = [];

  get allocatedBytes(): number {
    return this.#allocatedBytes;
  }

  get freeBytes(): number {
    return this.#allocatedBytes - this.#usedBytes;
  }

  /** Returns a page of `size` bytes, at least `PAGE_BYTES`, with arbitrary contents. */
  allocate(size: number): { readonly chunk: Chunk; readonly base: number } {
    this.#usedBytes += size;
    if (size > PAGE_BYTES) return { chunk: this.#newChunk(size), base: 0 };
    const chunk = this.#available.at(-1) ?? this.#grow();
    const base = chunk.free.pop()!;
    if (chunk.free.length === 0) this.#available.pop();
    return { chunk, base };
  }

  release(chunk: Chunk, base: number, size: number): void {
    this.#usedBytes -= size;
    if (size > PAGE_BYTES) {
      this.#allocatedBytes -= size;
      return;
    }
    if (chunk.free.push(base) === 1) this.#available.push(chunk);
    const { byteLength } = chunk.view;
    // Release an empty chunk only if plenty of other pages are free. Otherwise allocating and freeing a single page
    // could create a new buffer each time.
    if (chunk.free.length * PAGE_BYTES < byteLength || this.freeBytes < 2 * MAX_CHUNK_BYTES) return;
    this.#available.splice(this.#available.lastIndexOf(chunk), 1);
    this.#allocatedBytes -= byteLength;
  }

  #grow(): Chunk {
    const wanted = Math.min(MAX_CHUNK_BYTES, Math.max(MIN_CHUNK_BYTES, this.#allocatedBytes));
    const pages = Math.floor(wanted / PAGE_BYTES);
    const chunk = this.#newChunk(pages * PAGE_BYTES);
    for (let page = pages - 1; page >= 0; page--) chunk.free.push(page * PAGE_BYTES);
    this.#available.push(chunk);
    return chunk;
  }

  #newChunk(size: number): Chunk {
    this.#allocatedBytes += size;
    const bytes = new Uint8Array(size);
    return { bytes, view: new DataView(bytes.buffer), free: [] };
  }
}
