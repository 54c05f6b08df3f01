/** Opens a member's folder: takes its lock, checks its owner, and gives access to its log, states and peer info. */
import { existsSync } from "node:fs";
import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "@quorate/base";
import { decodeWalMetadata, encodeWalMetadata, newWalMetadata } from "@quorate/proto";
import {
  crc32,
  type DataDir,
  type DurableStorage,
  dataDir,
  lockDataDir,
  lockDataDirForReading,
  openFileSink,
  readStorageOnThread,
  StorageError,
  snapshotsBeyond,
  startStorageThread,
  withRemedy,
} from "@quorate/storage";
import { ReplicaError } from "./errors.ts";
import { checkLog, REPLACE_REPLICA } from "./intact-storage.ts";
import { removeOldStates, stateFiles } from "./node-state-files.ts";
import type { Identity, ReplicaStorage } from "./ports.ts";

/**
 * The name of the file that stores what this replica knows about its peers. The file is in the snapshot directory. It
 * holds a CRC-32 in hex, a space, and then the data.
 */
const PEER_INFO_NAME = "peers";
const CHECKSUM_LENGTH = 9;

/**
 * Closing the result releases the folder.
 * @throws StorageError, and ReplicaError `Foreign`.
 */
export async function openFiles(folder: string, owner: Identity): Promise<DurableStorage & ReplicaStorage> {
  const { id: nodeId, clusterId, logger, snapshotBefore } = owner;
  const dir = dataDir(folder);
  const lock = await lockDataDir(folder);
  let opened: DurableStorage | undefined;
  try {
    await checkLogExists(dir);
    const metadata = encodeWalMetadata(newWalMetadata({ nodeId, clusterId }));
    const storage = await startStorageThread({ dir, metadata, logger, snapshotBefore });
    opened = storage;
    checkOwner(folder, owner, storage.restored.metadata);
    checkLog(storage.restored, folder);
    const names = await readdir(dir.snap);
    const unused = snapshotsBeyond(storage.restored, names).at(-1);
    if (unused !== undefined)
      logger.warn(
        `the log in ${folder} ends before its snapshot at index ${unused.index}, which is ignored; ` +
          "unless a crash interrupted the saving of that snapshot, the log has lost its end",
      );
    for (const name of names) if (name.startsWith("tmp")) await rm(join(dir.snap, name));
    const peerInfo = names.includes(PEER_INFO_NAME) ? await readPeerInfo(join(dir.snap, PEER_INFO_NAME)) : undefined;
    return {
      ...storage,
      // Extend the object instead of copying it, because `dropRestoredEntries` clears the entries of the original.
      restored: Object.assign(storage.restored, { peerInfo }),
      savePeerInfo: (bytes) => writePeerInfo(dir.snap, bytes),
      states: stateFiles(dir.snap),
      release: (index) => storage.release(index).then(() => removeOldStates(dir.snap, index)),
      close: async () => {
        try {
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

/** Like `openFiles`, but it changes no data, and works on a read-only mount. The result refuses writes. */
export async function readFiles(folder: string, owner: Identity): Promise<ReplicaStorage> {
  const { logger, snapshotBefore } = owner;
  const dir = dataDir(folder);
  await checkLogExists(dir);
  if (!existsSync(dir.wal)) throw new ReplicaError("BadOption", `${folder} is not the folder of a replica`);
  const lock = await lockDataDirForReading(folder);
  try {
    const restored = await readStorageOnThread({ dir, logger, snapshotBefore });
    checkOwner(folder, owner, restored.metadata);
    checkLog(restored, folder);
    // This file holds no commands, so its loss must not prevent a recovery.
    const peerInfo = await readPeerInfo(join(dir.snap, PEER_INFO_NAME)).catch(() => undefined);
    const refuse = (): Promise<never> =>
      Promise.reject(new ReplicaError("Refused", `${folder} is open only for reading`));
    const states = { ...stateFiles(dir.snap), create: refuse };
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

/** The log is created before any snapshot. A folder that has only snapshots must therefore not count as new. */
async function checkLogExists({ root, wal, snap }: DataDir): Promise<void> {
  const has = async (path: string, ending: string): Promise<boolean> =>
    existsSync(path) && (await readdir(path)).some((name) => name.endsWith(ending));
  // A folder that cannot be listed is reported when the storage is opened.
  const [hasSnapshot, hasLog] = await Promise.all([has(snap, ".snap"), has(wal, ".wal")]).catch(() => []);
  if (hasSnapshot && !hasLog)
    throw new StorageError("Corrupt", `${root} is damaged: it has snapshots, but no log; ${REPLACE_REPLICA}`, {
      path: root,
    });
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
  throw new ReplicaError("Foreign", `${folder} is the data of ${whose}, not of member ${id}${wanted}`);
}

function checksumOf(peerInfo: Uint8Array): Buffer {
  return Buffer.from(`${crc32(peerInfo, 0).toString(16)} `.padStart(CHECKSUM_LENGTH, "0"));
}

async function readPeerInfo(path: string): Promise<Uint8Array> {
  const bytes = await readFile(path);
  const peerInfo = bytes.subarray(CHECKSUM_LENGTH);
  if (checksumOf(peerInfo).equals(bytes.subarray(0, CHECKSUM_LENGTH))) return peerInfo;
  throw new StorageError("Corrupt", `${path} is damaged; delete it, and the replica asks its peers again`, { path });
}

async function writePeerInfo(dir: string, peerInfo: Uint8Array): Promise<void> {
  const sink = await openFileSink(dir, PEER_INFO_NAME);
  await sink.write(Buffer.concat([checksumOf(peerInfo), peerInfo]));
  await sink.commit();
}
