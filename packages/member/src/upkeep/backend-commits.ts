/**
 * Decides when the backend commits. The WAL already makes each write durable, so the backend can commit later, in large
 * transactions. Even a tiny commit costs two syncs and several pages, so a small commit that nobody waits for is
 * deferred. A commit that a caller waits for starts at once.
 */
import type { AppliedPosition, HostBackend } from "@quorate/base";

/** A write buffer of this size is committed without waiting for the interval. */
const COMMIT_BYTES = 8 * 1024 * 1024;
/**
 * A commit is deferred only while its changes are smaller than `DEFERRED_KIB`, because a large write would delay the
 * WAL's syncs on the same disk. Each member adds up to `SPREAD_KIB` to this limit, depending on its id. The members
 * therefore commit at different times. While a commit slows one member down, the other members still form a quorum.
 */
const DEFERRED_KIB = 256;
const SPREAD_KIB = 256n;
/** The quota counts only committed pages, so no commit is deferred when the backend is this close to the quota. */
const QUOTA_MARGIN_BYTES = 2 * 1024 * 1024;

export type BackendCommitOptions = {
  readonly id: bigint;
  /** The backend commits after this interval, or once it has buffered `backendBatchLimit` changes. */
  readonly backendBatchMs: number;
  readonly backendBatchLimit: number;
  /**
   * A small commit that nobody has requested waits this long instead of `backendBatchMs`. If this is undefined, no
   * commit is deferred.
   */
  readonly backendDeferMs?: number | undefined;
  /** The backend quota, or Infinity if there is no quota. */
  readonly quotaBytes: number;
};

export class BackendCommits {
  readonly #options: BackendCommitOptions;
  readonly #backendBytes: () => number;
  readonly #maxDeferredBytes: number;
  #startedMs = 0;
  /** The applied index and the start time of the last commit, whether it was due or forced. */
  #last = { index: 0, startedMs: 0 };

  /** @param backendBytes returns the size of the backend that is compared with the quota. */
  constructor(options: BackendCommitOptions, backendBytes: () => number) {
    this.#options = options;
    this.#backendBytes = backendBytes;
    this.#maxDeferredBytes = (DEFERRED_KIB + Number(options.id % SPREAD_KIB)) * 1024;
  }

  /** Starts a commit of everything up to `applied`, if one is due and none is in progress. */
  step(backend: HostBackend, applied: AppliedPosition, nowMs: number): void {
    // A compaction deletes rows long after its entry was applied, so there can be changes without a new index.
    if (applied.index <= backend.committed.index && backend.bufferedChanges === 0) return;
    if (this.#isDue(backend, nowMs - this.#startedMs) && this.start(backend, applied, nowMs)) this.#startedMs = nowMs;
  }

  /** Starts a commit, due or not. Returns false if one is in progress. */
  start(backend: HostBackend, applied: AppliedPosition, nowMs: number): boolean {
    if (!backend.startCommit(applied)) return false;
    this.#last = { index: applied.index, startedMs: nowMs };
    return true;
  }

  /** Returns the start time of the running commit, or undefined if no commit with new entries is running. */
  inProgressSinceMs(backend: HostBackend): number | undefined {
    return backend.committed.index < this.#last.index ? this.#last.startedMs : undefined;
  }

  #isDue(
    { bufferedChanges, bufferedBytes = 0, isCommitRequested, isCommitUrgent }: HostBackend,
    elapsedMs: number,
  ): boolean {
    const { backendBatchLimit, backendBatchMs, backendDeferMs = 0, quotaBytes } = this.#options;
    if (isCommitUrgent || bufferedChanges >= backendBatchLimit || bufferedBytes >= COMMIT_BYTES) return true;
    if (elapsedMs < backendBatchMs) return false;
    if (elapsedMs >= backendDeferMs || isCommitRequested || bufferedBytes >= this.#maxDeferredBytes) return true;
    return this.#backendBytes() + QUOTA_MARGIN_BYTES > quotaBytes;
  }
}
