/**
 * Rows of the `key` bucket: a revision, and the KeyValue of that revision in etcd's encoding. The encoded form is also
 * what range responses and watch events contain, so rows travel as bytes and are decoded only where a field is needed.
 */
import { type Backend, latin1FromBytes, Slab } from "@quorate/base";
import { type KeyValue, sizeId, sizeKeyValue, sizeNumber, Writer, writeKeyValue } from "@quorate/proto";
import { rowDigest, type StoreDigest } from "../integrity/digest.ts";
import { REVISION_BYTES, TOMBSTONE_BYTES, writeRevision } from "./revision.ts";
import { type RowHead, readRowHead } from "./row-head.ts";

/**
 * Rows and events are allocated from shared blocks (slabs) of this size. A block stays in memory while any part of it
 * is in use, but its contents are short-lived. Rows are needed only until they are committed, and events only until
 * watchers have received them.
 */
const SLAB_BYTES = 64 * 1024;

/** Creates an allocator for encoded KeyValues and watch events. */
export function newRowSlab(): Slab {
  return new Slab(SLAB_BYTES);
}

/** Scratch buffers for backend keys and rows. They can be reused, because the backend copies what it stores. */
const REVISION = new Uint8Array(REVISION_BYTES);
const TOMBSTONE = new Uint8Array(TOMBSTONE_BYTES);
/** Large enough for a request of the default maximum size. The part that is never written takes no physical memory. */
const SCRATCH_BYTES = 2 * 1024 * 1024;
const MAX_KEPT_VIEW_BYTES = 2048;
const SCRATCH = new Uint8Array(SCRATCH_BYTES);
const SCRATCH_WORDS = new DataView(SCRATCH.buffer);
const SCRATCH_WRITER = new Writer(SCRATCH);
/** Cached views of SCRATCH. The view at index n covers the first n bytes. */
const SCRATCH_VIEWS: (Uint8Array | undefined)[] = new Array<Uint8Array | undefined>(MAX_KEPT_VIEW_BYTES + 1).fill(
  undefined,
);

/** The parts of a store that writing a row needs. `slab` provides the memory for rows that are returned to callers. */
export type RowStore = { readonly backend: Backend; readonly digest: StoreDigest; readonly slab: Slab };

/** The backend key of a row: its revision, and whether it is a tombstone. */
export type RowPlace = { readonly main: number; readonly sub: number; readonly tombstone: boolean };

/** Writes a put or a deletion to the backend, and returns the encoded KeyValue. */
export function putRow(store: RowStore, { main, sub, tombstone }: RowPlace, kv: KeyValue): Uint8Array {
  const row = store.slab.allocate(sizeKeyValue(kv));
  writeKeyValue(new Writer(row), kv);
  putBytes(store, tombstone ? TOMBSTONE : REVISION, main, sub, row);
  return row;
}

/** Like `putRow`, for a change that no watcher needs. It returns nothing, so it can encode into a reused buffer. */
export function putUnwatchedRow(store: RowStore, place: RowPlace, kv: KeyValue): void {
  const size = sizeKeyValue(kv);
  if (size > SCRATCH_BYTES) {
    putRow(store, place, kv);
    return;
  }
  SCRATCH_WRITER.pos = 0;
  writeKeyValue(SCRATCH_WRITER, kv);
  putBytes(store, place.tombstone ? TOMBSTONE : REVISION, place.main, place.sub, scratchOf(size));
}

/** Where the key and the value of a put are in a log entry. The key is not empty. */
export type PutSpans = {
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly valueStart: number;
  readonly valueEnd: number;
  /** The id of the key's lease, or 0n if it has none. */
  readonly lease: bigint;
};

/**
 * Encodes the KeyValue of a put straight from the bytes of its log entry.
 * @param slab Allocates the result. If undefined, the result is valid only until the next KeyValue is encoded.
 */
export function encodePlainRow(
  bytes: Uint8Array,
  put: PutSpans,
  main: number,
  { created, version }: Pick<RowHead, "created" | "version">,
  slab: Slab | undefined,
): Uint8Array {
  const { keyStart, keyEnd, valueStart, valueEnd, lease } = put;
  const w = rowWriter(sizeSpans(put) + 3 + sizeNumber(created) + sizeNumber(main) + sizeNumber(version), slab);
  const row = w.bytes;
  let at = writeRowHead(w, keyEnd - keyStart, created, main, version);
  for (let i = keyStart; i < keyEnd; i++) row[at++] = bytes[i]!;
  if (valueEnd > valueStart) {
    w.number(42);
    w.view(new Uint8Array(bytes.buffer, bytes.byteOffset + valueStart, valueEnd - valueStart));
  }
  writeRowLease(w, lease);
  return w.bytes === SCRATCH ? scratchOf(w.pos) : w.bytes;
}

/**
 * Writes the fields of a KeyValue that precede its value. Returns the position to which the caller must copy the key.
 */
export function writeRowHead(w: Writer, keyLength: number, created: number, main: number, version: number): number {
  w.number(10);
  w.number(keyLength);
  const keyAt = w.pos;
  w.pos += keyLength;
  w.number(16);
  w.number(created);
  w.number(24);
  w.number(main);
  w.number(32);
  w.number(version);
  return keyAt;
}

export function writeRowLease(w: Writer, lease: bigint): void {
  if (lease === 0n) return;
  w.number(48);
  w.id(lease);
}

/** Stores the encoded row of a put. */
export function putEncodedRow(store: RowStore, main: number, sub: number, row: Uint8Array): void {
  putBytes(store, REVISION, main, sub, row);
}

/** Bytes that key, value and lease take in a row. */
function sizeSpans({ keyStart, keyEnd, valueStart, valueEnd, lease }: PutSpans): number {
  return (
    sizeBytesField(keyEnd - keyStart) + sizeBytesField(valueEnd - valueStart) + (lease === 0n ? 0 : 1 + sizeId(lease))
  );
}

function sizeBytesField(length: number): number {
  return length === 0 ? 0 : 1 + sizeNumber(length) + length;
}

function rowWriter(size: number, slab: Slab | undefined): Writer {
  if (slab !== undefined) return new Writer(slab.allocate(size));
  if (size > SCRATCH_BYTES) return new Writer(new Uint8Array(size));
  SCRATCH_WRITER.pos = 0;
  return SCRATCH_WRITER;
}

/**
 * Returns a view of the first `size` bytes of SCRATCH. Short views are cached, because creating a view costs more than
 * encoding a short row, and the same sizes recur.
 */
function scratchOf(size: number): Uint8Array {
  if (size > MAX_KEPT_VIEW_BYTES) return SCRATCH.subarray(0, size);
  let view = SCRATCH_VIEWS[size];
  if (view === undefined) {
    view = SCRATCH.subarray(0, size);
    SCRATCH_VIEWS[size] = view;
  }
  return view;
}

function putBytes({ backend, digest }: RowStore, key: Uint8Array, main: number, sub: number, row: Uint8Array): void {
  writeRevision(key, main, sub);
  backend.put("key", key, row);
  const isInScratch = row.length <= MAX_KEPT_VIEW_BYTES && row === SCRATCH_VIEWS[row.length];
  digest.add(rowDigest(main, sub, row, isInScratch ? SCRATCH_WORDS : undefined));
}

/** Removes a row and returns it, if it exists. */
export function removeRow({ backend, digest }: RowStore, { main, sub, tombstone }: RowPlace): Uint8Array | undefined {
  const key = tombstone ? TOMBSTONE : REVISION;
  writeRevision(key, main, sub);
  const row = backend.get("key", key);
  if (row === undefined) return undefined;
  digest.remove(main, sub, row);
  backend.delete("key", key);
  return row;
}

/** Returns the `key` field of an encoded KeyValue, as a latin1 string. */
export function rowKey(row: Uint8Array): string {
  // Fast path: every etcd release writes the key as the first field, and a short key has a one-byte length.
  if (row.length > 2 && row[0] === 10 && row[1]! < 0x80) return latin1FromBytes(row, 2, 2 + row[1]!);
  const { keyStart, keyEnd } = readRowHead(row);
  return latin1FromBytes(row, keyStart, keyEnd);
}
