/** When the backend commits: the log is durable at once, the backend follows a little later, in large transactions. */
import type { AppliedPosition, HostBackend } from "@quorate/base";

/** A write buffer of this size is committed without waiting for the interval. */
const COMMIT_BYTES = 8 * 1024 * 1024;

export type BackendCommitOptions = {
  /** The batch interval and the batch limit. */
  readonly backendBatchMs: number;
  readonly backendBatchLimit: number;
};

export class BackendCommits {
  readonly #options: BackendCommitOptions;
  #startedMs = 0;

  constructor(options: BackendCommitOptions) {
    this.#options = options;
  }

  /** Starts a commit of everything up to `applied`, if one is due and none is in progress. */
  step(backend: HostBackend, applied: AppliedPosition, nowMs: number): void {
    // A compaction removes rows long after its entry: the buffer counts, not only the index.
    if (applied.index <= backend.committed.index && backend.bufferedChanges === 0) return;
    const { backendBatchLimit, backendBatchMs } = this.#options;
    const isLarge = backend.bufferedChanges >= backendBatchLimit || (backend.bufferedBytes ?? 0) >= COMMIT_BYTES;
    if (!isLarge && nowMs - this.#startedMs < backendBatchMs) return;
    if (backend.startCommit(applied)) this.#startedMs = nowMs;
  }
}
