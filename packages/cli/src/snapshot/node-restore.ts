/**
 * Creates the data directory of a new cluster's member from a snapshot, as if the member had installed that snapshot
 * before anything else. All members restore the same file under their own names, and start with the same log.
 *
 *     DIR/restore.tmp/member/backend   the rows, with the new cluster's members
 *     DIR/restore.tmp/member/wal,snap  a log that starts with a snapshot of them
 *     DIR/member                       renamed when everything is on disk
 */
import { existsSync, mkdirSync, rmSync, statSync } from "node:fs";
import { assert, EMPTY_BYTES, type HostBackend, idToHex, messageOf, StartError, silentLogger } from "@quorate/base";
import { quote } from "@quorate/flags";
import { Alarms, Cluster, encodeMember, openMachine } from "@quorate/machine";
import { v2Document } from "@quorate/member";
import { decodeRevision, encodeRevision, META_SCHEDULED_COMPACT } from "@quorate/mvcc";
import {
  AlarmAction,
  alarmTypeName,
  ConfChangeType,
  type Entry,
  EntryType,
  encodeWalMetadata,
  newConfChange,
  newConfState,
  newHardState,
  newSnapshot,
  newSnapshotMetadata,
  newWalMetadata,
  type SnapshotMetadata,
} from "@quorate/proto";
import {
  type ClusterPlan,
  claimVersion,
  planFirstStart,
  positionOf,
  UNFINISHED_RESTORE,
  writeEtcdBackend,
} from "@quorate/server";
import {
  createNodeDisk,
  type DataDir,
  encodeBatch,
  exportClosedBackend,
  type LmdbBackend,
  MemberStorage,
  makeBackendOf,
  mapBytes,
  openLmdbBackend,
  sha1,
} from "@quorate/storage";
import { createMemberDir, isUnusedDir } from "../node-staged-member.ts";
import type { RestoreRequest } from "./command.ts";
import { findMemberSource, isRunning, type MemberSource, readEntriesAfter } from "./node-member-source.ts";
import { BadFileError, checkSavedFile, missingHash, type Reporter } from "./node-saved-file.ts";

/** The term of the initial log, as when etcd bootstraps a cluster. */
const TERM = 1;
/** Replayed changes are committed when they take this much memory. */
const REPLAY_COMMIT_BYTES = 64 * 1024 * 1024;

export type Restored = { readonly plan: ClusterPlan; readonly revision: number; readonly sizeBytes: number };

/** Changes that are applied on top of a snapshot. */
export type Replay = {
  /** About how much they add to the backend. */
  readonly bytes: number;
  /** Awaits `pace` after each change, which bounds the memory. Resolves to the revision after them. */
  run(backend: HostBackend, pace: () => Promise<void> | undefined): Promise<number>;
};

/** @throws StartError, BadFileError or StorageError, and then leaves nothing behind. */
export async function restoreSnapshot(request: RestoreRequest, progress: Reporter, replay?: Replay): Promise<Restored> {
  const { dataDir, walDir } = request;
  const plan = await planFirstStart(request.cluster, sha1, (host, { message }) =>
    progress.say(`cannot resolve the host ${host} of a peer URL yet: ${message}`),
  );
  checkDirs(request);
  const work = { request, progress };
  const member = await chooseSource(work);
  return createMemberDir({ root: dataDir, unfinished: UNFINISHED_RESTORE, walDir }, async (dir) => {
    if (member === undefined) return fill(dir, plan, { image: request.file, replay }, work);
    const source = await readMember(member, dir, work);
    const restored = await fill(dir, plan, source, work);
    rmSync(source.image);
    return restored;
  });
}

export function describeMember({ id, members, clusterId }: ClusterPlan): string {
  return `member ${idToHex(id)} of ${members.length} in cluster ${idToHex(clusterId)}`;
}

/** Returns the stopped member that the file is a copy of. Otherwise verifies the file and returns undefined. */
async function chooseSource({ request: { file, skipHashCheck }, progress }: Work): Promise<MemberSource | undefined> {
  const member = findMemberSource(file);
  if (member !== undefined) {
    if (!skipHashCheck) throw missingHash(file);
    if (!(await isRunning(member))) return member;
    const advice =
      `the member of ${member.dir.root} is running: ` +
      "stop it, or use `quorate snapshot save`, to get all of its data";
    if (!existsSync(file)) throw new BadFileError(`${file} does not exist, and ${advice}`);
    progress.say(`Warning: ${advice}`);
  }
  checkSavedFile(file, skipHashCheck, progress);
  return undefined;
}

/** `image` is a bbolt file. */
type Source = { readonly image: string; readonly replay: Replay | undefined };

/** Converts a member's backend to a bbolt file in `staging`, and reads the entries that only its WAL has. */
async function readMember(member: MemberSource, staging: DataDir, { request, progress }: Work): Promise<Source> {
  const { file } = request;
  progress.say(
    `${file} is only a copy: restoring from ${member.backend} and its WAL; ` +
      "restore every member from this same directory",
  );
  mkdirSync(staging.snap, { recursive: true, mode: 0o700 });
  try {
    const backend = await exportClosedBackend(member.backend);
    const onWritten = (bytes: number): void => progress.report("reading", bytes, backend.byteLength);
    let image: string;
    try {
      image = await writeEtcdBackend(backend, staging, onWritten);
    } finally {
      await backend.close();
    }
    const entries = readEntriesAfter(member, backend.applied.index);
    if (typeof entries !== "string") return { image, replay: entries.length > 0 ? replayOf(entries) : undefined };
    progress.say(`Warning: the newest writes may be missing, because the WAL cannot be used: ${entries}`);
    return { image, replay: undefined };
  } catch (error) {
    const advice = existsSync(file) ? `; to restore from ${file} alone, copy it to another directory` : "";
    throw new BadFileError(`${messageOf(error)}${advice}`, { cause: error });
  }
}

/** Never overwrites existing data. The rule and the messages are etcd's. */
export function checkDirs({ dataDir: root, walDir }: RestoreRequest): void {
  if (!isUnusedDir(root, UNFINISHED_RESTORE)) {
    throw new StartError("BadData", `data-dir ${quote(root)} not empty or could not be read`);
  }
  if (walDir !== undefined && existsSync(walDir)) throw new StartError("BadData", `wal-dir ${quote(walDir)} exists`);
}

type Work = { readonly request: RestoreRequest; readonly progress: Reporter };

/** Writes everything under `member`. The WAL is last: it may be elsewhere, and it implies that the rest exists. */
async function fill(
  dir: DataDir,
  plan: ClusterPlan,
  { image, replay }: Source,
  { request, progress }: Work,
): Promise<Restored> {
  const voters = plan.members.map(({ id }) => id);
  const metadata = newSnapshotMetadata({ index: voters.length, term: TERM, confState: newConfState({ voters }) });
  const quotaBytes = statSync(image).size + (replay?.bytes ?? 0);
  const { file, lastKey } = await makeBackendOf(image, {
    dir,
    position: positionOf(metadata),
    quotaBytes,
    without: ["members", "members_removed"],
    onProgress: ({ readBytes, totalBytes }) => progress.report("importing", readBytes, totalBytes),
  });
  const backend = await openLmdbBackend({ file, mapSizeBytes: mapBytes(quotaBytes), onFailure: () => {} });
  try {
    const imported = lastKey === undefined ? 0 : decodeRevision(lastKey).main;
    const pace = () => (backend.bufferedBytes >= REPLAY_COMMIT_BYTES ? commit(backend) : undefined);
    const revision = ((await replay?.run(backend, pace)) ?? imported) + request.bumpRevision;
    const data = addMembers(backend, plan, request.file);
    disarmAlarms(backend, progress);
    if (request.bumpRevision > 0) compactTo(backend, revision);
    await commit(backend);
    writeLog(dir, plan, { data, metadata });
    return { plan, revision, sizeBytes: backend.stats.sizeBytes };
  } finally {
    await backend.close();
  }
}

/** Commits without changing the imported position. */
async function commit(backend: LmdbBackend): Promise<void> {
  const isStarted = backend.startCommit(backend.committed);
  assert(isStarted, "no other commit is running");
  await backend.flushed();
}

/** Applies entries of the old cluster, except its membership changes. */
function replayOf(entries: readonly Entry[]): Replay {
  return {
    bytes: entries.reduce((sum, { data }) => sum + (data?.length ?? 0), 0),
    async run(backend, pace) {
      const machine = openMachine(backend);
      const options = { isWanted: () => false, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };
      for (const { type, data } of entries) {
        if (type === EntryType.EntryNormal) machine.apply({ index: machine.appliedIndex + 1, data }, options);
        await pace();
      }
      return machine.parts.store.currentRev;
    },
  };
}

/** Alarms refer to old members, even if a new one gets the same ID. A new member over its quota raises its own. */
function disarmAlarms(backend: HostBackend, progress: Reporter): void {
  const alarms = new Alarms(backend);
  for (const { memberID, alarm } of alarms.list()) {
    alarms.apply({ action: AlarmAction.DEACTIVATE, memberID, alarm });
    progress.say(`Warning: dropping the alarm ${alarmTypeName(alarm)} of the old member ${idToHex(memberID)}`);
  }
}

/** Adds the new members, and returns the membership in the format of a raft snapshot. */
function addMembers(backend: HostBackend, plan: ClusterPlan, file: string): Uint8Array {
  const cluster = new Cluster(backend, 0);
  // The cluster keeps its version, so reject now a version with which no member could start.
  claimVersion(undefined, { version: cluster.version ?? "", by: `the cluster of ${file}` });
  for (const member of plan.members) {
    const context = encodeMember(member);
    const { kind } = cluster.applyConfChange(
      newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: member.id, context }),
    );
    assert(kind === "applied", "the members of a new cluster differ");
  }
  return v2Document(cluster);
}

/**
 * Raises the revision and marks everything up to it as compacted, so that clients never see a lost revision reused.
 * These are etcd's rows: the empty one is a put of the empty key, which no request can name.
 */
function compactTo(backend: HostBackend, main: number): void {
  const revision = encodeRevision({ main, sub: 0 });
  backend.put("key", revision, EMPTY_BYTES);
  backend.put("meta", META_SCHEDULED_COMPACT, revision);
}

function writeLog(
  dir: DataDir,
  { id: nodeId, clusterId, members }: ClusterPlan,
  snapshot: { readonly data: Uint8Array; readonly metadata: SnapshotMetadata },
): void {
  const metadata = encodeWalMetadata(newWalMetadata({ nodeId, clusterId }));
  const storage = new MemberStorage(createNodeDisk(), { dir, metadata, logger: silentLogger });
  try {
    storage.saveSnapshot(newSnapshot(snapshot));
    const { index: commit, term } = snapshot.metadata;
    // As in etcd, the vote ensures that no leader is elected in the bootstrap term.
    storage.append(encodeBatch(newHardState({ term, vote: members[0]?.id ?? 0n, commit }), [], true));
  } finally {
    storage.close();
  }
}
