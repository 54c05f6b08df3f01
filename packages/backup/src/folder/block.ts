/**
 * Encodes the blocks of the change log. Each file of the log, called a segment, is a sequence of blocks. A block holds
 * whole revisions and marks. A mark records which revision the cluster had at a certain time.
 *
 * The caller compresses the payload. docs/internals/formats.md describes the layout.
 */
import { bytesFromLatin1, concatBytes, crc32c, latin1FromBytes, viewOf } from "@quorate/base";
import {
  encodeKeyValue,
  type KeyValue,
  Reader,
  readKeyValue,
  sizeKeyValue,
  Writer,
  writeKeyValue,
} from "@quorate/proto";
import type { Extent } from "./names.ts";

export type ChangeEvent =
  /**
   * `ttl` is the granted TTL of `kv.lease` in seconds. It is undefined if the key has no lease, or if the lease had
   * ended before the backup could look it up.
   */
  | { readonly type: "put"; readonly kv: KeyValue; readonly ttl: number | undefined }
  | { readonly type: "delete"; readonly key: Uint8Array };

/** One revision and its events, in transaction order. The cluster committed the revision before `receivedMs`. */
export type Change = {
  readonly revision: number;
  readonly receivedMs: number;
  readonly events: readonly ChangeEvent[];
};

/** The result of a linearizable read: the cluster was at `revision` at some instant between the two times. */
export type Mark = { readonly revision: number; readonly sentMs: number; readonly receivedMs: number };

/** The unit in which the change log is written. At least one of `changes` and `marks` is not empty. */
export type Block = {
  /** The revision before the block's first change. */
  readonly after: number;
  /** A checksum (`fingerprintOf`) of this block's last change, or of the preceding change if the block has none. */
  readonly fingerprint: number;
  readonly changes: readonly Change[];
  readonly marks: readonly Mark[];
};

export type BlockHeader = {
  readonly isEncrypted: boolean;
  readonly storedBytes: number;
  readonly payloadBytes: number;
  readonly checksum: number;
};

export const NO_FINGERPRINT = 0;
export const HEADER_BYTES = 20;
export const MAGIC_START: Uint8Array = bytesFromLatin1("QB");

const [CLEAR_MAGIC, ENCRYPTED_MAGIC] = ["QBK1", "QBE1"];
const [PUT, DELETE] = [0, 1];
const MAX_NUMBER_BYTES = 8;

/** Returns a checksum of a revision's events. It detects a cluster that has other events at the same revision. */
export function fingerprintOf({ events }: Change): number {
  return events.reduce((crc, event) => crc32c(event.type === "put" ? encodeKeyValue(event.kv) : event.key, crc), 0);
}

/**
 * Returns the checksum of a revision's events for an encrypted log. The checksum is stored unencrypted, so it covers
 * only lengths and metadata, and cannot help to guess a key or value.
 */
export function shapeFingerprintOf({ events }: Change): number {
  const shapeOf = (event: ChangeEvent): readonly (number | bigint)[] => {
    if (event.type === "delete") return [event.key.length];
    const { key, value, createRevision, version, lease } = event.kv;
    return [key.length, value.length, createRevision, version, lease];
  };
  return events.reduce((crc, event) => crc32c(bytesFromLatin1(`${shapeOf(event).join()};`), crc), 0);
}

/** Returns an upper bound for the encoded size of the change. */
export function sizeOfChange({ events }: Change): number {
  const sizeOf = (event: ChangeEvent): number => (event.type === "put" ? sizeKeyValue(event.kv) : event.key.length);
  return events.reduce((sum, event) => sum + 3 * MAX_NUMBER_BYTES + sizeOf(event), 2 * MAX_NUMBER_BYTES);
}

export function encodePayload({ after, fingerprint, changes, marks }: Block): Uint8Array {
  const bound = changes.reduce((sum, change) => sum + sizeOfChange(change), (4 + 3 * marks.length) * MAX_NUMBER_BYTES);
  const writer = new Writer(new Uint8Array(bound));
  const times = marks.flatMap(({ revision, sentMs, receivedMs }) => [revision, sentMs, receivedMs]);
  for (const number of [after, fingerprint, marks.length, ...times, changes.length]) writer.number(number);
  for (const { receivedMs, events } of changes) {
    writer.number(receivedMs);
    writer.number(events.length);
    for (const event of events) writeEvent(writer, event);
  }
  return writer.bytes.subarray(0, writer.pos);
}

function writeEvent(writer: Writer, event: ChangeEvent): void {
  writer.number(event.type === "put" ? PUT : DELETE);
  if (event.type === "delete") return writer.view(event.key);
  writer.number(event.ttl ?? 0);
  writer.number(sizeKeyValue(event.kv));
  writeKeyValue(writer, event.kv);
}

/**
 * Decodes a block. Its keys and values share memory with `payload`.
 * @throws Error if the payload is malformed.
 */
export function decodePayload(payload: Uint8Array): Block {
  const reader = new Reader(payload);
  const [after, fingerprint] = [reader.number(), reader.number()];
  const marks = readList(reader, () => ({
    revision: reader.number(),
    sentMs: reader.number(),
    receivedMs: reader.number(),
  }));
  const changes = readList(reader, (index) => ({
    revision: after + 1 + index,
    receivedMs: reader.number(),
    events: readList(reader, () => readEvent(reader)),
  }));
  if (reader.pos < reader.end || marks.length + changes.length === 0) throw new Error("the block is malformed");
  return { after, fingerprint, changes, marks };
}

function readList<T>(reader: Reader, read: (index: number) => T): T[] {
  return Array.from({ length: reader.length() }, (_, index) => read(index));
}

function readEvent(reader: Reader): ChangeEvent {
  const type = reader.number();
  if (type === DELETE) return { type: "delete", key: reader.view() };
  if (type !== PUT) throw new Error(`an event has the unknown type ${type}`);
  const ttl = reader.number() || undefined;
  const outer = reader.enter();
  const kv = readKeyValue(reader);
  reader.leave(outer);
  return { type: "put", kv, ttl };
}

/** Prepends the block header to the compressed payload. */
export function frame(stored: Uint8Array, payloadBytes: number, isEncrypted = false): Uint8Array {
  const header = new Uint8Array(HEADER_BYTES);
  const view = viewOf(header);
  header.set(bytesFromLatin1(isEncrypted ? ENCRYPTED_MAGIC : CLEAR_MAGIC));
  view.setUint32(4, stored.length, true);
  view.setUint32(8, payloadBytes, true);
  view.setUint32(12, crc32c(stored), true);
  view.setUint32(16, crc32c(header.subarray(0, 16)), true);
  return concatBytes([header, stored]);
}

/** Returns undefined unless `bytes` start with a valid header. A checksum protects the lengths in the header. */
export function decodeHeader(bytes: Uint8Array): BlockHeader | undefined {
  const magic = latin1FromBytes(bytes.subarray(0, CLEAR_MAGIC.length));
  if (bytes.length < HEADER_BYTES || (magic !== CLEAR_MAGIC && magic !== ENCRYPTED_MAGIC)) return undefined;
  const field = (offset: number): number => viewOf(bytes).getUint32(offset, true);
  if (field(16) !== crc32c(bytes.subarray(0, 16))) return undefined;
  return { isEncrypted: magic === ENCRYPTED_MAGIC, storedBytes: field(4), payloadBytes: field(8), checksum: field(12) };
}

/**
 * Returns the range of revisions and times that a log segment covers after the block is appended to it.
 * @throws Error if the block does not continue the segment.
 */
export function extend(extent: Extent | undefined, { after, changes, marks }: Block): Extent {
  if (extent !== undefined && after !== extent.last)
    throw new Error(`a block continues revision ${after}, not ${extent.last}`);
  let { fromMs, toMs } = extent ?? { fromMs: Number.POSITIVE_INFINITY, toMs: 0 };
  for (const { receivedMs } of [...changes, ...marks]) {
    fromMs = Math.min(fromMs, receivedMs);
    toMs = Math.max(toMs, receivedMs);
  }
  return { after: extent?.after ?? after, last: after + changes.length, fromMs, toMs };
}
