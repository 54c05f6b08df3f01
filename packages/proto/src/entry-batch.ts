/**
 * Encodes consecutive raft entries as a batch of bytes, so that a member encodes each entry at most once. The leader
 * uses the same bytes for every follower, for the WAL thread and for the in-memory log. A follower reuses the bytes
 * that it has received. A batch has the same layout as the entries in etcd's msgappv2 stream:
 *
 *   | length, big-endian u64 | raftpb.Entry | length | raftpb.Entry | ...
 *
 * Raft's API passes arrays of `Entry`, which have no place for the bytes. So each batch is cached in a WeakMap, keyed
 * by the batch's first entry. An entry must not be modified once it is in a log, or its cached bytes would be wrong.
 */
import { concatBytes, Slab } from "@quorate/base";
import { type Entry, readEntry, sizeEntry, writeEntry } from "./gen/raftpb.ts";
import { Reader } from "./wire/reader.ts";
import { Writer } from "./wire/writer.ts";

export const ENTRY_PREFIX_BYTES = 8;
/** The size limit of a batch. It equals that of a MsgApp, so that batches and messages end at the same entries. */
const MAX_BATCH_BYTES = 1024 * 1024;
/** A payload of at least this size is not copied. The batch refers to it as a separate piece. */
const SHARED_PAYLOAD_BYTES = 8 * 1024;
/** The protobuf tag of `data`, which is field 4 of raftpb.Entry and is encoded last. */
const DATA_TAG = 34;

export type EntryBatch = {
  /** The bytes in order, split at arbitrary offsets. Shared and read-only. */
  readonly pieces: readonly Uint8Array[];
  readonly byteLength: number;
  readonly count: number;
};

/**
 * A cached batch, with the fields that identify its last entry. The fields are copied to avoid a reference to the
 * entry. That entry may be a key of the WeakMap, and a reference would keep it alive through minor garbage collections.
 */
type KnownBatch = EntryBatch & Readonly<Pick<Entry, "index" | "term" | "data">>;

const known = new WeakMap<Entry, KnownBatch>();
const slab = new Slab(64 * 1024);

/** Returns the encoded bytes of `entries`, in batches. Cached batches are reused, and the other entries are encoded. */
export function entryBatches(entries: readonly Entry[]): EntryBatch[] {
  const batches: EntryBatch[] = [];
  for (let from = 0; from < entries.length;) {
    const batch = findBatch(entries, from) ?? encodeNextBatch(entries, from);
    batches.push(batch);
    from += batch.count;
  }
  return batches;
}

/** Records that `pieces` are the encoding of `entries`, which must not be empty. */
export function registerEntryBatch(entries: readonly Entry[], pieces: readonly Uint8Array[]): EntryBatch {
  let byteLength = 0;
  for (let i = 0; i < pieces.length; i++) byteLength += pieces[i]!.length;
  const { index, term, data } = entries[entries.length - 1]!;
  const batch = { pieces, byteLength, count: entries.length, index, term, data };
  known.set(entries[0]!, batch);
  return batch;
}

/** Copies a batch to `target` at `offset`, and returns the offset after it. */
export function copyEntryBatch({ pieces }: EntryBatch, target: Uint8Array, offset: number): number {
  let at = offset;
  for (let i = 0; i < pieces.length; i++) {
    target.set(pieces[i]!, at);
    at += pieces[i]!.length;
  }
  return at;
}

/** Decodes the entries at positions [from, to) of a batch. Their payloads may share its memory. */
export function readEntryBatch({ pieces }: EntryBatch, from: number, to: number): Entry[] {
  const r = new Reader(pieces.length === 1 ? pieces[0]! : concatBytes(pieces), 0, 0);
  const entries: Entry[] = [];
  for (let i = 0; i < to; i++) {
    r.pos = r.end + ENTRY_PREFIX_BYTES;
    r.end = r.pos + readEntryPrefix(r.bytes, r.end);
    if (i >= from) entries.push(readEntry(r));
  }
  return entries;
}

/** Reads the eight-byte length prefix at `at`. The upper four bytes are ignored, since no entry reaches 4 GiB. */
export function readEntryPrefix(bytes: Uint8Array, at: number): number {
  return ((bytes[at + 4]! << 24) | (bytes[at + 5]! << 16) | (bytes[at + 6]! << 8) | bytes[at + 7]!) >>> 0;
}

/** Copies entries that are already encoded into a batch with a single new buffer. */
export function joinEncodedEntries(encoded: readonly Uint8Array[]): EntryBatch {
  const bytes = new Uint8Array(encoded.reduce((sum, { length }) => sum + ENTRY_PREFIX_BYTES + length, 0));
  let at = 0;
  for (const entry of encoded) {
    writeEntryPrefix(bytes, at, entry.length);
    bytes.set(entry, at + ENTRY_PREFIX_BYTES);
    at += ENTRY_PREFIX_BYTES + entry.length;
  }
  return { pieces: [bytes], byteLength: bytes.length, count: encoded.length };
}

/** Writes a length prefix at `at`. Its upper four bytes must already be zero. */
function writeEntryPrefix(bytes: Uint8Array, at: number, length: number): void {
  bytes[at + 4] = length >>> 24;
  bytes[at + 5] = length >>> 16;
  bytes[at + 6] = length >>> 8;
  bytes[at + 7] = length;
}

/**
 * Returns the cached batch that starts at `entries[from]`, if it matches `entries`. Comparing the last entry is enough:
 * by Raft's log matching property, the entries before it are then equal too.
 */
function findBatch(entries: readonly Entry[], from: number): EntryBatch | undefined {
  const batch = known.get(entries[from]!);
  if (batch === undefined || from + batch.count > entries.length) return undefined;
  const { index, term, data } = entries[from + batch.count - 1]!;
  return index === batch.index && term === batch.term && data === batch.data ? batch : undefined;
}

function encodeNextBatch(entries: readonly Entry[], from: number): EntryBatch {
  let to = from;
  let copiedBytes = 0;
  for (let total = 0; to < entries.length; to++) {
    const entry = entries[to]!;
    const size = sizeEntry(entry);
    total += size;
    if (total > MAX_BATCH_BYTES && to > from) break;
    copiedBytes += ENTRY_PREFIX_BYTES + size - (isShared(entry.data) ? entry.data.length : 0);
  }
  const run = to - from === entries.length ? entries : entries.slice(from, to);
  return registerEntryBatch(run, encodePieces(run, slab.allocate(copiedBytes)));
}

function encodePieces(entries: readonly Entry[], bytes: Uint8Array): Uint8Array[] {
  const w = new Writer(bytes);
  const pieces: Uint8Array[] = [];
  let pieceStart = 0;
  for (let i = 0; i < entries.length; i++) {
    const entry = entries[i]!;
    writeEntryPrefix(bytes, w.pos, sizeEntry(entry));
    w.pos += ENTRY_PREFIX_BYTES;
    if (!isShared(entry.data)) {
      writeEntry(w, entry);
      continue;
    }
    writeEntry(w, { ...entry, data: undefined });
    w.number(DATA_TAG);
    w.number(entry.data.length);
    pieces.push(bytes.subarray(pieceStart, w.pos), entry.data);
    pieceStart = w.pos;
  }
  if (pieceStart < bytes.length) pieces.push(pieceStart === 0 ? bytes : bytes.subarray(pieceStart));
  return pieces;
}

function isShared(data: Uint8Array | undefined): data is Uint8Array {
  return data !== undefined && data.length >= SHARED_PAYLOAD_BYTES;
}
