/**
 * A queue that receives bytes in chunks and returns them as frames. A frame within one chunk is returned as a view of
 * that chunk, and a frame that spans chunks is copied.
 *
 * A view keeps its whole chunk in memory, but little memory is wasted. A chunk is only one read from the socket. Its
 * entries are also consecutive in the log, so the log releases them at about the same time.
 */
import { assert, EMPTY_BYTES } from "@quorate/base";
import { Reader } from "@quorate/proto";

const UINT64_BYTES = 8;

export class ByteQueue {
  #chunks: Uint8Array[] = [];
  /**
   * The index of the first chunk that has unread bytes. Removing each chunk with `shift` instead would take quadratic
   * time for a frame that arrives in many chunks.
   */
  #head = 0;
  /** The number of bytes already read from the chunk at `#head`. */
  #start = 0;
  #length = 0;
  #reader = new Reader(EMPTY_BYTES);
  /**
   * The chunks consumed since `startRecording`, or undefined if no recording is running. `#recordedFrom` is the offset
   * in the current chunk at which the recorded bytes start.
   */
  #recorded: Uint8Array[] | undefined;
  #recordedFrom = 0;

  get length(): number {
    return this.#length;
  }

  /**
   * Adds a chunk, which must not change afterwards. A Node Buffer is wrapped in a plain Uint8Array, because a Buffer's
   * `slice` returns a view where callers expect a copy.
   */
  push(chunk: Uint8Array): void {
    if (chunk.length === 0) return;
    const isPlain = chunk.constructor === Uint8Array;
    this.#chunks.push(isPlain ? chunk : new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
    this.#length += chunk.length;
  }

  /** Takes the next `count` bytes, which must have arrived. The result may share memory with a pushed chunk. */
  take(count: number): Uint8Array {
    assert(count <= this.#length, "a frame is taken once it is complete");
    const first = this.#chunks[this.#head];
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
    const first = this.#chunks[this.#head];
    if (first === undefined || this.#start + count > first.length) return new Reader(this.take(count));
    if (this.#reader.bytes !== first) this.#reader = new Reader(first);
    this.#reader.pos = this.#start;
    this.#reader.end = this.#start + count;
    this.#skip(count);
    return this.#reader;
  }

  /** The next byte, which must have arrived. */
  takeByte(): number {
    assert(this.#length > 0, "a byte is taken once it is there");
    const byte = this.#chunks[this.#head]![this.#start]!;
    this.#skip(1);
    return byte;
  }

  /** Takes a big-endian u64. Returns Infinity if the value is not a safe integer, so that it fails any length check. */
  takeUint64(): number {
    const first = this.#chunks[this.#head];
    const start = this.#start;
    let value = 0;
    if (first !== undefined && start + UINT64_BYTES <= first.length) {
      for (let i = 0; i < UINT64_BYTES; i++) value = value * 256 + first[start + i]!;
      this.#skip(UINT64_BYTES);
    } else for (let i = 0; i < UINT64_BYTES; i++) value = value * 256 + this.takeByte();
    return Number.isSafeInteger(value) ? value : Number.POSITIVE_INFINITY;
  }

  startRecording(): void {
    this.#recorded = [];
    this.#recordedFrom = this.#start;
  }

  /** Returns the bytes taken since `startRecording`, as views of the chunks. */
  endRecording(): Uint8Array[] {
    const pieces = this.#recorded ?? [];
    this.#recorded = undefined;
    if (this.#start > this.#recordedFrom)
      pieces.push(this.#chunks[this.#head]!.subarray(this.#recordedFrom, this.#start));
    return pieces;
  }

  /** Copies a frame that spans several chunks into a new array. */
  #gather(count: number): Uint8Array {
    const out = new Uint8Array(count);
    for (let done = 0; done < count; ) {
      const first = this.#chunks[this.#head]!;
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
    this.#length -= count;
    if (this.#start < this.#chunks[this.#head]!.length) return;
    const chunk = this.#chunks[this.#head++]!;
    if (2 * this.#head >= this.#chunks.length) {
      this.#chunks = this.#chunks.slice(this.#head);
      this.#head = 0;
    }
    this.#recorded?.push(chunk.subarray(this.#recordedFrom));
    this.#recordedFrom = 0;
    this.#start = 0;
  }
}
