/**
 * Implements `Backends` on LMDB: exports the backend for snapshots, opens received snapshots, and discards backends.
 */

import type { ImageExport as ImageForServices } from "@quorate/api";
import type { Backends, Image, Opened } from "@quorate/host";
import type { SnapshotMetadata } from "@quorate/proto";
import {
  BackendMaintenance,
  type DataDir,
  discardBackend,
  type ImageExport,
  importSnapshot,
  type LmdbBackend,
  locateDamage,
  receivedCheckpointPath,
  removeImages,
} from "@quorate/storage";
import { positionOf } from "../data-dir/node-etcd-data.ts";
import type { Metrics } from "../observe/metrics/metrics.ts";
import type { PeerImage } from "../peers/node-peer-links.ts";
import { type BackendOptions, openState } from "../start/node-open-data.ts";
import { type IndexCheckpoints, openCheckpoint } from "./node-index-checkpoints.ts";

export type NodeBackendsDeps = {
  readonly dir: DataDir;
  readonly options: BackendOptions;
  readonly metrics: Metrics;
  readonly checkpoints: () => IndexCheckpoints;
  /** Called if a received snapshot cannot be opened. The member must exit. */
  readonly fail: (error: unknown) => void;
};

export class NodeBackends implements Backends<LmdbBackend, PeerImage> {
  readonly maintenance: BackendMaintenance<LmdbBackend>;
  readonly #deps: NodeBackendsDeps;

  constructor(backend: LmdbBackend, deps: NodeBackendsDeps) {
    this.maintenance = new BackendMaintenance(backend);
    this.#deps = deps;
  }

  readonly sizeBytes = (): number => this.maintenance.backend.stats.sizeBytes;
  readonly sizeInUseBytes = (): number => this.maintenance.backend.stats.sizeInUseBytes;

  /** Adds the backend's path and recovery advice to an error that reports backend damage. They are added only once. */
  locate(error: unknown): unknown {
    return locateDamage(this.maintenance.backend.file, error);
  }

  prepareImage(done: () => void): void {
    this.#deps.checkpoints().saveForSnapshot().then(done).catch(this.#deps.fail);
  }

  takeImage(use: (image: Image<PeerImage>) => void, failed: (error: unknown) => void): void {
    this.#takeImage(use).catch(failed);
  }

  open(snapshot: SnapshotMetadata, opened: (opened: Opened<LmdbBackend>) => void): void {
    const { metrics, fail } = this.#deps;
    metrics.server.snapshotApplyInProgress++;
    this.#open(snapshot).then(opened).catch(fail);
  }

  replaced(old: LmdbBackend, { index }: SnapshotMetadata): void {
    const { dir, metrics, fail } = this.#deps;
    this.maintenance.retire(old, () => discardBackend(old.file));
    removeImages(dir, index).catch(fail);
    metrics.server.snapshotApplyInProgress--;
  }

  async #takeImage(use: (image: Image<PeerImage>) => void): Promise<void> {
    const { backend } = this.maintenance;
    // The saved key index (the checkpoint) must not be newer than the data. So open it before pinning the backend.
    const checkpoint = await openCheckpoint(backend.file);
    const { snapshot: rows, image: pinned } = await backend.pinSnapshot().catch(async (error: unknown) => {
      await checkpoint?.close();
      throw error;
    });
    const close = async (): Promise<void> => void (await Promise.allSettled([pinned.close(), checkpoint?.close()]));
    const image = { ...pinned, checkpoint, close };
    try {
      use({ rows, applied: image.applied, image });
    } catch (error) {
      await image.close();
      throw error;
    } finally {
      rows.close();
    }
  }

  /** Opens a received snapshot as the new backend. Reads use the old backend until the new one is complete. */
  async #open(snapshot: SnapshotMetadata): Promise<Opened<LmdbBackend>> {
    const { dir, options } = this.#deps;
    const file = await importSnapshot(dir, positionOf(snapshot), options.quotaBytes);
    const state = await openState(file, options, receivedCheckpointPath(dir.snap, snapshot.index));
    this.maintenance.replace(state.backend);
    void state.backend.verify();
    return state;
  }
}

/** Wraps an exported backend in the callback interface with which the Snapshot call reads it, a chunk at a time. */
export function readerOf({ byteLength, chunks, close }: ImageExport): ImageForServices {
  const iterator = chunks[Symbol.asyncIterator]();
  return {
    byteLength,
    read: (next, failed) => {
      iterator.next().then((result) => next(result.done === true ? undefined : result.value), failed);
    },
    close: () => void close(),
  };
}
