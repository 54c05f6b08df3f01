/**
 * When the backend commits. The log is durable at once; the backend follows in large transactions. A commit costs two
 * syncs and several pages however little it holds, so a small one that nobody waits for is deferred.
 */
import type { AppliedPosition, HostBackend } from "@quorate/base";

/** A write buffer of this size is committed without waiting for the interval. */
const COMMIT_BYTES = 8 * 1024 * 1024;
/**
 * A larger buffer is not deferred: writing it would delay the log's syncs on the same disk. Each member adds up to the
 * spread, by its id. Then they commit at different times, and the quorum hides the delay.
 */
const DEFERRED_KIB = 256;
const SPREAD_KIB = 256n;
/** The quota counts committed pages, so nothing is deferred this close to it. */
const QUOTA_MARGIN_BYTES = 2 * 1024 * 1024;

export type BackendCommitOptions = {
  readonly id: bigint;
  /** The batch interval and the batch limit. */
  readonly backendBatchMs: number;
  readonly backendBatchLimit: number;
  /** Replaces the batch interval for a small commit that nobody has requested. Undefined: none is deferred. */
  readonly backendDeferMs?: number | undefined;
  /** Infinity for none. */
  readonly quotaBytes: number;
};

export class BackendCommits {
  readonly #options: BackendCommitOptions;
  readonly #backendBytes: () => number;
  readonly #maxDeferredBytes: number;
  #startedMs = 0;
  /** The index and the start of the last commit, whether it was due or forced. */
  #last = { index: 0, startedMs: 0 };

  /** @param backendBytes as they count against the quota. */
  constructor(options: BackendCommitOptions, backendBytes: () => number) {
    this.#options = options;
    this.#backendBytes = backendBytes;
    this.#maxDeferredBytes = (DEFERRED_KIB + Number(options.id % SPREAD_KIB)) * 1024;
  }

  /** Starts a commit of everything up to `applied`, if one is due and none is in progress. */
  step(backend: HostBackend, applied: AppliedPosition, nowMs: number): void {
    // A compaction removes rows long after its entry: the buffer counts, not only the index.
    if (applied.index <= backend.committed.index && backend.bufferedChanges === 0) return;
    if (this.#isDue(backend, nowMs - this.#startedMs) && this.start(backend, applied, nowMs)) this.#startedMs = nowMs;
  }

  /** Starts a commit, due or not. Returns false if one is in progress. */
  start(backend: HostBackend, applied: AppliedPosition, nowMs: number): boolean {
    if (!backend.startCommit(applied)) return false;
    this.#last = { index: applied.index, startedMs: nowMs };
    return true;
  }

  /** When the commit in progress began; undefined if there is none, or if it holds no new entry. */
  inProgressSinceMs(backend: HostBackend): number | undefined {
    return backend.committed.index < this.#last.index ? this.#last.startedMs : undefined;
  }

  #isDue({ bufferedChanges, bufferedBytes = 0, isCommitRequested }: HostBackend, elapsedMs: number): boolean {
    const { backendBatchLimit, backendBatchMs, backendDeferMs = 0, quotaBytes } = this.#options;
    if (bufferedChanges >= backendBatchLimit || bufferedBytes >= COMMIT_BYTES) return true;
    if (elapsedMs < backendBatchMs) return false;
    if (elapsedMs >= backendDeferMs || isCommitRequested || bufferedBytes >= this.#maxDeferredBytes) return true;
    return this.#backendBytes() + QUOTA_MARGIN_BYTES > quotaBytes;
  }
}
