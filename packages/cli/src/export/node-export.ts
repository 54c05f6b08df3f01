/**
 * Makes etcd's data directory out of that of a member that does not run. The log is in etcd's format already, and is copied from the newest
 * snapshot on; the backend becomes a bbolt file. What the backend lacks after a crash is in the log, and etcd applies it at its start.
 *
 *     DIR/export.tmp/member/wal,snap/*.snap   the log, and the snapshot that it begins with
 *     DIR/export.tmp/member/snap/db           the backend
 *     DIR/member                              renamed when all of it is on the disk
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
import { isFreePlace, makeMember } from "../snapshot/node-staged-member.ts";
import type { ExportRequest } from "./command.ts";
import { historyOf } from "./history.ts";

export type Exported = {
  readonly member: ClusterMember;
  readonly memberCount: number;
  readonly clusterId: bigint;
  /** That the members have agreed on, if they have. */
  readonly version: string | undefined;
  /** Of the backend. Keys can be counted where no compaction was cut short. */
  readonly revision: number;
  readonly keys: number | undefined;
  /** Entries of the log that are not in the backend yet. */
  readonly behind: number;
};

/** @throws StartError, StorageError: then nothing is left behind */
export async function exportMember(request: ExportRequest, progress: Progress): Promise<Exported> {
  const { to, walDir } = request;
  const own = dataDir(request.dataDir);
  const source = walDir === undefined ? own : { ...own, wal: walDir };
  checkPlaces(source, to);
  const holds: DataDirLock[] = [];
  try {
    for (const place of walDir === undefined ? [own.root] : [own.root, walDir]) holds.push(await hold(place));
    const log = openLogSource(source);
    return await makeMember({ root: to, unfinished: UNFINISHED_EXPORT, walDir: undefined }, async (dir) => {
      await log.copyTo(dir);
      await copyBackend(source, dir, { log, progress });
      return describe(dir, log, progress);
    });
  } finally {
    for (const { release } of holds) await release();
  }
}

function checkPlaces(source: DataDir, to: string): void {
  if (!existsSync(source.root)) throw bad(`data-dir ${quote(source.root)} does not exist`);
  if (!hasWal(createNodeDisk(), source)) {
    throw bad(
      `data-dir ${quote(source.root)} holds no member: there is no log in ${source.wal}; if the log is elsewhere, say so with --wal-dir`,
    );
  }
  if (!isFreePlace(to, UNFINISHED_EXPORT)) throw bad(`--to ${quote(to)} is not an empty directory`);
  for (const place of [source.root, source.wal]) {
    const way = relative(place, to);
    if (way !== ".." && !way.startsWith(`..${sep}`))
      throw bad(`--to ${quote(to)} lies in ${place}, which stays as it is`);
  }
}

async function hold(place: string): Promise<DataDirLock> {
  try {
    return await lockDataDir(place);
  } catch (error) {
    if (!hasCode(error, "Locked")) throw error;
    throw bad(
      `${messageOf(error)}: stop the member first; a copy of one that runs is made by \`etcdctl snapshot save\``,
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

/** The state that the log goes on from: in the backend, or in a received image that was not put in its place yet. */
async function findImage(source: DataDir, { snapshot, lastIndex }: LogSource): Promise<Image> {
  const file = findBackend(source);
  const etcd = findEtcdBackend(source);
  const image = file === undefined ? undefined : await exportClosedBackend(file);
  const index = image?.applied.index ?? -1;
  try {
    if (etcd !== undefined && etcd.applied.index > index)
      throw bad(`${source.root} was last used by an etcd, which can go on from it as it is`);
    if (index > lastIndex)
      throw bad(`${source.root} is damaged: the backend holds entry ${index}, the log ends at ${lastIndex}`);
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
  throw bad(
    image === undefined
      ? `${source.root} has a log, but no backend: start the member once, and stop it`
      : `${source.root} is damaged: its log begins behind entry ${snapshot?.index}, the backend ends at ${index}`,
  );
}

function receivedImage(path: string): Image {
  const stream = createReadStream(path);
  const source = openFileSource(path);
  const byteLength = source.size;
  source.close();
  return { byteLength, chunks: stream, close: async () => void stream.destroy() };
}

/** Reads what was written: so it is known to be whole before it counts. */
function describe(dir: DataDir, log: LogSource, progress: Progress): Exported {
  const { nodeId, clusterId } = decodeWalMetadata(log.metadata);
  const backend = readEtcdBackend(dir);
  const member = backend?.members.find(({ id }) => id === nodeId);
  if (backend === undefined || member === undefined) {
    throw bad(
      `member ${nodeId.toString(16)} is not in its cluster, or was removed from it: no etcd can go on as this member`,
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

/** The same pairs, while `tell` hears how many bytes they have come to. */
function* reported(pairs: Iterable<Pair>, tell: (bytes: number) => void): Generator<Pair, void, void> {
  let bytes = 0;
  for (const pair of pairs) {
    yield pair;
    bytes += pair.key.length + pair.value.length;
    tell(bytes);
  }
}

function bad(problem: string): StartError {
  return new StartError("BadData", problem);
}
