/**
 * Reads, imports and writes etcd's backend, the bbolt file `member/snap/db`. The WAL needs no conversion. A starting
 * member imports the file in two cases: Quorate has no backend yet, or etcd has modified the file since Quorate last
 * ran.
 */

import { readFileSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import {
  type AppliedPosition,
  bytesFromLatin1,
  crc32c,
  MemoryBackend,
  messageOf,
  REPLACE_MEMBER,
  StartError,
} from "@quorate/base";
import { votersInLog } from "@quorate/control";
import { pathExists, replaceFile } from "@quorate/files";
import { Cluster, type ClusterMember, formatConfState, memberRow } from "@quorate/machine";
import { type ConfState, newConfState, newSnapshotMetadata, type SnapshotMetadata } from "@quorate/proto";
import {
  appliedOf,
  BboltImage,
  createNodeDisk,
  type DataDir,
  findBackend,
  hasWal,
  type ImageExport,
  type ImagePosition,
  type ImageSource,
  makeBackendOf,
  openFileSource,
  openImageSink,
  type Restored,
  readStoredLog,
} from "@quorate/storage";
import { Progress, type StructuredLogger } from "@quorate/telemetry";
import { checkStamp, encodeStamp } from "./copy-stamp.ts";

const ETCD_BACKEND_NAME = "db";
/** A file next to an imported backend. It holds the bbolt transaction ID that etcd's file had when it was imported. */
const IMPORTED_TXID_NAME = "imported-txid";
const WHAT_TO_DO = `put back the file that belongs here, or ${REPLACE_MEMBER}`;
/** The small buckets that describe the cluster and the applied position. */
const METADATA_BUCKETS = ["auth", "cluster", "members", "members_removed", "meta"] as const;

export type EtcdBackend = {
  readonly path: string;
  readonly txid: number;
  readonly applied: AppliedPosition;
  readonly members: readonly ClusterMember[];
  /** The cluster version. */
  readonly version: string | undefined;
  /** The rows of `METADATA_BUCKETS`. */
  readonly rows: MemoryBackend;
};

/**
 * Returns etcd's backend if the start must import it, because Quorate has no backend or etcd's file supersedes it.
 * Quorate's backend must not be open.
 * @param onIgnored receives the error if etcd's file is damaged and Quorate's backend is used instead.
 * @throws StartError `BadData` if etcd's file is damaged and there is no other backend.
 */
export function findEtcdBackend(dir: DataDir, onIgnored: (error: unknown) => void = () => {}): EtcdBackend | undefined {
  const ours = findBackend(dir);
  if (ours === undefined) return readChecked(dir);
  const path = etcdBackendPath(dir);
  try {
    if (!pathExists(path) || !isModifiedByEtcd(path, ours)) return undefined;
    const etcd = readEtcdBackend(dir);
    if (etcd === undefined) return undefined;
    if (!hasWal(createNodeDisk(), dir)) return etcd;
    const log = readStoredLog(dir);
    checkMatchesWal(etcd, log);
    // After a crash etcd's file may be behind Quorate's backend. It is usable as long as the WAL has all later entries.
    return etcd.applied.index >= (log.snapshot?.metadata.index ?? 0) ? etcd : undefined;
  } catch (error) {
    onIgnored(error);
    return undefined;
  }
}

/**
 * Whether bbolt has committed a transaction to the file since Quorate wrote or imported the file.
 *
 * Damage cannot make the result wrongly true, because bbolt's checksum covers the transaction ID. A wrongly false
 * result loses no data, because Quorate then replays etcd's entries from the WAL. If the WAL no longer reaches back far
 * enough, Quorate's backend is replaced anyway.
 */
function isModifiedByEtcd(path: string, ours: string): boolean {
  const { isModified, txid } = withImage(path, (image) => image);
  const note = importNoteOf(ours);
  return isModified && !(pathExists(note) && readFileSync(note, "latin1") === `${txid}`);
}

function importNoteOf(backend: string): string {
  return join(dirname(backend), IMPORTED_TXID_NAME);
}

/**
 * Reads etcd's backend and checks it against the WAL. This happens before start-up repairs the WAL, so a mismatch is
 * refused with the directory unchanged.
 */
function readChecked(dir: DataDir): EtcdBackend | undefined {
  const etcd = readEtcdBackend(dir);
  if (etcd !== undefined && hasWal(createNodeDisk(), dir)) checkMatchesWal(etcd, readStoredLog(dir));
  return etcd;
}

/**
 * Reads the metadata of etcd's backend. Returns undefined if the file is missing or empty, which etcd treats as no
 * rows.
 * @throws StartError `BadData`
 */
export function readEtcdBackend(dir: DataDir): EtcdBackend | undefined {
  const path = etcdBackendPath(dir);
  if (!pathExists(path) || statSync(path).size === 0) return undefined;
  return withImage(path, (image) => {
    const rows = new MemoryBackend();
    for (const name of METADATA_BUCKETS)
      for (const { key, value } of image.bucket(bytesFromLatin1(name))?.pairs() ?? []) rows.put(name, key, value);
    const applied = appliedOf(rows);
    if (applied === undefined) throw new Error("its applied position is no number");
    const cluster = new Cluster(rows, 0);
    return { path, txid: image.txid, applied, members: cluster.list(), version: cluster.version, rows };
  });
}

/** @throws StartError `BadData` for whatever `read` throws */
function withImage<T>(path: string, read: (image: BboltImage, source: ImageSource) => T): T {
  const source = openFileSource(path);
  try {
    return read(new BboltImage(source), source);
  } catch (error) {
    throw new StartError("BadData", `${path} cannot be imported: ${messageOf(error)}; ${WHAT_TO_DO}`, error);
  } finally {
    source.close();
  }
}

/** The part of a WAL that a backend is checked against. */
type Log = Pick<Restored, "snapshot" | "entries">;

export type EtcdImport = {
  readonly dir: DataDir;
  readonly quotaBytes: number;
  readonly logger: StructuredLogger;
};

/**
 * Imports etcd's backend, and returns the path of the new Quorate backend. An interrupted import leaves etcd's file in
 * place, and the next start begins again. A failed import leaves no new backend.
 * @throws StartError `BadData` if etcd's backend does not match the WAL, or StorageError if it is damaged.
 */
export async function importEtcdBackend(
  etcd: EtcdBackend,
  restored: Log,
  { dir, quotaBytes, logger }: EtcdImport,
): Promise<string> {
  checkMatchesWal(etcd, restored);
  const { path, applied, members } = etcd;
  const { index } = applied;
  withImage(path, (image, source) => {
    if (checkStamp(source, image)?.isIntact === false) throw new Error("its checksum does not match");
  });
  // etcd 3.5 may fail to store a learner's promotion in its backend, so take promotions from the WAL.
  const voters = votersInLog(restored, index);
  const promoted = members.filter(({ id, isLearner }) => isLearner && voters.has(id));
  const confState = confStateOf(members, promoted);
  const metadata = newSnapshotMetadata({ index, term: applied.term || termAt(restored, index), confState });
  logger.info("importing a backend in etcd's format", { path, index });
  const progress = new Progress({ isTerminal: false, write: (text) => logger.info(text.trimEnd()) });
  const { file, rows, sizeBytes } = await makeBackendOf(path, {
    dir,
    position: positionOf(metadata),
    quotaBytes,
    checksKeyRows: true,
    rows: promoted.map((member) => memberRow({ ...member, isLearner: false })),
    onProgress: ({ readBytes, totalBytes }) => progress.report("importing", readBytes, totalBytes),
  });
  await replaceFile(importNoteOf(file), `${etcd.txid}`, 0o600);
  logger.info("imported a backend in etcd's format", { path, rows, "size-bytes": sizeBytes });
  return file;
}

function checkMatchesWal(etcd: EtcdBackend, log: Log): void {
  const problem = backendWalMismatch(etcd, log);
  if (problem === undefined) return;
  const advice = etcd.applied.index > lastIndexOf(log) ? `${WHAT_TO_DO}; ${restoreAdvice(etcd.path)}` : WHAT_TO_DO;
  throw new StartError("BadData", `${etcd.path} does not belong to the log beside it: ${problem}; ${advice}`);
}

/** The advice for a backend that is ahead of its WAL. `path` is that of `member/snap/db`, which need not exist. */
export function restoreAdvice(path: string): string {
  const command = `quorate snapshot restore ${path} --skip-hash-check --data-dir NEW`;
  return `if the cluster has lost its quorum, restore a new cluster from this backend with \`${command}\``;
}

function lastIndexOf({ entries, snapshot }: Log): number {
  return entries.at(-1)?.index ?? snapshot?.metadata.index ?? 0;
}

/**
 * Returns the reason why the backend does not match the WAL, or undefined if it matches. etcd itself accepts a backend
 * that comes from another member or is ahead of the WAL. It then skips entries, in the false belief that it has applied
 * them.
 */
function backendWalMismatch({ applied, members }: EtcdBackend, restored: Log): string | undefined {
  const mismatch = positionMismatch(applied, restored);
  if (mismatch !== undefined) return mismatch;
  const voters = votersInLog(restored, applied.index);
  const isOther = voters.size > 0 && members.length > 0 && !members.some(({ id }) => voters.has(id));
  return isOther ? "it is of another cluster" : undefined;
}

function positionMismatch({ index, term }: AppliedPosition, log: Log): string | undefined {
  const last = lastIndexOf(log);
  if (index > last) return `it holds entry ${index}, and the log ends at ${last}`;
  const known = termAt(log, index);
  if (term === 0 || known === 0 || term === known) return undefined;
  return `its entry ${index} is of term ${term}, that of the log of term ${known}`;
}

/**
 * Builds the ConfState from the member list, because the ConfState in etcd's backend may be from an earlier cluster.
 */
function confStateOf(members: readonly ClusterMember[], promoted: readonly ClusterMember[]): ConfState {
  const learners = members.filter((member) => member.isLearner && !promoted.includes(member));
  const voters = members.filter((member) => !learners.includes(member));
  return newConfState({ voters: voters.map(({ id }) => id), learners: learners.map(({ id }) => id) });
}

/** Looks up an entry's term in the WAL, or returns 0. Backends from before etcd 3.5 do not store the term. */
function termAt({ snapshot, entries }: Log, index: number): number {
  if (snapshot?.metadata.index === index) return snapshot.metadata.term;
  return entries.find((entry) => entry.index === index)?.term ?? 0;
}

/**
 * Writes a bbolt image to etcd's backend file, atomically and durably, with a trailing checksum. Returns its path.
 * @param onWritten called with the bytes written so far.
 */
export async function writeEtcdBackend(
  { chunks }: Pick<ImageExport, "chunks">,
  dir: DataDir,
  onWritten?: (bytes: number) => void,
): Promise<string> {
  const startedMs = Date.now();
  const sink = await openImageSink(dir.snap, ETCD_BACKEND_NAME);
  let written = 0;
  let checksum = 0;
  try {
    for await (const chunk of chunks) {
      checksum = crc32c(chunk, checksum);
      await sink.write(chunk);
      written += chunk.length;
      onWritten?.(written);
    }
    await sink.write(encodeStamp(checksum, startedMs));
    await sink.commit();
    return etcdBackendPath(dir);
  } catch (error) {
    await sink.abort();
    throw error;
  }
}

export async function removeEtcdBackend(dir: DataDir): Promise<void> {
  if (!pathExists(etcdBackendPath(dir))) return;
  await rm(etcdBackendPath(dir));
  createNodeDisk().syncDir(dir.snap);
}

export function etcdBackendPath({ snap }: DataDir): string {
  return `${snap}/${ETCD_BACKEND_NAME}`;
}

/** Returns the applied index, term and ConfState to store in a backend that is imported from this snapshot. */
export function positionOf({ index, term, confState }: SnapshotMetadata): ImagePosition {
  return { index, term, confState: formatConfState(confState) };
}
