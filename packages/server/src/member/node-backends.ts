/** The backends of a running member, as its host asks for them: images that are sent, received ones that are opened, and those that are done with. */
import type { Backends, Image, Opened } from "@quorate/host";
import type { SnapshotMetadata } from "@quorate/proto";
import {
  BackendDesk,
  type DataDir,
  discardBackend,
  importSnapshot,
  type LmdbBackend,
  type PinnedImage,
  removeImages,
} from "@quorate/storage";
import type { Metrics } from "@quorate/telemetry";
import { positionOf } from "./image-position.ts";
import { type BackendOptions, openState } from "./node-open-member.ts";

export type NodeBackendsDeps = {
  readonly dir: DataDir;
  readonly options: BackendOptions;
  readonly metrics: Metrics;
  /** A received snapshot cannot be opened: the member must end. */
  readonly fail: (error: unknown) => void;
};

export class NodeBackends implements Backends<LmdbBackend, PinnedImage> {
  readonly desk: BackendDesk<LmdbBackend>;
  readonly #deps: NodeBackendsDeps;

  constructor(backend: LmdbBackend, deps: NodeBackendsDeps) {
    this.desk = new BackendDesk(backend);
    this.#deps = deps;
  }

  readonly sizeBytes = (): number => this.desk.backend.stats.sizeBytes;

  takeImage(use: (image: Image<PinnedImage>) => void, failed: (error: unknown) => void): void {
    this.#takeImage(use).catch(failed);
  }

  open(snapshot: SnapshotMetadata, opened: (opened: Opened<LmdbBackend>) => void): void {
    const { metrics, fail } = this.#deps;
    metrics.server.snapshotApplyInProgress++;
    this.#open(snapshot).then(opened).catch(fail);
  }

  replaced(old: LmdbBackend, { index }: SnapshotMetadata): void {
    const { dir, metrics, fail } = this.#deps;
    this.desk.retire(old, () => discardBackend(old.file));
    removeImages(dir, index).catch(fail);
    metrics.server.snapshotApplyInProgress--;
  }

  async #takeImage(use: (image: Image<PinnedImage>) => void): Promise<void> {
    const { snapshot: rows, image } = await this.desk.backend.pinSnapshot();
    try {
      use({ rows, applied: image.applied, image });
    } catch (error) {
      await image.close();
      throw error;
    } finally {
      rows.close();
    }
  }

  /** Beside the one in use, which readers go on with until this one is whole. */
  async #open(snapshot: SnapshotMetadata): Promise<Opened<LmdbBackend>> {
    const { dir, options } = this.#deps;
    const file = await importSnapshot(dir, positionOf(snapshot), options.quotaBytes);
    const state = await openState(file, options);
    this.desk.replace(state.backend);
    void state.backend.verify();
    return state;
  }
}
