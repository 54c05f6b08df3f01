/**
 * Writes the first snapshot of a new cluster into an empty storage. The index, the state and the command ids come from
 * a backup or a surviving replica. The members and the restore id (peers/admission/lineage.ts) are new.
 *
 * A failed restore must not leave a storage that looks empty, because a replica would start a cluster without data on
 * it. So the first write marks the restore as in progress, even if the backup cannot be read at all. A replica refuses
 * to start on that storage until the last write has made the snapshot valid.
 */
import { newConfState, newHardState, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { bad, checkNames, checkPlace, membersOf } from "../check-options.ts";
import { clusterIdOf, identityOf } from "../identity.ts";
import { isEmpty } from "../loop/start-raft.ts";
import { encodeMembers, newMembers } from "../members.ts";
import type { NewReplica, RestoreOptions } from "../offline.ts";
import { FOUNDING_TERM } from "../peers/admission/first-members.ts";
import { markRestore, restoreMarkOf } from "../peers/peer-store.ts";
import type { Host, ReplicaStorage, StateStore } from "../ports.ts";
import type { SnapshotPoint } from "../replica.ts";
import { decodeReplicaSnapshot, encodeReplicaSnapshot, type ReplicaSnapshot } from "../snapshots/replica-snapshot.ts";
import { saveIfLarge } from "../snapshots/state-stream.ts";
import { type BackupHeader, BackupReader } from "./backup-format.ts";

export const NEW_REPLICA_OPTIONS = ["id", "members", "cluster", "storage", "logger"] as const;

/** Reads the data to restore from a backup or a surviving replica. A large state is written directly to `states`. */
type Source = (states: StateStore | undefined) => Promise<BackupHeader & { readonly snapshot: ReplicaSnapshot }>;

export async function restore(options: RestoreOptions, host: Pick<Host, "newRandomId">): Promise<SnapshotPoint> {
  checkNames("restoreReplica", options, NEW_REPLICA_OPTIONS, ["backup"]);
  const reader = new BackupReader(options.backup);
  try {
    // Start reading before the options are checked, because an error on an unread stream would crash the process.
    const reading = reader.read();
    checkNewReplica(options, (await reading.catch(() => undefined))?.header.cluster);
    return await createReplica(options, host, async (states) => {
      const { header, data, state } = await reading;
      const snapshot = { ...decodeReplicaSnapshot(data), state: await saveIfLarge(state, states, header.index) };
      return { ...header, snapshot };
    });
  } finally {
    await reader.close();
  }
}

/**
 * @param oldCluster is undefined if the backup cannot be read.
 */
export function checkNewReplica(options: NewReplica, oldCluster: string | undefined): void {
  checkPlace(options);
  if (typeof options.cluster !== "string") throw bad("cluster must be a new name, and has no default here");
  if (oldCluster !== undefined && clusterIdOf(options.cluster) === clusterIdOf(oldCluster))
    throw bad(`cluster must be a new name, so that the replicas of ${JSON.stringify(oldCluster)} are refused`);
}

export function createReplica(
  options: NewReplica,
  host: Pick<Host, "newRandomId">,
  readSource: Source,
): Promise<SnapshotPoint> {
  const urls = new Map(membersOf(options.members));
  const voters = [...urls.keys()];
  return withStorage(options.storage(identityOf(options)), async (storage) => {
    if (!isEmpty(storage.restored)) throw bad(`the new storage of replica ${options.id} is not empty`);
    const earlier = restoreMarkOf(storage.restored) ?? "";
    const storageId = host.newRandomId().toHex();
    await markRestore(storage, storageId, earlier);
    const source = await readSource(storage.states);
    const { index } = source;
    const term = Math.max(source.term, FOUNDING_TERM) + 1;
    const position = `${term}/${index}`;
    // An interrupted restore may have left a snapshot file, which could become valid when this restore finishes. So
    // continue only if the new snapshot has the same term and index, and therefore overwrites that file.
    if (earlier !== "" && earlier !== position)
      throw bad(`the new storage of replica ${options.id} has an unfinished restore of other data; delete it first`);
    const data = encodeReplicaSnapshot({
      ...source.snapshot,
      members: encodeMembers({ ...newMembers(), urls }),
      restoreId: `${source.id}/${voters.join()}`,
    });
    await markRestore(storage, storageId, position);
    const metadata = newSnapshotMetadata({ index, term, confState: newConfState({ voters }) });
    await storage.saveSnapshot(newSnapshot({ metadata, data }));
    await storage.save(newHardState({ term, commit: index }), [], true);
    return { index };
  });
}

/** Runs `work` and closes the storage. If both fail, it throws the error from `work`. */
export async function withStorage<T>(
  opening: Promise<ReplicaStorage>,
  work: (storage: ReplicaStorage) => Promise<T>,
): Promise<T> {
  const storage = await opening;
  const result = await work(storage).catch(async (error: unknown) => {
    await storage.close().catch(() => undefined);
    throw error;
  });
  await storage.close();
  return result;
}
