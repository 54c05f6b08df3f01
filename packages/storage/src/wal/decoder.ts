/**
 * Decodes one WAL segment, checks its CRC chain, and distinguishes a torn write from damage.
 *
 * A torn write is a write that a crash has left incomplete. It can affect only unsynced data, which was never
 * acknowledged and is always at the end of the last segment. A torn write is cut short, contains sectors of zeros, or
 * is missing entirely. Any other invalid data may have been acknowledged, so it is reported as damage.
 */
import { crc32c } from "@quorate/base";
import { decodeHardState, ProtoError, type Record } from "@quorate/proto";
import { corrupt } from "../errors.ts";
import { type FrameResult, LENGTH_WORD_BYTES, RecordType, readFrame, recordAfter } from "./record.ts";

/** Disks write at least this much at once. */
const SECTOR_BYTES = 512;
const WORD_BYTES = 4;

export type DecodeOptions = {
  readonly path: string;
  readonly bytes: Uint8Array;
  /** The offset from which `bytes` is known to hold only zeros. It defaults to the length of `bytes`. */
  readonly zerosFrom?: number;
  /** The running CRC at the end of the previous segment; undefined if this is the first segment that is read. */
  readonly previousCrc: number | undefined;
  /** Whether this is the WAL's last segment. Only that segment may end in a write that a crash has torn. */
  readonly isLast: boolean;
  /** Called with each record in order, and may throw to reject it. `record.data` shares memory with `bytes`. */
  readonly visit: (record: Record, offset: number, end: number) => void;
};

/** Where the valid data of a segment ends. */
export type Decoded = { readonly end: number; readonly crc: number; readonly torn: boolean };

/** @throws StorageError `Corrupt` with file and offset, and whatever `visit` throws. */
export function decodeSegment(options: DecodeOptions): Decoded {
  const { path, bytes, isLast, visit, zerosFrom = bytes.length } = options;
  let crc = options.previousCrc;
  for (let at = 0; ;) {
    const frame = readFrame(bytes, at);
    const problem =
      frame.kind === "record" ? chainProblem(frame.record, crc) : frame.kind === "bad" ? frame.problem : undefined;
    if (frame.kind === "record" && problem === undefined) {
      crc = frame.record.crc;
      visit(frame.record, at, frame.end);
      at = frame.end;
      continue;
    }
    if (frame.kind === "end" && isZero(bytes, at, zerosFrom)) return { end: at, crc: crc ?? 0, torn: false };
    if (!isLast)
      throw corrupt(path, at, problem ?? "the segment ends in the middle of a record, and it is not the last one");
    const damage = damageOf(bytes, at, frame, crc);
    if (damage !== undefined) throw corrupt(path, at, problem ?? damage);
    return { end: at, crc: crc ?? 0, torn: true };
  }
}

/**
 * Examines the invalid frame at `at` in the last segment. Returns undefined if a write torn by a crash can explain it,
 * and otherwise a description of the damage.
 */
function damageOf(bytes: Uint8Array, at: number, frame: FrameResult, crc: number | undefined): string | undefined {
  switch (frame.kind) {
    case "end":
      // If the length word is zero because its sector was never written, the rest of that sector is zero too.
      return isZero(bytes, at, Math.min(sectorEnd(at), bytes.length)) ? undefined : "the length word is gone";
    case "short": {
      // A crash cannot tear a length word. So if the record is valid but has another length, the word is damaged.
      const behind = recordAfter(bytes, at);
      if (behind === undefined || frame.length === undefined || behind.length === frame.length) return undefined;
      return chainProblem(behind.record, crc) === undefined ? "the length word is damaged" : undefined;
    }
    case "bad":
    case "record":
      return wholeRecordAfter(bytes, at, frame.end, crc) || !hasZeroSector(bytes, at + LENGTH_WORD_BYTES, frame.end)
        ? "the record is damaged"
        : undefined;
  }
}

/**
 * Returns true if the frame at `at` holds a valid record that ends well before the frame's `end`. The frame's length
 * word must then be damaged.
 */
function wholeRecordAfter(bytes: Uint8Array, at: number, end: number, crc: number | undefined): boolean {
  const behind = recordAfter(bytes, at);
  if (behind === undefined || chainProblem(behind.record, crc) !== undefined) return false;
  return at + LENGTH_WORD_BYTES + behind.length < end - LENGTH_WORD_BYTES;
}

function chainProblem(record: Record, crc: number | undefined): string | undefined {
  if (record.type === RecordType.Crc) {
    if (crc !== undefined && crc !== 0 && crc !== record.crc)
      return `the checksum chain starts at ${record.crc}, not at ${crc}`;
    return undefined;
  }
  if (crc === undefined) return "the segment does not start with a checksum";
  if (record.type < RecordType.Metadata || record.type > RecordType.Snapshot)
    return `unknown record type ${record.type}`;
  const sum = record.data === undefined ? crc : crc32c(record.data, crc);
  return sum === record.crc ? undefined : `checksum ${record.crc} does not match ${sum}`;
}

/**
 * Searches the invalid tail of a segment, which starts at `from`, for HardState records that are still readable.
 * Returns their highest commit index. If that index is beyond the last valid entry, the tail is not a torn write, and
 * truncating it would drop committed entries.
 *
 * An entry's data can look like a frame. So a frame counts only if its checksum chains with the previous or the next
 * frame, or if only zeros follow it.
 * @param zerosFrom the offset from which `bytes` holds only zeros.
 */
export function committedAfter(bytes: Uint8Array, from: number, zerosFrom: number = bytes.length): number {
  let commit = 0;
  for (let at = from; at < zerosFrom; at += LENGTH_WORD_BYTES) {
    const frame = readFrame(bytes, at);
    if (frame.kind !== "record" || frame.record.type !== RecordType.State) continue;
    const next = readFrame(bytes, frame.end);
    const follows = next.kind === "record" && chainProblem(next.record, frame.record.crc) === undefined;
    const isLast = next.kind === "end" && isZero(bytes, frame.end, zerosFrom);
    if (follows || isLast || isPrecededBy(bytes, from, at, frame.record))
      commit = Math.max(commit, commitOf(frame.record));
  }
  return commit;
}

/** Returns true if a readable frame ends exactly at `at`, and the CRC of `record` continues that frame's CRC. */
function isPrecededBy(bytes: Uint8Array, from: number, at: number, record: Record): boolean {
  for (let before = at - LENGTH_WORD_BYTES; before >= from; before -= LENGTH_WORD_BYTES) {
    const frame = readFrame(bytes, before);
    if (frame.kind === "record" && frame.end === at) return chainProblem(record, frame.record.crc) === undefined;
    // Limit the search, because most frames are much shorter than a segment.
    if (at - before > 64 * 1024) return false;
  }
  return false;
}

function commitOf(record: Record): number {
  try {
    return record.data === undefined ? 0 : decodeHardState(record.data).commit;
  } catch (error) {
    if (!(error instanceof ProtoError)) throw error;
    return 0;
  }
}

/**
 * Splits [start, end) at sector boundaries, and returns true if any part is all zeros. Such a part suggests that its
 * sector was never written.
 */
function hasZeroSector(bytes: Uint8Array, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const next = Math.min(end, sectorEnd(at));
    if (isZero(bytes, at, next)) return true;
    at = next;
  }
  return false;
}

function sectorEnd(at: number): number {
  return at + SECTOR_BYTES - (at % SECTOR_BYTES);
}

/** Returns true if [start, end) is all zeros. It checks 32 bytes at a time, as the last segment is mostly zeros. */
export function isZero(bytes: Uint8Array, start: number, end: number): boolean {
  let at = start;
  for (; at < end && (bytes.byteOffset + at) % WORD_BYTES !== 0; at++) if (bytes[at] !== 0) return false;
  if (at >= end) return true;
  const words = new Int32Array(bytes.buffer, bytes.byteOffset + at, Math.floor((end - at) / WORD_BYTES));
  let i = 0;
  for (; i + 8 <= words.length; i += 8) {
    const first = words[i]! | words[i + 1]! | words[i + 2]! | words[i + 3]!;
    const second = words[i + 4]! | words[i + 5]! | words[i + 6]! | words[i + 7]!;
    if ((first | second) !== 0) return false;
  }
  for (at += i * WORD_BYTES; at < end; at++) if (bytes[at] !== 0) return false;
  return true;
}
