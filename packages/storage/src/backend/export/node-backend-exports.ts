/**
 * Starts the exports and hashes of an LMDB backend, each at one known commit. Commits are held back until the job has
 * chosen its commit, and no job opens the file while a defragmentation renames it. `LmdbBackend` documents the methods.
 */
import { type AppliedPosition, assert, type BackendSnapshot } from "@quorate/base";
import type { LmdbBackendOptions } from "../backend-options.ts";
import type { CommitGate } from "../buffer/commit-gate.ts";
import type { LmdbReader } from "../lmdb/node-lmdb-reader.ts";
import type { BackendThread } from "../writer/node-backend-thread.ts";
import type { ImageExport, ImageJobInit, PinnedImage } from "./image-protocol.ts";
import type { ImageJob } from "./node-image-job.ts";
import { ImageJobs, type JobOptions } from "./node-image-jobs.ts";

/** What the exports need from their backend. Its reader and its writer change with each defragmentation. */
type ExportsHost = {
  /** Returns the current reader, and throws if the backend has failed or is closed. */
  readonly check: () => LmdbReader;
  /** Holds commits back until the gate is released. Resolves when the writer is idle. */
  readonly hold: () => Promise<void>;
  readonly snapshot: () => BackendSnapshot;
  readonly nativeFormat: () => string;
  readonly jobThread: () => BackendThread | undefined;
};

export class BackendExports {
  readonly jobs: ImageJobs = new ImageJobs();
  readonly #options: LmdbBackendOptions;
  readonly #gate: CommitGate;
  readonly #host: ExportsHost;
  /** While a defragmentation renames the file, this lists the callers waiting to open it. Otherwise undefined. */
  #afterSwitch: (() => void)[] | undefined;

  constructor(options: LmdbBackendOptions, gate: CommitGate, host: ExportsHost) {
    this.#options = options;
    this.#gate = gate;
    this.#host = host;
  }

  async exportImage(options: JobOptions): Promise<ImageExport> {
    const job = await this.#startJob("image", options);
    return job.image();
  }

  async exportSnapshot(): Promise<{ readonly snapshot: BackendSnapshot; readonly image: ImageExport }> {
    const { snapshot, image } = await this.pinSnapshot();
    try {
      return { snapshot, image: await image.encode("bbolt") };
    } catch (error) {
      snapshot.close();
      throw error;
    }
  }

  async pinSnapshot(): Promise<{ readonly snapshot: BackendSnapshot; readonly image: PinnedImage }> {
    this.#host.check();
    const nativeFormat = this.#host.nativeFormat();
    let starting: Promise<ImageJob>;
    let snapshot: BackendSnapshot;
    await this.#host.hold();
    try {
      if (this.#afterSwitch !== undefined) await this.#switched();
      snapshot = this.#host.snapshot();
      starting = this.#startJob("image", { user: "member" });
    } finally {
      this.#gate.release();
    }
    try {
      const job = await starting;
      const applied = await job.applied();
      assert(applied.index === snapshot.applied.index, "an image and its snapshot are of one commit");
      return {
        snapshot,
        image: { applied, nativeFormat, encode: (format) => job.image(format), close: () => job.close() },
      };
    } catch (error) {
      snapshot.close();
      throw error;
    }
  }

  async hash(): Promise<{ readonly hash: number; readonly applied: AppliedPosition }> {
    const job = await this.#startJob("hash");
    return job.hash();
  }

  /** Makes new jobs wait until `resume`. Resolves when the running jobs have opened the file. */
  pause(): Promise<unknown> {
    this.#afterSwitch = [];
    return Promise.all(this.jobs.all.map((job) => job.pinned()));
  }

  resume(): void {
    for (const wake of this.#afterSwitch ?? []) wake();
    this.#afterSwitch = undefined;
  }

  async #startJob(work: ImageJobInit["work"], options: JobOptions = {}): Promise<ImageJob> {
    this.#gate.hold();
    try {
      if (this.#afterSwitch !== undefined) await this.#switched();
      const { file, mapSizeBytes } = this.#options;
      const job = this.jobs.start({ ...options, file, mapSizeBytes, work }, this.#host.check(), this.#host.jobThread());
      await job.pinned();
      return job;
    } finally {
      this.#gate.release();
    }
  }

  #switched(): Promise<void> {
    return new Promise((resolve) => void this.#afterSwitch?.push(resolve));
  }
}
