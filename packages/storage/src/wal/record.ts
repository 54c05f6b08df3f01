/**
 * Encodes and decodes the records of a WAL segment, without any I/O. Each record is stored in a frame, which consists
 * of a length word, the n bytes of the record, and p bytes of padding:
 *
 *   offset 0       8                                    8 + n            8 + n + p
 *   | length word | walpb.Record: type, crc, data      | p zero bytes   |
 *
 * The length word is a little-endian u64 with n in its low 56 bits. If there is padding, the top byte is 0x80 | p. The
 * padding makes every frame start at a multiple of 8. So a length word never spans two disk sectors. A crash loses only
 * whole sectors, and therefore cannot tear a length word.
 *
 * `crc` is a running CRC-32C over the data of this record and all earlier records, including those in earlier segments.
 * So a moved, lost or repeated record causes a checksum mismatch.
 */
import { crc32c } from "@quorate/base";
import { decodeRecord, newRecord, ProtoError, Reader, type Record, sizeNumber, Writer } from "@quorate/proto";

/** The record types, numbered as in etcd. */
export const RecordType = { Metadata: 1, Entry: 2, State: 3, Crc: 4, Snapshot: 5 } as const;
export type RecordType = (typeof RecordType)[keyof typeof RecordType];

/** Bytes of the length word. */
export const LENGTH_WORD_BYTES = 8;
const ALIGNMENT = 8;
/**
 * The maximum size of a record's fields before the data's length. In order, the terms are the type's tag, the type, the
 * CRC's tag, the CRC, and the data's tag.
 */
const RECORD_HEADER_MAX = 1 + 1 + 1 + 5 + 1;
const PADDED = 0x80;
const TWO_32 = 2 ** 32;
/** Tags of walpb.Record: field number * 8 + wire type. */
const TAG_TYPE = 8;
const TAG_CRC = 16;
const TAG_DATA = 26;

/** Most bytes that a frame around `dataLength` bytes can take. */
export function frameSizeMax(dataLength: number): number {
  return LENGTH_WORD_BYTES + RECORD_HEADER_MAX + sizeNumber(dataLength) + dataLength + ALIGNMENT;
}

/** The end offset of a written frame, and the running CRC that the next record continues. */
export type Framed = { readonly end: number; readonly crc: number };

/** Writes one framed record at the offset `at`, a multiple of 8. `crc` is the running CRC of the earlier records. */
export function writeFrame(
  out: Uint8Array,
  at: number,
  type: RecordType,
  data: Uint8Array | undefined,
  crc: number,
): Framed {
  // A record of type Crc has no data. It stores the running CRC unchanged, as the starting value for its segment.
  const sum = data === undefined ? crc : crc32c(data, crc);
  return { end: writeFrameWithCrc(out, at, type, data, sum), crc: sum };
}

/** `writeFrame` for a record whose checksum is known. Returns the end of the frame. */
export function writeFrameWithCrc(
  out: Uint8Array,
  at: number,
  type: RecordType,
  data: Uint8Array | undefined,
  sum: number,
): number {
  // This produces the same bytes as `writeRecord`, but needs no separate pass to compute the size.
  const start = at + LENGTH_WORD_BYTES;
  const w = new Writer(out, start);
  w.number(TAG_TYPE);
  w.number(type);
  w.number(TAG_CRC);
  w.number(sum);
  if (data !== undefined) {
    w.number(TAG_DATA);
    w.view(data);
  }
  const length = w.pos - start;
  const padding = paddingOf(length);
  writeLengthWord(out, at, length, padding);
  const end = w.pos + padding;
  for (let i = w.pos; i < end; i++) out[i] = 0;
  return end;
}

function writeLengthWord(out: Uint8Array, at: number, length: number, padding: number): void {
  out[at] = length & 0xff;
  out[at + 1] = (length >>> 8) & 0xff;
  out[at + 2] = (length >>> 16) & 0xff;
  out[at + 3] = (length >>> 24) & 0xff;
  out[at + 4] = 0;
  out[at + 5] = 0;
  out[at + 6] = 0;
  out[at + 7] = topByte(padding);
}

/** Returns the padding up to the next multiple of 8. It depends only on the low bits of `length`. */
function paddingOf(length: number): number {
  return (ALIGNMENT - (length % ALIGNMENT)) % ALIGNMENT;
}

function topByte(padding: number): number {
  return padding === 0 ? 0 : PADDED | padding;
}

/** What is found at an offset of a segment. */
export type FrameResult =
  | { readonly kind: "record"; readonly record: Record; readonly end: number }
  /** A zero length word, or the exact end of the file: nothing was written here. */
  | { readonly kind: "end" }
  /** The frame runs past the end of the file. `length` is the record's length, if the length word is complete. */
  | { readonly kind: "short"; readonly length: number | undefined }
  /**
   * The bytes are not a record. `end` is the frame's end according to its length word. If the length word itself is
   * invalid, `end` is the offset after that word.
   */
  | { readonly kind: "bad"; readonly problem: string; readonly end: number };

/** Reads the frame at `at`; does not check the CRC chain. */
export function readFrame(bytes: Uint8Array, at: number): FrameResult {
  if (at === bytes.length) return { kind: "end" };
  if (at + LENGTH_WORD_BYTES > bytes.length) return { kind: "short", length: undefined };
  const low = (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0;
  const high = bytes[at + 4]! | (bytes[at + 5]! << 8) | (bytes[at + 6]! << 16);
  const top = bytes[at + 7]!;
  const length = high * TWO_32 + low;
  if (length === 0 && top === 0) return { kind: "end" };
  const padding = paddingOf(low);
  if (top !== topByte(padding))
    return { kind: "bad", problem: "the length word is damaged", end: at + LENGTH_WORD_BYTES };
  const end = at + LENGTH_WORD_BYTES + length + padding;
  if (end > bytes.length) return { kind: "short", length };
  if (length === 0) return { kind: "bad", problem: "a record of no bytes", end };
  try {
    const record = decodeRecord(bytes.subarray(at + LENGTH_WORD_BYTES, end - padding));
    return { kind: "record", record, end };
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    return { kind: "bad", problem: error.message, end };
  }
}

/** A record and the bytes that it takes. */
export type Measured = { readonly record: Record; readonly length: number };

/**
 * Decodes the record in the frame at `at` without trusting the frame's length word. Returns undefined if it is invalid.
 */
export function recordAfter(bytes: Uint8Array, at: number): Measured | undefined {
  const start = at + LENGTH_WORD_BYTES;
  if (start > bytes.length) return undefined;
  try {
    const r = new Reader(bytes, start);
    if (r.tag() !== TAG_TYPE) return undefined;
    const type = r.number();
    if (r.tag() !== TAG_CRC) return undefined;
    const crc = r.uint32();
    if (r.tag() !== TAG_DATA) return undefined;
    const data = r.view();
    return { record: newRecord({ type, crc, data }), length: r.pos - start };
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    return undefined;
  }
}
