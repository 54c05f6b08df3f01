/**
 * CRC-32C (Castagnoli, RFC 3720 appendix B.4). The checksum of `a ++ b` is `crc32c(b, crc32c(a))`, which is how etcd's
 * WAL chains its records. Uses slicing: one table lookup per byte, for 8 or 16 bytes at a time.
 */

const POLYNOMIAL_REFLECTED = 0x82f63b78;
/** Sixteen consecutive tables of 256 numbers. Table k holds the CRC of each byte followed by k zero bytes. */
const TABLES: Int32Array = buildTables();

/** Inputs of at least this length are read in 32-bit words. For shorter inputs, creating a DataView costs too much. */
const LONG_BYTES = 1024;

export type Crc32c = (bytes: Uint8Array, previous: number) => number;

let loadAccelerated = (): Crc32c | undefined => undefined;
let longCrc32c: Crc32c | undefined;

/**
 * Installs a faster implementation for long inputs.
 * @param load is called once, for the first long input. It returns undefined if no faster implementation is available.
 */
export function accelerateCrc32c(load: () => Crc32c | undefined): void {
  loadAccelerated = load;
  longCrc32c = undefined;
}

/** The unsigned CRC-32C of `bytes[start, end)`, continuing from `previous` (0 at the start of a stream). */
export function crc32c(bytes: Uint8Array, previous = 0, start = 0, end: number = bytes.length): number {
  if (end - start < LONG_BYTES) return ofShort(bytes, previous, start, end);
  longCrc32c ??= loadAccelerated() ?? ofLong;
  return longCrc32c(end - start === bytes.length ? bytes : bytes.subarray(start, end), previous >>> 0);
}

/** `crc32c` of a range of `view`. Faster for many short ranges of one buffer, because it reads whole words. */
export function crc32cOfView(view: DataView, previous: number, start: number, end: number): number {
  if (end - start < LONG_BYTES) return ofWords(view, previous, start, end);
  return crc32c(new Uint8Array(view.buffer, view.byteOffset + start, end - start), previous);
}

function ofLong(bytes: Uint8Array, previous: number): number {
  return ofWords(new DataView(bytes.buffer, bytes.byteOffset, bytes.length), previous, 0, bytes.length);
}

function ofWords(words: DataView, previous: number, start: number, end: number): number {
  let crc = ~previous;
  let i = start;
  for (const last = end - 15; i < last; i += 16) {
    crc =
      ofWord(words.getInt32(i + 12, true), 0) ^
      ofWord(words.getInt32(i + 8, true), 4 * 256) ^
      ofWord(words.getInt32(i + 4, true), 8 * 256) ^
      ofWord(words.getInt32(i, true) ^ crc, 12 * 256);
  }
  for (; i < end; i++) crc = (crc >>> 8) ^ TABLES[(crc ^ words.getUint8(i)) & 255]!;
  return ~crc >>> 0;
}

/** @param at the offset in `TABLES` of the table for the word's last byte. */
function ofWord(word: number, at: number): number {
  const t = TABLES;
  return (
    t[at + 3 * 256 + (word & 255)]! ^
    t[at + 2 * 256 + ((word >>> 8) & 255)]! ^
    t[at + 256 + ((word >>> 16) & 255)]! ^
    t[at + (word >>> 24)]!
  );
}

function ofShort(bytes: Uint8Array, previous: number, start: number, end: number): number {
  const t = TABLES;
  let crc = ~previous;
  let i = start;
  for (const last = end - 7; i < last; i += 8) {
    const low = crc ^ (bytes[i]! | (bytes[i + 1]! << 8) | (bytes[i + 2]! << 16) | (bytes[i + 3]! << 24));
    crc =
      t[7 * 256 + (low & 255)]! ^
      t[6 * 256 + ((low >>> 8) & 255)]! ^
      t[5 * 256 + ((low >>> 16) & 255)]! ^
      t[4 * 256 + (low >>> 24)]! ^
      t[3 * 256 + bytes[i + 4]!]! ^
      t[2 * 256 + bytes[i + 5]!]! ^
      t[256 + bytes[i + 6]!]! ^
      t[bytes[i + 7]!]!;
  }
  for (; i < end; i++) crc = (crc >>> 8) ^ t[(crc ^ bytes[i]!) & 255]!;
  return ~crc >>> 0;
}

function buildTables(): Int32Array {
  const tables = new Int32Array(16 * 256);
  for (let n = 0; n < 256; n++) {
    let c = n;
    for (let k = 0; k < 8; k++) c = c & 1 ? (c >>> 1) ^ POLYNOMIAL_REFLECTED : c >>> 1;
    tables[n] = c;
  }
  for (let i = 256; i < tables.length; i++) {
    const before = tables[i - 256]!;
    tables[i] = (before >>> 8) ^ tables[before & 255]!;
  }
  return tables;
}

/**
 * Scrambles a CRC before it is added to a sum of CRCs. A CRC is a linear function, so without scrambling, changes to
 * similar rows could cancel each other out in the sum.
 */
export function mixHash(hash: number): number {
  const first = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35);
  return second ^ (second >>> 16);
}
