/** A reusable buffer for one key, and functions that compare and copy spans of bytes four bytes at a time. */
import { latin1FromBytes, writeLatin1 } from "@quorate/base";

const INITIAL_BYTES = 256;
/**
 * Spans of at least this length are copied with `Uint8Array.set`. That needs two temporary arrays, so a loop is faster
 * for shorter spans.
 */
const LONG_COPY_BYTES = 256;

export class KeyBuffer {
  bytes: Uint8Array = new Uint8Array(INITIAL_BYTES);
  view: DataView = new DataView(this.bytes.buffer);
  length = 0;

  /** Sets the key's length. The contents are lost if the buffer has to grow. */
  resize(length: number): void {
    this.length = length;
    if (length <= this.bytes.length) return;
    this.bytes = new Uint8Array(Math.max(length, 2 * this.bytes.length));
    this.view = new DataView(this.bytes.buffer);
  }

  /** Copies `source[start, end)`. Returns false if the buffer already held that key. */
  setBytes(source: Uint8Array, start: number, end: number): boolean {
    let difference = this.length ^ (end - start);
    this.resize(end - start);
    const { bytes } = this;
    for (let from = start, to = 0; from < end; from++, to++) {
      const byte = source[from]!;
      difference |= bytes[to]! ^ byte;
      bytes[to] = byte;
    }
    return difference !== 0;
  }

  setLatin1(key: string): this {
    this.resize(key.length);
    writeLatin1(this.bytes, 0, key);
    return this;
  }

  toLatin1(): string {
    return latin1FromBytes(this.bytes, 0, this.length);
  }

  /** Length of the prefix that both keys have. */
  sharedWith(other: KeyBuffer): number {
    return matchLength(this.view, 0, other.view, 0, Math.min(this.length, other.length));
  }
}

/** Counts the equal bytes at the start of two spans, up to `limit`. */
export function matchLength(a: DataView, aAt: number, b: DataView, bAt: number, limit: number): number {
  let i = 0;
  for (; i + 4 <= limit; i += 4) {
    const difference = a.getInt32(aAt + i) ^ b.getInt32(bAt + i);
    if (difference !== 0) return i + (Math.clz32(difference) >>> 3);
  }
  while (i < limit && a.getUint8(aAt + i) === b.getUint8(bAt + i)) i++;
  return i;
}

/** Copies `length` bytes. The spans may overlap only if the target starts first. */
export function copySpan(source: DataView, from: number, target: DataView, to: number, length: number): void {
  if (length >= LONG_COPY_BYTES) {
    const bytes = new Uint8Array(source.buffer, source.byteOffset + from, length);
    new Uint8Array(target.buffer, target.byteOffset + to, length).set(bytes);
    return;
  }
  let i = 0;
  for (; i + 4 <= length; i += 4) target.setInt32(to + i, source.getInt32(from + i, true), true);
  for (; i < length; i++) target.setUint8(to + i, source.getUint8(from + i));
}
