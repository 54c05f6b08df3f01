/** Opens a member's folder: takes its lock, checks its owner, and gives access to its log, states and peer info. */

import { hasCode, messageOf } from "@quorate/base";
import { decodeWalMetadata, encodeWalMetadata, newWalMetadata } from "@quorate/proto";
import { type DurableStorage, dataDir, StorageError, withRemedy } from "@quorate/storage";
import { ReplicaError } from "../errors.ts";
import { isEmpty } from "../loop/start-raft.ts";
import { restoreMarkOf } from "../peers/peer-store.ts";
import type { Identity, ReplicaStorage } from "../ports.ts";
import { PEER_INFO_NAME, readPeerInfo, STOP_RECORD_NAME, stopRecordFile, writeChecked } from "./checked-files.ts";
import type { FileSystem } from "./file-system.ts";
import { checkLogEnd, hasLog } from "./folder-losses.ts";
import { openWriters } from "./folder-writers.ts";
import { checkLog, REPLACE_REPLICA } from "./intact-storage.ts";
import { stateFiles } from "./state-files.ts";

/**
 * Closing the result releases the folder.
 * @throws StorageError, and ReplicaError `Foreign`.
 */
export async function openFolder(
  files: FileSystem,
  folder: string,
  owner: Identity,
): Promise<DurableStorage & ReplicaStorage> {
  const { id: nodeId, clusterId, logger, snapshotBefore } = owner;
  const dir = dataDir(folder);
  const lock = await files.lock(folder);
  let opened: DurableStorage | undefined;
  try {
    await hasLog(files, dir);
    // Opening the log needs space, which the files of unfinished snapshots may hold.
    const names = await files.list(dir.snap);
    for (const name of names)
      if (name.startsWith("tmp") && name !== STOP_RECORD_NAME) await files.remove(`${dir.snap}/${name}`);
    const metadata = encodeWalMetadata(newWalMetadata({ nodeId, clusterId }));
    const storage = await files.openLog({ dir, metadata, logger, snapshotBefore });
    opened = storage;
    checkOwner(folder, owner, storage.restored.metadata);
    checkLog(storage.restored, folder);
    // Extend the object instead of copying it, because `dropRestoredEntries` clears the entries of the original.
    const restored = Object.assign(storage.restored, { peerInfo: await readPeerInfo(files, dir.snap) });
    // An interrupted restore leaves a snapshot beside an empty log, and is simply repeated.
    if (!isEmpty(restored) || restoreMarkOf(restored) === undefined) await checkLogEnd(files, dir, restored, owner);
    const writers = await openWriters(files, dir.snap, storage);
    return {
      ...storage,
      ...writers,
      restored,
      savePeerInfo: (bytes) =>
        writers.space.forLog(bytes.length, () => writeChecked(files, dir.snap, PEER_INFO_NAME, bytes)),
      stopRecord: stopRecordFile(files, dir.snap, writers.space, names.includes(STOP_RECORD_NAME)),
      close: async () => {
        try {
          await writers.space.settled();
          await storage.close();
        } finally {
          await lock.release();
        }
      },
    };
  } catch (error) {
    await opened?.close().catch(() => undefined);
    await lock.release();
    throw replicaError(error);
  }
}

/** Like `openFolder`, but it changes no data, and works on a read-only mount. The result refuses writes. */
export async function readFolder(files: FileSystem, folder: string, owner: Identity): Promise<ReplicaStorage> {
  const { logger, snapshotBefore } = owner;
  const dir = dataDir(folder);
  if (!(await hasLog(files, dir))) throw new ReplicaError("BadOption", `${folder} is not the folder of a replica`);
  const lock = await files.lockForReading(folder);
  try {
    const restored = await files.readLog({ dir, logger, snapshotBefore });
    checkOwner(folder, owner, restored.metadata);
    checkLog(restored, folder);
    // This file holds no commands, so it must not prevent a recovery, even if a dying disk cannot read it.
    const peerInfo = await readPeerInfo(files, dir.snap).catch((error: unknown) => {
      logger.warn(
        `continuing without ${dir.snap}/${PEER_INFO_NAME}, so a missing codec is not noticed: ${messageOf(error)}`,
      );
      return undefined;
    });
    const refuse = (): Promise<never> =>
      Promise.reject(new ReplicaError("Refused", `${folder} is open only for reading`));
    const states = { ...stateFiles(files, dir.snap), create: refuse };
    return {
      restored: { ...restored, peerInfo },
      states,
      save: refuse,
      saveSnapshot: refuse,
      release: refuse,
      close: lock.release,
    };
  } catch (error) {
    await lock.release();
    throw replicaError(error);
  }
}

/** Gives a storage's error the advice for a replica, and reports a lost snapshot like any other damage. */
function replicaError(error: unknown): unknown {
  const isLost = error instanceof StorageError && hasCode(error, "SnapshotNotFound");
  return withRemedy(
    isLost ? new StorageError("Corrupt", error.message, { path: error.detail.path }) : error,
    REPLACE_REPLICA,
  );
}

function checkOwner(folder: string, { id, clusterId }: Identity, metadata: Uint8Array): void {
  const found = decodeWalMetadata(metadata);
  if (found.nodeId === id && found.clusterId === clusterId) return;
  const wanted = found.clusterId === clusterId ? "" : ` of cluster ${clusterId.toString(16)}`;
  const whose = `member ${found.nodeId} of cluster ${found.clusterId.toString(16)}`;
  const advice = wanted && "; give the cluster name with which it was made, or use an empty folder";
  throw new ReplicaError("Foreign", `${folder} is the data of ${whose}, not of member ${id}${wanted}${advice}`);
}
