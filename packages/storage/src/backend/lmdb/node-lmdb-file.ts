/**
 * Opens and creates the LMDB file with safe settings, and turns LMDB's errors into messages for an operator. A new file
 * is built under a temporary name, and renamed when it is complete. So an incomplete file with the final name always
 * means damage, and never an interrupted creation.
 */
import { chmodSync, closeSync, openSync, readSync, renameSync, rmSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { BUCKETS, type BucketName, hasCode, messageOf } from "@quorate/base";
import { pathExists, syncPathNow } from "@quorate/files";
import { openFileSource } from "../../bbolt/node-file-source.ts";
import { REMEDY, StorageError } from "../../errors.ts";
import { Digest, digestKey, encodeDigest } from "../bucket-digest.ts";
import { HEADER_AREA_BYTES, type LmdbHeader, parseLmdbHeader } from "../pages/lmdb-header.ts";
import { LmdbPages } from "../pages/lmdb-pages.ts";
import { firstMapBytes } from "./map-size.ts";
import { freeAddressBytes } from "./node-address-space.ts";
import { asBinary, type LmdbRoot, type LmdbTable, openLmdb } from "./node-lmdb.ts";
import { attempt, checkCanOpen } from "./node-lmdb-preflight.ts";

/** LMDB's key size limit for 4 KiB pages. It does not limit clients' keys, which are stored inside values. */
export const MAX_KEY_BYTES = 1978;
const FILE_MODE = 0o600;
const MAX_DBS = 16;
const MAX_READERS = 1024;
const DIGEST_KEYS = BUCKETS.map(digestKey);
const DAMAGED = /MDB_(CORRUPTED|INVALID|PAGE_NOTFOUND|VERSION_MISMATCH|INCOMPATIBLE)/;

export type LmdbFile = { readonly root: LmdbRoot; readonly tables: Readonly<Record<BucketName, LmdbTable>> };
/**
 * The callbacks with which LMDB decodes stored keys and values. LMDB reuses the memory that it passes to them. For each
 * row of a range, LMDB calls `key` before `value`.
 */
export type RowReader = {
  readonly key: (memory: Uint8Array, start: number, end: number) => Uint8Array;
  readonly value: (bucket: BucketName, stored: Uint8Array) => Uint8Array;
};
/** The writer's `RowReader`. A value includes its checksum, and is only valid until the next read. */
export const storedRows: RowReader = {
  // A Buffer's own `slice` would share the memory.
  key: (memory, start, end) => new Uint8Array(memory.subarray(start, end)),
  value: (_bucket, stored) => stored,
};

export type OpenOptions = {
  readonly file: string;
  readonly mapSizeBytes: number;
  readonly readOnly: boolean;
  readonly rows: RowReader;
  /** Only for data that need not survive a crash of the machine. */
  readonly skipsSyncs?: boolean;
};

/**
 * Opens an existing file.
 * @throws StorageError if the file is not a Quorate backend.
 */
export function openLmdbFile(options: OpenOptions): LmdbFile {
  return openTables(options, false);
}

/** Makes an empty file with all buckets. It is durable unless `skipsSyncs` is set. */
export async function createLmdbFile(file: string, mapSizeBytes: number, skipsSyncs = false): Promise<void> {
  const fresh = `${file}.tmp`;
  removeLmdbFile(fresh);
  const { root } = openTables({ file: fresh, mapSizeBytes, readOnly: false, rows: storedRows, skipsSyncs }, true);
  const digests = BUCKETS.map(() => new Digest());
  try {
    root.transactionSync(() => putDigests(root, digests));
  } finally {
    await root.close();
  }
  putInPlace(fresh, file, skipsSyncs ? () => {} : syncPathNow);
}

/**
 * Stores the digests in the running write transaction.
 * @param digests indexed by bucket number. An element is undefined if that bucket's digest is not known yet.
 */
export function putDigests(root: LmdbRoot, digests: readonly (Digest | undefined)[]): void {
  const transaction = BigInt(root.getWriteTxnId());
  for (const [bucket, digest] of digests.entries())
    if (digest !== undefined) root.putSync(DIGEST_KEYS[bucket]!, asBinary(encodeDigest(digest, transaction)));
}

/** Durably renames a complete, closed file over `file`. After a crash, `file` has either its old or its new content. */
export function putInPlace(fresh: string, file: string, sync: (path: string) => void = syncPathNow): void {
  rmSync(`${fresh}-lock`, { force: true });
  sync(fresh);
  renameSync(fresh, file);
  sync(dirname(file));
}

/** Removes a file that nobody has open, if it is there. */
export function removeLmdbFile(file: string): void {
  rmSync(file, { force: true });
  rmSync(`${file}-lock`, { force: true });
}

/**
 * Checks a file's header and length without LMDB, and restricts its mode. Returns false if it does not exist.
 * @throws StorageError if LMDB must not open the file.
 */
export function inspectLmdbFile(file: string): boolean {
  if (!pathExists(file)) return false;
  const { size } = statSync(file);
  const header = readHeader(file);
  if (size < header.usedBytes) throw unusable(file, `it is truncated: ${size} of ${header.usedBytes} bytes are left`);
  try {
    chmodSync(file, FILE_MODE);
  } catch (error) {
    // Only the owner can change the mode. With Kubernetes' fsGroup, the member has access through the group instead.
    if (!hasCode(error, "EPERM")) throw error;
  }
  return true;
}

/**
 * Reads the newest header of a file that may be in use.
 * @throws StorageError if the headers are invalid.
 */
export function readHeader(file: string): LmdbHeader {
  let start = readStart(file);
  // A concurrent commit may have written only part of a header, so read until two reads agree.
  for (let again = readStart(file); Buffer.compare(start, again) !== 0; again = readStart(file)) start = again;
  const header = parseLmdbHeader(start);
  if (typeof header === "string") throw unusable(file, header);
  return header;
}

/**
 * Reads each bucket's counts and digest from the newest commit. The file is closed before this function returns, so the
 * returned object cannot read rows.
 */
export function readRecords(file: string): LmdbPages {
  const source = openFileSource(file);
  try {
    return new LmdbPages(file, source, readHeader(file));
  } finally {
    source.close();
  }
}

/** Converts any failure to open or write the file into a StorageError with a message for an operator. */
export function lmdbFailure(file: string, doing: string, error: unknown): StorageError {
  if (error instanceof StorageError) return error;
  if (DAMAGED.test(messageOf(error))) return unusable(file, messageOf(error));
  // LMDB reports the short write on a full disk as an I/O error, so the message names both causes.
  return new StorageError(
    "IoFailed",
    `${doing} ${file} failed: ${messageOf(error)}; is the disk full or failing?`,
    { path: file },
    error,
  );
}

/** Returns the error for a backend file that cannot be trusted. */
export function unusable(file: string, problem: string): StorageError {
  // A file that is only renamed would be deleted with its folder after the rebuild.
  const advice =
    "move that file out of the data directory, so that the next start tries to rebuild it, " +
    `and if that start fails, ${REMEDY}`;
  return new StorageError("Corrupt", `${file} cannot be used: ${problem}; ${advice}`, { path: file });
}

function openTables(options: OpenOptions, create: boolean): LmdbFile {
  const { file, mapSizeBytes, readOnly, rows, skipsSyncs = false } = options;
  // A reader shares the memory map that the writer has opened, so the size computed here matters only to the writer.
  const plan = { wantedBytes: mapSizeBytes, freeAddressBytes: readOnly ? 0 : freeAddressBytes() };
  const mapSize = firstMapBytes(plan, create || readOnly ? 0 : readHeader(file).usedBytes);
  if (!readOnly) checkCanOpen(file, mapSize, FILE_MODE);
  const root = openLmdb({
    path: file,
    noSubdir: true,
    readOnly,
    mapSize,
    maxDbs: MAX_DBS,
    maxReaders: MAX_READERS,
    permissionsMode: FILE_MODE,
    // A commit becomes visible only once it is on disk, so readers never see a commit whose sync has failed.
    overlappingSync: false,
    safeRestore: true,
    noSync: skipsSyncs,
    noMetaSync: false,
    mapAsync: false,
    // Keep the map read-only, so that neither a stray pointer nor a full disk can corrupt the file through it.
    useWritemap: false,
    // Zero the unused bytes of pages, so that heap contents do not leak into the file.
    noMemInit: false,
    noReadAhead: false,
    remapChunks: false,
    cache: false,
    compression: false,
    encoding: "binary",
    keyEncoding: "binary",
  });
  try {
    return { root, tables: openBuckets(root, file, rows, create) };
  } catch (error) {
    // Nothing was written, so an error from closing matters less than this one.
    void root.close();
    throw error;
  }
}

function openBuckets(root: LmdbRoot, file: string, rows: RowReader, create: boolean): LmdbFile["tables"] {
  const keyEncoder = { writeKey, readKey: rows.key };
  const tables = {} as Record<BucketName, LmdbTable>;
  for (const bucket of BUCKETS) {
    const encoder = {
      encode: (value: Uint8Array) => value,
      decode: (stored: Uint8Array) => rows.value(bucket, stored),
    };
    const settings = { name: bucket, keyEncoder, encoder, create };
    const table = root.openDB(settings);
    if (table === undefined) throw unusable(file, `it has no bucket "${bucket}", so it is not a backend of ours`);
    tables[bucket] = table;
  }
  return tables;
}

function writeKey(key: Uint8Array, target: Uint8Array, at: number): number {
  target.set(key, at);
  return at + key.length;
}

/** Reads the start of the file, which has both headers. The result is shorter if the file is. */
function readStart(file: string): Uint8Array {
  const bytes = new Uint8Array(HEADER_AREA_BYTES);
  const fd = attempt(file, () => openSync(file, "r"));
  try {
    let at = 0;
    while (at < bytes.length) {
      const count = readSync(fd, bytes, at, bytes.length - at, at);
      if (count === 0) break;
      at += count;
    }
    return bytes.subarray(0, at);
  } finally {
    closeSync(fd);
  }
}
