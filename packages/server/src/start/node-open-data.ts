/**
 * Opens or creates a member's WAL, backend and key index, and checks that they match. The backend's applied index must
 * not be after the WAL's last entry, or before the snapshot at which the WAL starts.
 */
import { messageOf, REPLACE_MEMBER, StartError } from "@quorate/base";
import type { HistoryRecord } from "@quorate/control";
import { pathExists } from "@quorate/files";
import type { Machine, MachineOptions } from "@quorate/machine";
import { type FoundLog, lastIndexOf, type MemberStart, memberStart } from "@quorate/member";
import { decodeWalMetadata, encodeWalMetadata, newWalMetadata } from "@quorate/proto";
import type { Peer } from "@quorate/raft";
import {
  type BackendObserver,
  type DataDir,
  type DurableStorage,
  findBackend,
  imageFile,
  importSnapshot,
  type LmdbBackend,
  type LogObserver,
  locateLoadFailure,
  mapBytes,
  newBackendFile,
  openLmdbBackend,
  type Restored,
  removeImagesAtStart,
  removeOtherBackends,
  StorageError,
  startStorageThread,
} from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import {
  type EtcdBackend,
  etcdBackendPath,
  findEtcdBackend,
  importEtcdBackend,
  positionOf,
  readEtcdBackend,
  restoreAdvice,
} from "../data-dir/node-etcd-data.ts";
import { readHistoryRecord } from "../data-dir/node-history-file.ts";
import { type ForceOptions, forceMember } from "../member/node-force-member.ts";
import { loadMachine } from "./node-load-machine.ts";

export type BackendOptions = MachineOptions & {
  readonly quotaBytes: number;
  readonly isDisposable?: boolean | undefined;
  readonly logger?: StructuredLogger;
  readonly observer: BackendObserver;
  readonly onCommitted: () => void;
  readonly onFailure: (error: StorageError) => void;
};

/** The replicated state: the backend and the state machine on it. */
export type OpenedState = { readonly backend: LmdbBackend; readonly machine: Machine };

/**
 * Opens the backend and loads or builds the key index, yielding regularly to the event loop.
 * @throws StorageError
 */
export async function openState(
  file: string,
  options: BackendOptions,
  receivedCheckpoint?: string,
): Promise<OpenedState> {
  const { onCommitted, onFailure, observer, isDisposable } = options;
  const mapSizeBytes = mapBytes(options.quotaBytes);
  const backend = await openLmdbBackend({ file, mapSizeBytes, observer, onCommitted, onFailure, isDisposable });
  try {
    return { backend, machine: await loadMachine(backend, options, receivedCheckpoint) };
  } catch (error) {
    await backend.close();
    throw locateLoadFailure(file, error);
  }
}

/** The identity of a member that has no data directory yet. */
export type FirstStart = {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** The initial members if this start bootstraps the cluster; undefined when joining. */
  readonly bootstrap: readonly Peer[] | undefined;
};

export type OpenOptions = BackendOptions & {
  readonly dir: DataDir;
  /** Required if there is no WAL yet. */
  readonly first: FirstStart | undefined;
  /** Set with --force-new-cluster. */
  readonly force?: ForceOptions | undefined;
  readonly keepSegments: number;
  readonly keepSnapshots: number;
  readonly logObserver: LogObserver;
  /** Defragment at start-up if at least this much would be freed; 0 disables it. */
  readonly defragThresholdBytes: number;
  readonly logger: StructuredLogger;
};

export type OpenedData = {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly storage: DurableStorage;
  readonly state: OpenedState;
  readonly start: MemberStart;
  readonly isNew: boolean;
  readonly history: HistoryRecord;
};

/** @throws StorageError, StartError `BadData`, `BadCluster`, with nothing left open. */
export async function openData(options: OpenOptions): Promise<OpenedData> {
  if (options.force !== undefined) await forceFiles(options, options.force);
  const opened = await openFiles(options);
  opened.storage.dropRestoredEntries?.();
  return opened;
}

async function forceFiles(options: OpenOptions, force: ForceOptions): Promise<void> {
  const opened = await openFiles(options);
  try {
    await forceMember(opened, force, options);
  } finally {
    await Promise.all([opened.state.backend.close(), opened.storage.close()]);
  }
}

async function openFiles(options: OpenOptions): Promise<OpenedData> {
  const { first, dir, logger, keepSegments, keepSnapshots, logObserver: observer, isDisposable } = options;
  const { id, clusterId } = first ?? { id: 0n, clusterId: 0n };
  const metadata = encodeWalMetadata(newWalMetadata({ nodeId: id, clusterId }));
  // Open the backend in parallel with the WAL, to shorten a restart. Nothing writes to the backend until the WAL has
  // been read.
  const opening = openExisting(options);
  let storage: DurableStorage;
  try {
    const log = { dir, metadata, logger, keepSegments, keepSnapshots, observer, isDisposable, waitsForRoom: true };
    storage = await startStorageThread({ ...log, hasBackend: true });
  } catch (error) {
    await opening.then(
      (found) => found?.state.backend.close(),
      () => undefined,
    );
    throw error;
  }
  try {
    return await openWithLog(storage, await opening, options);
  } catch (error) {
    await storage.close().catch(() => undefined);
    throw error;
  }
}

type ExistingBackend = {
  readonly file: string;
  readonly state: OpenedState;
  /**
   * etcd's backend file, if it must be imported. That is the case if etcd or one of its tools has modified the file
   * since Quorate last ran.
   */
  readonly etcd: EtcdBackend | undefined;
};

/** Opens the backend of an earlier run, if there is one. */
function openExisting(options: OpenOptions): Promise<ExistingBackend | undefined> {
  const file = findBackend(options.dir);
  if (file === undefined) return Promise.resolve(undefined);
  const etcd = findEtcdBackend(options.dir, (error) => warnIgnored(options, error));
  const opening = openState(file, options).then((state) => ({ file, state, etcd }));
  // The caller opens the WAL before it awaits this promise, so that WAL errors take precedence. Until then, a rejection
  // must not count as unhandled.
  opening.catch(() => undefined);
  return opening;
}

function warnIgnored({ logger }: OpenOptions, error: unknown): void {
  logger.warn("ignoring member/snap/db: the member's own backend is used", { error: messageOf(error) });
}

async function openWithLog(
  storage: DurableStorage,
  found: ExistingBackend | undefined,
  options: OpenOptions,
): Promise<OpenedData> {
  const { restored } = storage;
  const owner = decodeWalMetadata(restored.metadata);
  const snapshot = restored.snapshot?.metadata;
  let file = found?.file ?? (await makeBackend(options, restored));
  let state = found?.state ?? (await openState(file, options));
  try {
    const logStart = snapshot?.index ?? 0;
    if (state.backend.committed.index < logStart) {
      // The backend is older than the start of the WAL. Either etcd has since run in this directory, or the process
      // exited between acknowledging a received snapshot and installing it.
      await state.backend.close();
      file = await makeBackend(options, restored);
      state = await openState(file, options);
    } else if (found?.etcd !== undefined) {
      await state.backend.close();
      // If etcd's file is damaged, keep Quorate's backend. Together with the WAL it has the same data.
      file = await importEtcdBackend(found.etcd, restored, options).catch((error: unknown) => {
        warnIgnored(options, error);
        return found.file;
      });
      state = await openState(file, options);
    }
    removeOtherBackends(options.dir, file);
    await maybeDefragment(state.backend, options);
    await removeImagesAtStart(options.dir, state.backend.committed.index);
    const { start, isBootstrap } = startOf(storage, state, options);
    const history = await readHistoryRecord(options.dir, options.logger);
    return { id: owner.nodeId, clusterId: owner.clusterId, storage, state, start, isNew: isBootstrap, history };
  } catch (error) {
    await state.backend.close();
    throw error;
  }
}

/** Defragments before serving, if that is configured and frees enough. */
async function maybeDefragment(backend: LmdbBackend, { defragThresholdBytes, logger }: OpenOptions): Promise<void> {
  if (defragThresholdBytes === 0) return;
  const { sizeBytes, sizeInUseBytes } = backend.stats;
  const sizes = {
    "current-db-size-bytes": sizeBytes,
    "current-db-size-in-use-bytes": sizeInUseBytes,
    "experimental-bootstrap-defrag-threshold-bytes": defragThresholdBytes,
  };
  if (sizeBytes - sizeInUseBytes < defragThresholdBytes) {
    logger.info("Skipping defragmentation", sizes);
    return;
  }
  const { sizeBytesAfter } = await backend.defragment();
  logger.info("finished defragmenting the backend on boot", { ...sizes, "new-db-size-bytes": sizeBytesAfter });
}

/**
 * Creates a backend with all entries up to the snapshot at which the WAL starts, and returns its path. If the WAL
 * starts at the first entry, an empty backend is enough.
 */
async function makeBackend(options: OpenOptions, restored: Restored): Promise<string> {
  const { dir, quotaBytes } = options;
  const snapshot = restored.snapshot?.metadata;
  // Prefer a snapshot file received from a peer, because etcd's backend file is older and may be damaged.
  if (snapshot !== undefined && pathExists(imageFile(dir, snapshot)))
    return importSnapshot(dir, positionOf(snapshot), quotaBytes);
  const etcd = readEtcdBackend(dir);
  if (etcd !== undefined && etcd.applied.index >= (snapshot?.index ?? 0))
    return importEtcdBackend(etcd, restored, options);
  if (snapshot === undefined) return newBackendFile(dir, 0);
  throw new StartError(
    "BadData",
    `${dir.root} cannot be used: its log begins at index ${snapshot.index}, ` +
      "and neither the backend nor a received snapshot reaches that index; " +
      REPLACE_MEMBER,
    new StorageError("Corrupt", "the backend is missing", { path: dir.root }),
  );
}

function startOf(
  storage: DurableStorage,
  { backend, machine }: OpenedState,
  options: OpenOptions,
): { readonly start: MemberStart; readonly isBootstrap: boolean } {
  const { restored } = storage;
  const log: FoundLog = { ...restored, snapshot: restored.snapshot?.metadata };
  const state = { backend, machine };
  const applied = backend.committed.index;
  const lastIndex = lastIndexOf(log);
  if (applied > lastIndex) {
    throw new StartError(
      "BadData",
      `${options.dir.root} is damaged: the backend holds entry ${applied}, the log ends at ${lastIndex}; ` +
        `${REPLACE_MEMBER}; ${restoreAdvice(etcdBackendPath(options.dir))}`,
    );
  }
  const start = memberStart(log, state, bootstrapOf(storage, options.first));
  return { start, isBootstrap: start.bootstrap !== undefined };
}

/**
 * Returns the initial members from the flags, or undefined if the WAL belongs to a different member or cluster. The WAL
 * need not be new, because an earlier start may have created the WAL and stopped before bootstrapping.
 */
function bootstrapOf(storage: DurableStorage, first: FirstStart | undefined): readonly Peer[] | undefined {
  const owner = ownerOf(storage);
  return first?.id === owner.id && first.clusterId === owner.clusterId ? first.bootstrap : undefined;
}

function ownerOf(storage: DurableStorage): { readonly id: bigint; readonly clusterId: bigint } {
  const { nodeId, clusterId } = decodeWalMetadata(storage.restored.metadata);
  return { id: nodeId, clusterId };
}
