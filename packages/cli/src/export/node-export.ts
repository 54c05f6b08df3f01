/**
 * Creates an etcd data directory from that of a stopped member. The WAL already has etcd's format and is copied from
 * the newest snapshot on; the backend becomes a bbolt file. Whatever the backend lacks after a crash is in the WAL, and
 * etcd applies it on start.
 *
 *     DIR/export.tmp/member/wal,snap/*.snap   the WAL, and the snapshot that it starts with
 *     DIR/export.tmp/member/snap/db           the backend
 *     DIR/member                              renamed when everything is on disk
 */
import { createReadStream, existsSync } from "node:fs";
import { relative, sep } from "node:path";
import { bytesFromLatin1, hasCode, latin1FromBytes, messageOf, StartError } from "@quorate/base";
import { quote } from "@quorate/flags";
import type { ClusterMember } from "@quorate/machine";
import { decodeRevision } from "@quorate/mvcc";
import { decodeWalMetadata } from "@quorate/proto";
import { findEtcdBackend, readEtcdBackend, UNFINISHED_EXPORT, writeEtcdBackend } from "@quorate/server";
import {
  BboltImage,
  checkRoomFor,
  createNodeDisk,
  type DataDir,
  type DataDirLock,
  dataDir,
  exportClosedBackend,
  findBackend,
  findNativeImage,
  hasWal,
  type ImageExport,
  imageFile,
  type LogSource,
  lockDataDir,
  openFileSource,
  openLogSource,
  type Pair,
} from "@quorate/storage";
import type { Progress } from "@quorate/telemetry";
import { createMemberDir, isUnusedDir } from "../node-staged-member.ts";
import type { ExportRequest } from "./command.ts";
import { historyOf } from "./history.ts";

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

/** @throws StartError or StorageError, and then leaves nothing behind. */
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
      return describe(dir, log, progress);
    });
  } finally {
    for (const { release } of locks) await release();
  }
}

function checkDirs(source: DataDir, to: string): void {
  if (!existsSync(source.root)) throw badData(`data-dir ${quote(source.root)} does not exist`);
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
    return await lockDataDir(dir);
  } catch (error) {
    if (!hasCode(error, "Locked")) throw error;
    throw badData(
      `${messageOf(error)}: stop the member first; to back up a running member, use \`quorate snapshot save\``,
    );
  }
}

type Work = { readonly log: LogSource; readonly progress: Progress };

async function copyBackend(source: DataDir, to: DataDir, { log, progress }: Work): Promise<void> {
  const image = await findImage(source, log);
  try {
    checkRoomFor(image.byteLength, to.snap);
    const onWritten = (bytes: number): void => progress.report("exporting", bytes, image.byteLength);
    await writeEtcdBackend(image, to, onWritten);
  } finally {
    await image.close();
  }
}

type Image = Pick<ImageExport, "byteLength" | "chunks" | "close">;

/** The state that the WAL continues from: the backend, or a received snapshot that is not installed yet. */
async function findImage(source: DataDir, { snapshot, lastIndex }: LogSource): Promise<Image> {
  const file = findBackend(source);
  const etcd = findEtcdBackend(source);
  const image = file === undefined ? undefined : await exportClosedBackend(file);
  const index = image?.applied.index ?? -1;
  try {
    if (etcd !== undefined && etcd.applied.index > index)
      throw badData(`${source.root} was last used by etcd, which can start from it as it is`);
    if (index > lastIndex)
      throw badData(`${source.root} is damaged: the backend holds entry ${index}, the log ends at ${lastIndex}`);
    if (image !== undefined && index >= (snapshot?.index ?? 0)) return image;
  } catch (error) {
    await image?.close();
    throw error;
  }
  await image?.close();
  const native = snapshot === undefined ? undefined : findNativeImage(source, snapshot.index);
  if (native !== undefined) return exportClosedBackend(native);
  const received = snapshot === undefined ? "" : imageFile(source, snapshot);
  if (existsSync(received)) return receivedImage(received);
  throw badData(
    image === undefined
      ? `${source.root} has a log, but no backend: start the member once, and stop it`
      : `${source.root} is damaged: its log starts after entry ${snapshot?.index}, the backend ends at ${index}`,
  );
}

function receivedImage(path: string): Image {
  const stream = createReadStream(path);
  const source = openFileSource(path);
  const byteLength = source.size;
  source.close();
  return { byteLength, chunks: stream, close: async () => void stream.destroy() };
}

/** Reads the result back, which verifies it before it is renamed. */
function describe(dir: DataDir, log: LogSource, progress: Progress): Exported {
  const { nodeId, clusterId } = decodeWalMetadata(log.metadata);
  const backend = readEtcdBackend(dir);
  const member = backend?.members.find(({ id }) => id === nodeId);
  if (backend === undefined || member === undefined) {
    throw badData(
      `member ${nodeId.toString(16)} is not in its cluster, or was removed from it: etcd cannot start as this member`,
    );
  }
  const { members, version, applied, path } = backend;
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
