/**
 * Records where the entries are in the WAL's segments, so that they can be read back while the WAL is open. An extent
 * is a byte range of one segment that holds entries with consecutive indexes. The range can also contain records of
 * other types, and old entries that a new leader has replaced.
 */
import { crc32c } from "@quorate/base";
import { decodeEntry, type EntryBatch, joinEncodedEntries } from "@quorate/proto";
import { corrupt } from "../errors.ts";
import { RecordType, readFrame } from "./record.ts";

/**
 * The size limit of an extent. An extent is read in one go, and appends must wait during the read. An extent exceeds
 * the limit only if it holds a single large append.
 */
const EXTENT_BYTES = 512 * 1024;

export type Extent = {
  readonly segment: string;
  readonly start: number;
  end: number;
  /** The WAL's running CRC just before the offset `start`. */
  readonly crc: number;
  readonly firstIndex: number;
  lastIndex: number;
};

export class Extents {
  /** By ascending index, without overlaps. */
  #extents: Extent[] = [];

  /**
   * Records the file range of newly written entries, and takes ownership of `added`. The new entries replace all
   * earlier entries with an index >= `added.firstIndex`.
   */
  add(added: Extent): void {
    const extents = this.#extents;
    while ((extents.at(-1)?.firstIndex ?? 0) >= added.firstIndex && extents.length > 0) extents.pop();
    const last = extents.at(-1);
    if (last !== undefined) last.lastIndex = Math.min(last.lastIndex, added.firstIndex - 1);
    const isNext = last?.segment === added.segment && last.lastIndex + 1 === added.firstIndex;
    if (isNext && added.end - last.start <= EXTENT_BYTES) {
      last.end = added.end;
      last.lastIndex = added.lastIndex;
    } else extents.push(added);
  }

  find(index: number): Extent | undefined {
    return this.#extents.findLast(({ firstIndex, lastIndex }) => firstIndex <= index && index <= lastIndex);
  }

  /** Forgets the entries of a segment that was removed. */
  remove(segment: string): void {
    this.#extents = this.#extents.filter((extent) => extent.segment !== segment);
  }
}

type ReadExtent = { readonly path: string; readonly extent: Extent; readonly bytes: Uint8Array };

/**
 * Decodes a range of a segment, and returns those of its entries that are in [lo, hi). It must contain entry `lo`.
 * @throws StorageError `Corrupt`; ProtoError.
 */
export function decodeExtent({ path, extent, bytes }: ReadExtent, lo: number, hi: number): EntryBatch {
  const { start, firstIndex, lastIndex } = extent;
  const encoded: Uint8Array[] = [];
  for (let at = 0, { crc } = extent; at < bytes.length;) {
    const frame = readFrame(bytes, at);
    if (frame.kind !== "record") throw corrupt(path, start + at, "a record is gone");
    const { type, data = new Uint8Array(0) } = frame.record;
    crc = crc32c(data, crc);
    if (crc !== frame.record.crc) throw corrupt(path, start + at, "the checksum does not match");
    if (type === RecordType.Entry) {
      const position = decodeEntry(data).index - firstIndex;
      if (position < 0 || position > encoded.length) throw corrupt(path, start + at, "an entry is out of order");
      encoded.length = position;
      encoded.push(data);
    }
    at = frame.end;
  }
  if (firstIndex + encoded.length <= lastIndex) throw corrupt(path, start, `entry ${lastIndex} is gone`);
  return joinEncodedEntries(encoded.slice(lo - firstIndex, Math.min(hi, lastIndex + 1) - firstIndex));
}
