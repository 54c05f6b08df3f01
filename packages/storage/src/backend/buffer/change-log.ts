/**
 * Buffers the backend's changes as bytes, in order. They can be transferred to the writer thread without a copy, so
 * starting a commit takes constant time. The writer returns the chunks afterwards, and they are reused.
 *
 *     change = bucket (1; top bit: removal) | key length (2) | value length (4) | key | value | checksum space (4)
 */
import { assert } from "@quorate/base";
import { CHECKSUM_BYTES } from "../row-layout.ts";
import { BlockPool } from "./block-pool.ts";

const HEAD_BYTES = 7;
const REMOVAL = 0x80;

/** The filled part of a buffer, whose memory is transferred between threads. */
export type Chunk = { readonly bytes: Uint8Array<ArrayBuffer>; readonly length: number };

export class ChangeLog {
  #full: Chunk[] = [];
  #fullBytes = 0;
  #open: Uint8Array<ArrayBuffer> | undefined;
  #used = 0;
  readonly #pool: BlockPool;

  constructor(pool: BlockPool = new BlockPool()) {
    this.#pool = pool;
  }

  /** The total size of the changes since the last `take`. */
  get sizeBytes(): number {
    return this.#fullBytes + this.#used;
  }

  put(bucket: number, key: Uint8Array, value: Uint8Array): void {
    this.#append(bucket, key, value);
  }

  remove(bucket: number, key: Uint8Array): void {
    this.#append(bucket | REMOVAL, key, undefined);
  }

  /** Removes and returns all changes so far. */
  take(): Chunk[] {
    this.#finishChunk();
    const chunks = this.#full;
    this.#full = [];
    this.#fullBytes = 0;
    return chunks;
  }

  /** Returns memory from `take` for reuse. */
  recycle(chunks: readonly Chunk[]): void {
    for (const { bytes } of chunks) this.#pool.give(bytes);
  }

  #append(operation: number, key: Uint8Array, value: Uint8Array | undefined): void {
    const valueLength = value === undefined ? 0 : value.length;
    const need = HEAD_BYTES + key.length + valueLength + CHECKSUM_BYTES;
    if (this.#open === undefined || this.#used + need > this.#open.length) this.#startChunk(need);
    const chunk = this.#open!;
    let at = this.#used;
    chunk[at] = operation;
    chunk[at + 1] = key.length;
    chunk[at + 2] = key.length >>> 8;
    chunk[at + 3] = valueLength;
    chunk[at + 4] = valueLength >>> 8;
    chunk[at + 5] = valueLength >>> 16;
    chunk[at + 6] = valueLength >>> 24;
    at += HEAD_BYTES;
    chunk.set(key, at);
    if (value !== undefined) chunk.set(value, at + key.length);
    this.#used += need;
  }

  #startChunk(need: number): void {
    this.#finishChunk();
    this.#open = this.#pool.take(need);
  }

  #finishChunk(): void {
    if (this.#open === undefined) return;
    this.#full.push({ bytes: this.#open, length: this.#used });
    this.#fullBytes += this.#used;
    this.#open = undefined;
    this.#used = 0;
  }
}

/** Receives a log's changes. `room` is the value followed by space for its checksum; undefined for a removal. */
export type ChangeVisitor = (bucket: number, key: Uint8Array, room: Uint8Array | undefined) => void;

/** Calls `visit` for each change of a chunk, in order. The arrays share the chunk's memory. */
export function readChanges({ bytes, length }: Chunk, visit: ChangeVisitor): void {
  const { buffer, byteOffset } = bytes;
  let at = 0;
  while (at < length) {
    const operation = bytes[at]!;
    const keyLength = bytes[at + 1]! | (bytes[at + 2]! << 8);
    const valueLength =
      (bytes[at + 3]! | (bytes[at + 4]! << 8) | (bytes[at + 5]! << 16) | (bytes[at + 6]! << 24)) >>> 0;
    const keyAt = at + HEAD_BYTES;
    const valueAt = keyAt + keyLength;
    const end = valueAt + valueLength + CHECKSUM_BYTES;
    assert(end <= length, "a change is within its chunk");
    // Creating the view directly is three times as fast as `subarray`.
    const key = new Uint8Array(buffer, byteOffset + keyAt, keyLength);
    if ((operation & REMOVAL) === 0)
      visit(operation, key, new Uint8Array(buffer, byteOffset + valueAt, valueLength + CHECKSUM_BYTES));
    else visit(operation & ~REMOVAL, key, undefined);
    at = end;
  }
}
