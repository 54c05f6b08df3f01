/**
 * Converts a stopped member's data directory into a data directory for etcd. The WAL already has etcd's format, so it
 * is copied, starting at the newest snapshot. The backend is converted to a bbolt file. After a crash, the backend may
 * lack the latest entries. They are in the WAL, and etcd applies them when it starts.
 *
 *     DIR/export.tmp/member/wal,snap/*.snap   the WAL, and the snapshot that it starts with
 *     DIR/export.tmp/member/snap/db           the backend
 *     DIR/member                              renamed when everything is on disk
 */
import { relative, sep } from "node:path";
import { assert, bytesFromLatin1, hasCode, latin1FromBytes, messageOf, StartError } from "@quorate/base";
import { pathExists } from "@quorate/files";
import { quote } from "@quorate/flags";
import type { ClusterMember } from "@quorate/machine";
import { decodeRevision } from "@quorate/mvcc";
import { decodeWalMetadata } from "@quorate/proto";
import {
  copyHistoryRecord,
  findEtcdBackend,
  lockMemberDir,
  readEtcdBackend,
  UNFINISHED_EXPORT,
  writeEtcdBackend,
} from "@quorate/server";
import {
  BboltImage,
  checkRoomFor,
  createNodeDisk,
  type DataDir,
  type DataDirLock,
  dataDir,
  hasWal,
  type LogSource,
  openFileSource,
  openLogSource,
  type Pair,
  readStoredLog,
} from "@quorate/storage";
import type { Progress } from "@quorate/telemetry";
import { openMemberImage } from "../offline/node-member-image.ts";
import { createMemberDir, isUnusedDir } from "../offline/node-staged-member.ts";
import type { ExportRequest } from "./command.ts";
import { historyOf } from "./history.ts";
import { clusterAfter, replicaObstacle } from "./membership.ts";

export type Exported = {
  readonly member: ClusterMember;
  readonly memberCount: number;
  readonly clusterId: bigint;
  /** The cluster version, if it has been decided. */
  readonly version: string | undefined;
  /** The backend's revision and live keys. Keys cannot be counted after an interrupted compaction. */
  readonly revision: number;
  readonly keys: number | undefined;
  /** Entries of the log that are not in the backend yet. */
  readonly behind: number;
};

/**
 * Creates the etcd data directory.
 * @throws StartError or StorageError. No partial output is left behind.
 */
export async function exportMember(request: ExportRequest, progress: Progress): Promise<Exported> {
  const { to, walDir } = request;
  const own = dataDir(request.dataDir);
  const source = walDir === undefined ? own : { ...own, wal: walDir };
  checkDirs(source, to);
  const locks: DataDirLock[] = [];
  try {
    for (const dir of walDir === undefined ? [own.root] : [own.root, walDir]) locks.push(await lock(dir));
    const log = openLogSource(source);
    return await createMemberDir({ root: to, unfinished: UNFINISHED_EXPORT, walDir: undefined }, async (dir) => {
      await log.copyTo(dir);
      await copyBackend(source, dir, { log, progress });
      await copyHistoryRecord(source, dir);
      return describe(dir, log, progress);
    });
  } finally {
    for (const { release } of locks) await release();
  }
}

function checkDirs(source: DataDir, to: string): void {
  if (!pathExists(source.root)) throw badData(`data-dir ${quote(source.root)} does not exist`);
  if (!hasWal(createNodeDisk(), source)) {
    const advice = "if it is elsewhere, set --wal-dir";
    throw badData(`data-dir ${quote(source.root)} has no member: there is no WAL in ${source.wal}; ${advice}`);
  }
  if (!isUnusedDir(to, UNFINISHED_EXPORT)) throw badData(`--to ${quote(to)} is not an empty directory`);
  for (const dir of [source.root, source.wal]) {
    const path = relative(dir, to);
    if (path !== ".." && !path.startsWith(`..${sep}`))
      throw badData(`--to ${quote(to)} is inside ${dir}, which must not be modified`);
  }
}

async function lock(dir: string): Promise<DataDirLock> {
  try {
    return await lockMemberDir(dir, "command");
  } catch (error) {
    if (!hasCode(error, "Locked")) throw error;
    throw badData(
      `${messageOf(error)}: stop the member first; to back up a running member, use \`quorate snapshot save\``,
    );
  }
}

type Work = { readonly log: LogSource; readonly progress: Progress };

async function copyBackend(source: DataDir, to: DataDir, { log, progress }: Work): Promise<void> {
  const etcd = findEtcdBackend(source);
  const image = await openMemberImage(source, log.snapshot?.index ?? 0);
  try {
    if (etcd !== undefined && etcd.applied.index > (image?.index ?? -1))
      throw badData(`${source.root} was last used by etcd, which can start from it as it is`);
    if (image === undefined)
      throw badData(`${source.root} has a log, but no backend: start the member once, and stop it`);
    checkReachesLog(source, image.index, log);
    checkRoomFor(image.byteLength, to.snap);
    const onWritten = (bytes: number): void => progress.report("exporting", bytes, image.byteLength);
    await writeEtcdBackend(image, to, onWritten);
  } finally {
    await image?.close();
  }
}

function checkReachesLog({ root }: DataDir, index: number, { snapshot, lastIndex }: LogSource): void {
  if (index > lastIndex)
    throw badData(`${root} is damaged: the backend holds entry ${index}, the log ends at ${lastIndex}`);
  if (index < (snapshot?.index ?? 0))
    throw badData(`${root} is damaged: its log starts after entry ${snapshot?.index}, the backend ends at ${index}`);
}

/** Reads the exported directory back for the summary. This also verifies it before it gets its final name. */
function describe(dir: DataDir, log: LogSource, progress: Progress): Exported {
  const { nodeId, clusterId } = decodeWalMetadata(log.metadata);
  const backend = readEtcdBackend(dir);
  assert(backend !== undefined, "the backend was just written");
  const { applied, path, rows } = backend;
  const { entries } = readStoredLog(dir);
  const obstacle = replicaObstacle(rows, entries);
  if (obstacle !== undefined) throw badData(obstacle);
  const { members, version } = clusterAfter(
    rows,
    entries.filter(({ index }) => index > applied.index),
  );
  // Search the backend's members too, because a removal that is only in the WAL may never be committed.
  const member = [...members, ...backend.members].find(({ id }) => id === nodeId);
  if (member === undefined) {
    throw badData(
      `member ${nodeId.toString(16)} is not in its cluster, or was removed from it: etcd cannot start as this member`,
    );
  }
  if (log.lacksSnapshotFile && /^3\.[0-6]\./.test(version ?? "")) {
    const advice = "put it back, or run the member with --snapshot-count=1 until it has written a new one";
    throw badData(`etcd ${version} needs a file member/snap/*.snap, and there is no good one: ${advice}`);
  }
  return {
    member,
    memberCount: members.length,
    clusterId,
    version,
    ...readHistory(path, progress),
    behind: log.lastIndex - applied.index,
  };
}

function readHistory(path: string, progress: Progress): Pick<Exported, "revision" | "keys"> {
  const source = openFileSource(path);
  try {
    const image = new BboltImage(source);
    const pairsOf = (bucket: string) => image.bucket(bytesFromLatin1(bucket))?.pairs() ?? [];
    const compactions = new Map<string, number>();
    for (const { key, value } of pairsOf("meta")) {
      const name = latin1FromBytes(key);
      if (name.endsWith("CompactRev")) compactions.set(name, decodeRevision(value).main);
    }
    const scheduled = compactions.get("scheduledCompactRev") ?? 0;
    const finished = compactions.get("finishedCompactRev") ?? 0;
    const rows = reported(pairsOf("key"), (bytes) => progress.report("checking", bytes, source.size));
    const { revision, keys } = historyOf(rows, Math.max(scheduled, finished));
    return { revision, keys: scheduled > finished ? undefined : keys };
  } finally {
    source.close();
  }
}

/** Yields the same pairs, and reports the bytes read so far. */
function* reported(pairs: Iterable<Pair>, onRead: (bytes: number) => void): Generator<Pair, void, void> {
  let bytes = 0;
  for (const pair of pairs) {
    yield pair;
    bytes += pair.key.length + pair.value.length;
    onRead(bytes);
  }
}

function badData(problem: string): StartError {
  return new StartError("BadData", problem);
}
