/**
 * A queue that receives bytes in chunks and returns them as frames. A frame within one chunk is returned as a view of
 * that chunk, and a frame that spans chunks is copied.
 *
 * A view keeps its whole chunk in memory, but little memory is wasted. A chunk is only one read from the socket. Its
 * entries are also consecutive in the log, so the log releases them at about the same time.
 */
import { assert, ChunkQueue, EMPTY_BYTES } from "@quorate/base";
import { Reader } from "@quorate/proto";

const UINT64_BYTES = 8;

export class ByteQueue {
  readonly #chunks = new ChunkQueue();
  /** The number of bytes already read from the first chunk. */
  #start = 0;
  #reader = new Reader(EMPTY_BYTES);
  /**
   * The chunks consumed since `startRecording`, or undefined if no recording is running. `#recordedFrom` is the offset
   * in the current chunk at which the recorded bytes start.
   */
  #recorded: ChunkQueue | undefined;
  #recordedFrom = 0;

  get length(): number {
    return this.#chunks.byteLength - this.#start;
  }

  /**
   * Adds a chunk, which must not change afterwards. A Node Buffer is wrapped in a plain Uint8Array, because a Buffer's
   * `slice` returns a view where callers expect a copy.
   */
  push(chunk: Uint8Array): void {
    const isPlain = chunk.constructor === Uint8Array;
    this.#chunks.push(isPlain ? chunk : new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
  }

  /** Takes the next `count` bytes, which must have arrived. The result may share memory with a pushed chunk. */
  take(count: number): Uint8Array {
    assert(count <= this.length, "a frame is taken once it is complete");
    const first = this.#chunks.peek();
    if (first === undefined) return EMPTY_BYTES;
    const end = this.#start + count;
    if (end > first.length) return this.#gather(count);
    const taken = first.subarray(this.#start, end);
    this.#skip(count);
    return taken;
  }

  /**
   * Like `take`, but returns a Reader for the bytes. The caller must decode them at once, because all frames of a chunk
   * share one Reader to avoid an allocation per frame.
   */
  takeReader(count: number): Reader {
    const first = this.#chunks.peek();
    if (first === undefined || this.#start + count > first.length) return new Reader(this.take(count));
    if (this.#reader.bytes !== first) this.#reader = new Reader(first);
    this.#reader.pos = this.#start;
    this.#reader.end = this.#start + count;
    this.#skip(count);
    return this.#reader;
  }

  /** The next byte, which must have arrived. */
  takeByte(): number {
    assert(this.length > 0, "a byte is taken once it is there");
    const byte = this.#chunks.peek()![this.#start]!;
    this.#skip(1);
    return byte;
  }

  /** Takes a big-endian u64. Returns Infinity if the value is not a safe integer, so that it fails any length check. */
  takeUint64(): number {
    const first = this.#chunks.peek();
    const start = this.#start;
    let value = 0;
    if (first !== undefined && start + UINT64_BYTES <= first.length) {
      for (let i = 0; i < UINT64_BYTES; i++) value = value * 256 + first[start + i]!;
      this.#skip(UINT64_BYTES);
    } else for (let i = 0; i < UINT64_BYTES; i++) value = value * 256 + this.takeByte();
    return Number.isSafeInteger(value) ? value : Number.POSITIVE_INFINITY;
  }

  startRecording(): void {
    this.#recorded = new ChunkQueue();
    this.#recordedFrom = this.#start;
  }

  /** Returns the bytes taken since `startRecording`. They may share memory with pushed chunks. */
  endRecording(): Uint8Array[] {
    const pieces = this.#recorded?.drain() ?? [];
    this.#recorded = undefined;
    if (this.#start > this.#recordedFrom) pieces.push(this.#chunks.peek()!.subarray(this.#recordedFrom, this.#start));
    return pieces;
  }

  /** Copies a frame that spans several chunks into a new array. */
  #gather(count: number): Uint8Array {
    const out = new Uint8Array(count);
    for (let done = 0; done < count;) {
      const first = this.#chunks.peek()!;
      const size = Math.min(first.length - this.#start, count - done);
      out.set(first.subarray(this.#start, this.#start + size), done);
      done += size;
      this.#skip(size);
    }
    return out;
  }

  /** Consumes `count` bytes, which must all be in the first unread chunk. */
  #skip(count: number): void {
    this.#start += count;
    if (this.#start < this.#chunks.peek()!.length) return;
    const chunk = this.#chunks.shift()!;
    this.#recorded?.push(chunk.subarray(this.#recordedFrom));
    this.#recordedFrom = 0;
    this.#start = 0;
  }
}
