/**
 * Creates a data directory from a snapshot, for one member of a new cluster. The result looks as if an empty member had
 * just installed that snapshot. Every member restores the same file, so all members start with the same log.
 *
 *     DIR/restore.tmp/member/backend   the rows, with the new cluster's members
 *     DIR/restore.tmp/member/wal,snap  a log that starts with a snapshot of those members
 *     DIR/member                       renamed when everything is on disk
 */
import { rmSync, statSync } from "node:fs";
import {
  assert,
  type BucketName,
  EMPTY_BYTES,
  type HostBackend,
  idToHex,
  StartError,
  silentLogger,
} from "@quorate/base";
import { pathExists } from "@quorate/files";
import { quote } from "@quorate/flags";
import { Alarms, Cluster, encodeMember } from "@quorate/machine";
import { v2Document } from "@quorate/member";
import { raiseRevision } from "@quorate/mvcc";
import {
  AlarmAction,
  alarmTypeName,
  ConfChangeType,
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
  writeHistoryRecord,
} from "@quorate/server";
import { createNodeDisk, type DataDir, encodeBatch, MemberStorage, type Pair, sha1 } from "@quorate/storage";
import { createMemberDir, isUnusedDir } from "../offline/node-staged-member.ts";
import type { RestoreRequest } from "./command.ts";
import { adviceOnAlarm, contentsOf } from "./contents.ts";
import { findMemberSource, readMember } from "./node-member-source.ts";
import { commit, type Replay, type Source, withReplayed } from "./node-replay.ts";
import { checkSavedFile, missingHash, type Reporter } from "./node-saved-file.ts";

/** The term of the initial log, as when etcd bootstraps a cluster. */
const TERM = 1;

/** The revision of a store in which nothing has happened. */
const FIRST_REVISION = 1;

export type Restored = {
  readonly plan: ClusterPlan;
  readonly revision: number;
  /** The revision before it was raised. */
  readonly savedRevision: number;
  readonly sizeBytes: number;
  /** The size of the imported bbolt file and the replayed changes. */
  readonly savedBytes: number;
  readonly isAuthEnabled: boolean;
};

/**
 * Creates the member's data directory.
 * @throws StartError, BadFileError or StorageError. No partial output is left behind.
 */
export async function restoreSnapshot(request: RestoreRequest, progress: Reporter, replay?: Replay): Promise<Restored> {
  const { file, dataDir, walDir, skipHashCheck } = request;
  const plan = await planFirstStart(request.cluster, sha1, (host, { message }) =>
    progress.say(`cannot resolve the host ${host} of a peer URL yet: ${message}`),
  );
  checkDirs(request);
  const work = { request, progress };
  const member = findMemberSource(file);
  if (member === undefined) checkSavedFile(file, skipHashCheck, progress);
  else if (!skipHashCheck) throw missingHash(file);
  else
    progress.say(
      `${file} is only a copy: restoring from ${member.backend} and its WAL; restore every member from this same directory`,
    );
  return createMemberDir({ root: dataDir, unfinished: UNFINISHED_RESTORE, walDir }, async (dir) => {
    if (member === undefined) return fill(dir, plan, { image: file, replay }, work);
    const source = await readMember(member, dir, progress);
    const restored = await fill(dir, plan, source, work);
    rmSync(source.image);
    return restored;
  });
}

export function describeMember({ id, members, clusterId }: ClusterPlan): string {
  return `member ${idToHex(id)} of ${members.length} in cluster ${idToHex(clusterId)}`;
}

/** Throws if the restore would overwrite existing data. The checks and messages are the same as in etcd. */
export function checkDirs({ dataDir: root, walDir }: RestoreRequest): void {
  if (!isUnusedDir(root, UNFINISHED_RESTORE)) {
    throw new StartError("BadData", `data-dir ${quote(root)} not empty or could not be read`);
  }
  if (walDir !== undefined && pathExists(walDir)) throw new StartError("BadData", `wal-dir ${quote(walDir)} exists`);
}

type Work = { readonly request: RestoreRequest; readonly progress: Reporter };

/**
 * Writes the member's files. The WAL comes last, because it may be outside the staging directory, and a WAL tells a
 * starting member that its data is complete.
 */
async function fill(dir: DataDir, plan: ClusterPlan, source: Source, { request, progress }: Work): Promise<Restored> {
  const voters = plan.members.map(({ id }) => id);
  const metadata = newSnapshotMetadata({ index: voters.length, term: TERM, confState: newConfState({ voters }) });
  const origin = { dir, position: positionOf(metadata), without: ["members", "members_removed"] } as const;
  return withReplayed(source, { ...origin, mayBlock: request.mayBlock }, progress, async (backend, replayed) => {
    const { isAuthEnabled, compactRevision } = contentsOf((bucket) => rowsOf(backend, bucket));
    // As in etcdutl, --bump-revision is added to the revision of the last stored row. The compacted revision may be
    // higher, because a compaction can remove the last rows.
    const savedRevision = Math.max(replayed, compactRevision, FIRST_REVISION);
    const bump = request.chooseBump?.(replayed, savedRevision) ?? request.bumpRevision;
    const revision = Math.max(replayed + bump, savedRevision);
    const data = addMembers(backend, plan, request.file);
    disarmAlarms(backend, progress);
    if (bump > 0) raiseRevision(backend, revision);
    await commit(backend);
    const { savedMs } = request;
    await writeHistoryRecord(dir, {
      kind: "new",
      origin: "restore",
      since: new Date().toISOString(),
      revision,
      savedMs,
      source: request.source,
    });
    writeLog(dir, plan, { data, metadata });
    const savedBytes = statSync(source.image).size + (source.replay?.bytes ?? 0);
    return { plan, revision, savedRevision, sizeBytes: backend.stats.sizeBytes, savedBytes, isAuthEnabled };
  });
}

/** Reads a whole bucket into memory, so it is only for small buckets. */
function rowsOf(backend: HostBackend, bucket: BucketName): Pair[] {
  const rows: Pair[] = [];
  backend.range(bucket, EMPTY_BYTES, undefined, (key, value) => rows.push({ key, value }) > 0);
  return rows;
}

/** Drops all alarms, because they describe the old members. A new member over its quota raises NOSPACE again. */
function disarmAlarms(backend: HostBackend, progress: Reporter): void {
  const alarms = new Alarms(backend);
  for (const { memberID, alarm } of alarms.list()) {
    alarms.apply({ action: AlarmAction.DEACTIVATE, memberID, alarm });
    const name = `${alarmTypeName(alarm)} of the old member ${idToHex(memberID)}`;
    progress.say(`Warning: dropping the alarm ${name}${adviceOnAlarm(alarm)}`);
  }
}

/** Adds the new members, and returns the membership in the format of a raft snapshot. */
function addMembers(backend: HostBackend, plan: ClusterPlan, file: string): Uint8Array {
  const cluster = new Cluster(backend, 0);
  // The restored cluster keeps the snapshot's cluster version. Fail now if no member could start with that version.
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
