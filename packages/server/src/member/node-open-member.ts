/**
 * Opens what a member left when it last stopped, or makes it anew: log, backend, keyspace. It owns the order of opening and the
 * checks between the parts: the log must reach as far as the backend, and the backend back to where the log begins.
 */
import { existsSync } from "node:fs";
import { setImmediate as nextTurn } from "node:timers/promises";
import { messageOf, StartError } from "@quorate/base";
import { type Machine, type MachineOptions, MachineRestore } from "@quorate/machine";
import { confStateOf, type FoundLog, hardStateOf, lastIndexOf, type MemberStart, memberStart } from "@quorate/member";
import { encodeRevision } from "@quorate/mvcc";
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
  mapBytes,
  newBackendFile,
  openLmdbBackend,
  PinnedPages,
  prefetch,
  type Restored,
  removeImagesAtStart,
  removeOtherBackends,
  type StorageError,
  startStorageThread,
} from "@quorate/storage";
import type { StructuredLogger } from "@quorate/telemetry";
import { forceNewCluster } from "../bootstrap/force-new-cluster.ts";
import {
  type EtcdBackend,
  findEtcdBackend,
  importEtcdBackend,
  readEtcdBackend,
} from "../etcd-backend/node-etcd-data.ts";
import { positionOf } from "./image-position.ts";
import { loadCheckpoint } from "./node-index-checkpoints.ts";

/** Rows restored between two looks at the clock, and the time between two turns of the event loop. */
const RESTORE_ROWS = 32;
const RESTORE_SLICE_MS = 5;

export type BackendOptions = MachineOptions & {
  readonly quotaBytes: number;
  readonly logger?: StructuredLogger;
  readonly observer: BackendObserver;
  readonly onCommitted: () => void;
  readonly onFailure: (error: StorageError) => void;
};

/** The replicated state: rows, and the machine over them. */
export type OpenedState = { readonly backend: LmdbBackend; readonly machine: Machine };

/** Opens the backend and loads or builds the key index, in slices. @throws StorageError, MvccError. */
export async function openState(file: string, options: BackendOptions): Promise<OpenedState> {
  const { onCommitted, onFailure, observer } = options;
  const mapSizeBytes = mapBytes(options.quotaBytes);
  const backend = await openLmdbBackend({ file, mapSizeBytes, observer, onCommitted, onFailure });
  try {
    return { backend, machine: await restoreMachine(backend, options) };
  } catch (error) {
    await backend.close();
    throw error;
  }
}

/** Nothing is written to the backend meanwhile, so its rows are read from the pages of its file: faster, and they do not stay mapped. */
async function restoreMachine(backend: LmdbBackend, options: BackendOptions): Promise<Machine> {
  const indexes = await loadCheckpoint(backend, options.logger);
  if (indexes === undefined) await prefetch(backend.file, backend.stats.sizeBytes);
  const pages = new PinnedPages(backend.file, undefined);
  try {
    const from = indexes && encodeRevision({ main: indexes.revision + 1, sub: 0 });
    const restore = new MachineRestore(backend, options, pages.scan("key", from), indexes);
    for (let untilMs = 0; !restore.step(RESTORE_ROWS); ) {
      if (performance.now() < untilMs) continue;
      await nextTurn();
      untilMs = performance.now() + RESTORE_SLICE_MS;
    }
    return restore.machine();
  } finally {
    await pages.close();
  }
}

/** Who a member is, where its data directory does not say so yet. */
export type FirstStart = {
  readonly id: bigint;
  readonly clusterId: bigint;
  /** The first members, where the cluster begins with this start; undefined for one that joins. */
  readonly bootstrap: readonly Peer[] | undefined;
};

export type OpenOptions = BackendOptions & {
  readonly dir: DataDir;
  /** Needed where there is no log yet. */
  readonly first: FirstStart | undefined;
  readonly forceNewCluster: boolean;
  /** With `forceNewCluster` they replace the stored ones. */
  readonly peerUrls?: readonly string[] | undefined;
  readonly keepSegments: number;
  readonly keepSnapshots: number;
  readonly logObserver: LogObserver;
  /** What there must be to gain for a defragmentation at the start; 0: none. */
  readonly defragThresholdBytes: number;
  readonly logger: StructuredLogger;
};

export type OpenedMember = {
  readonly id: bigint;
  readonly clusterId: bigint;
  readonly storage: DurableStorage;
  readonly state: OpenedState;
  readonly start: MemberStart;
  readonly isNew: boolean;
};

/** @throws StorageError, StartError `BadData`, `BadCluster`, with nothing left open. */
export async function openMember(options: OpenOptions): Promise<OpenedMember> {
  const { first, dir, logger, keepSegments, keepSnapshots, logObserver: observer } = options;
  const { id, clusterId } = first ?? { id: 0n, clusterId: 0n };
  const metadata = encodeWalMetadata(newWalMetadata({ nodeId: id, clusterId }));
  // Beside the log, so that a restart takes as long as the slower of the two. Nothing is written to it before the log was read.
  const finding = openFound(options);
  let storage: DurableStorage;
  try {
    const log = { dir, metadata, logger, keepSegments, keepSnapshots, observer, waitsForRoom: true };
    storage = await startStorageThread(log);
  } catch (error) {
    await finding.then(
      (found) => found?.state.backend.close(),
      () => undefined,
    );
    throw error;
  }
  try {
    return await openBehind(storage, await finding, options);
  } catch (error) {
    await storage.close().catch(() => undefined);
    throw error;
  }
}

type Found = {
  readonly file: string;
  readonly state: OpenedState;
  /** Of an etcd that has gone on from this directory since, or that a tool has changed. */
  readonly etcd: EtcdBackend | undefined;
};

/** The backend that an earlier run left; undefined where there is none. */
function openFound(options: OpenOptions): Promise<Found | undefined> {
  const file = findBackend(options.dir);
  if (file === undefined) return Promise.resolve(undefined);
  const etcd = findEtcdBackend(options.dir, (error) => warnIgnored(options, error));
  const opening = openState(file, options).then((state) => ({ file, state, etcd }));
  // What the log says against the start comes first.
  opening.catch(() => undefined);
  return opening;
}

function warnIgnored({ logger }: OpenOptions, error: unknown): void {
  logger.warn("ignoring member/snap/db: the member's own backend is used", { error: messageOf(error) });
}

async function openBehind(
  storage: DurableStorage,
  found: Found | undefined,
  options: OpenOptions,
): Promise<OpenedMember> {
  const { restored } = storage;
  const owner = decodeWalMetadata(restored.metadata);
  const snapshot = restored.snapshot?.metadata;
  let file = found?.file ?? (await makeBackend(options, restored));
  let state = found?.state ?? (await openState(file, options));
  try {
    const logStart = snapshot?.index ?? 0;
    if (state.backend.committed.index < logStart) {
      // An etcd has continued here, or the process exited between acknowledging a received snapshot and installing it.
      await state.backend.close();
      file = await makeBackend(options, restored);
      state = await openState(file, options);
    } else if (found?.etcd !== undefined) {
      await state.backend.close();
      // Our backend and the log have the same data, so a damaged file does not stop the start.
      file = await importEtcdBackend(found.etcd, restored, options).catch((error: unknown) => {
        warnIgnored(options, error);
        return found.file;
      });
      state = await openState(file, options);
    }
    removeOtherBackends(options.dir, file);
    await maybeDefragment(state.backend, options);
    await removeImagesAtStart(options.dir, state.backend.committed.index);
    const { start, isBootstrap } = await startOf(storage, state, options);
    storage.dropRestoredEntries?.();
    return { id: owner.nodeId, clusterId: owner.clusterId, storage, state, start, isNew: isBootstrap };
  } catch (error) {
    await state.backend.close();
    throw error;
  }
}

/** Gives free space back before anything is served, where that is asked for and worth it. */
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

/** A backend for a log that begins behind a snapshot must come from that snapshot, or reach as far; for a whole log it may begin empty. */
async function makeBackend(options: OpenOptions, restored: Restored): Promise<string> {
  const { dir, quotaBytes } = options;
  const snapshot = restored.snapshot?.metadata;
  // Before the copy for etcd, which is older than a received image and may be damaged.
  if (snapshot !== undefined && existsSync(imageFile(dir, snapshot)))
    return importSnapshot(dir, positionOf(snapshot), quotaBytes);
  const etcd = readEtcdBackend(dir);
  if (etcd !== undefined && etcd.applied.index >= (snapshot?.index ?? 0))
    return importEtcdBackend(etcd, restored, options);
  if (snapshot === undefined) return newBackendFile(dir, 0);
  throw new StartError(
    "BadData",
    `${dir.root} cannot be started from: its log begins at index ${snapshot.index}, and neither the backend nor a received image reaches so far; ` +
      "remove this member from the cluster, delete its data directory, and add it again",
  );
}

async function startOf(
  storage: DurableStorage,
  { backend, machine }: OpenedState,
  options: OpenOptions,
): Promise<{ readonly start: MemberStart; readonly isBootstrap: boolean }> {
  const { restored } = storage;
  let log: FoundLog = { ...restored, snapshot: restored.snapshot?.metadata };
  const state = { backend, machine };
  const applied = backend.committed.index;
  const lastIndex = lastIndexOf(log);
  if (applied > lastIndex) {
    throw new StartError(
      "BadData",
      `${options.dir.root} is damaged: the backend holds entry ${applied}, the log ends at ${lastIndex}; ` +
        "remove this member from the cluster, delete its data directory, and add it again",
    );
  }
  if (options.forceNewCluster) {
    const lone = forceNewCluster({
      id: ownerOf(storage).id,
      entries: log.entries,
      hardState: hardStateOf(log, state),
      confState: confStateOf(log, state),
      appliedIndex: applied,
      snapshotIndex: log.snapshot?.index ?? 0,
      peerUrls: options.peerUrls,
    });
    await storage.save(lone.hardState, lone.added, true);
    log = { ...log, entries: lone.entries, hardState: lone.hardState };
    options.logger.warn(`forcing a new cluster of this member alone at index ${lone.hardState.commit}`);
  }
  const start = memberStart(log, state, bootstrapOf(storage, options.first));
  return { start, isBootstrap: start.bootstrap !== undefined };
}

/** An earlier start may have made the log and got no further: then this one is the first. */
function bootstrapOf(storage: DurableStorage, first: FirstStart | undefined): readonly Peer[] | undefined {
  const owner = ownerOf(storage);
  return first?.id === owner.id && first.clusterId === owner.clusterId ? first.bootstrap : undefined;
}

function ownerOf(storage: DurableStorage): { readonly id: bigint; readonly clusterId: bigint } {
  const { nodeId, clusterId } = decodeWalMetadata(storage.restored.metadata);
  return { id: nodeId, clusterId };
}
