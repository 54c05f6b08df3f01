/**
 * Decides whether defragmenting the backend is worthwhile. A compaction frees pages but does not shrink the file. A
 * threshold on the free space alone would copy the database after every compaction, although steady writes are about to
 * reuse those pages.
 *
 * So once enough space is free, the policy measures how fast the used size grows. A defragmentation is due only if, at
 * that rate, enough space will still be free after `horizonMs`. While writes are refused for lack of space, the policy
 * uses a lower threshold and ignores the growth rate.
 */
import type { BackendSize } from "../ports.ts";

export type DefragOptions = {
  /** A defragmentation needs at least `minFreeBytes`, and at least `minFreeShare` of the file, to be unused. */
  readonly minFreeBytes: number;
  readonly minFreeShare: number;
  /** How long the rate of growth is observed before a defragmentation can be due. */
  readonly settleMs: number;
  /**
   * Replaces `settleMs` if the file has grown back since a recent defragmentation, as it does when writes come in
   * bursts.
   */
  readonly regrownSettleMs: number;
  /** Free space that writes will reuse within this time does not count as a reason to defragment. */
  readonly horizonMs: number;
  /** The pause after a failure. It doubles with each further one, up to `horizonMs`. */
  readonly backoffMs: number;
};

export const DEFAULT_DEFRAG_OPTIONS: DefragOptions = {
  minFreeBytes: 32 * 1024 * 1024,
  minFreeShare: 0.3,
  settleMs: 10_000,
  regrownSettleMs: 600_000,
  horizonMs: 3_600_000,
  backoffMs: 60_000,
};

/**
 * If the used size drops by this share of the file, the measurement of its growth restarts. The drop would otherwise
 * hide the growth.
 */
const RESTART_SHARE = 0.01;
/** While writes are refused for lack of space, freeing this share of the file is enough, even below `minFreeBytes`. */
const NEEDED_FREE_SHARE = 0.1;

type TimedSize = BackendSize & { readonly atMs: number };

export class DefragPolicy {
  readonly #options: DefragOptions;
  /**
   * The sample from which growth is measured. It is cleared whenever too little space is free to justify a
   * defragmentation.
   */
  #baseline: TimedSize | undefined;
  /** The sizes right after the last successful defragmentation. */
  #lastResult: TimedSize | undefined;
  /** Failed defragmentations since the last successful one. */
  #failures = 0;
  /** The end of the pause after the last failure. Nothing is due before it. */
  #notBeforeMs = 0;

  constructor(options: DefragOptions) {
    this.#options = options;
  }

  /**
   * Records the backend's size, which must not be sampled during a compaction. Returns whether to defragment.
   * @param needsSpace Whether writes are refused until the file shrinks.
   */
  observe(size: BackendSize, nowMs: number, needsSpace = false): boolean {
    const { minFreeBytes, minFreeShare, horizonMs, settleMs } = this.#options;
    const { sizeBytes, sizeInUseBytes } = size;
    const usual = Math.max(minFreeBytes, minFreeShare * sizeBytes);
    // Space that was still free after the last defragmentation cannot be reclaimed.
    const left = this.#lastResult === undefined ? 0 : this.#lastResult.sizeBytes - this.#lastResult.sizeInUseBytes;
    const surplus =
      sizeBytes - sizeInUseBytes - (needsSpace ? Math.min(usual, left + NEEDED_FREE_SHARE * sizeBytes) : usual);
    if (surplus < 0) {
      this.#baseline = undefined;
      return false;
    }
    if (this.#baseline === undefined || sizeInUseBytes < this.#baseline.sizeInUseBytes - RESTART_SHARE * sizeBytes)
      this.#baseline = { ...size, atMs: nowMs };
    const elapsedMs = nowMs - this.#baseline.atMs;
    if (nowMs < this.#notBeforeMs) return false;
    if (needsSpace) return elapsedMs >= settleMs;
    if (elapsedMs < this.#settleMs(sizeBytes, nowMs)) return false;
    const bytesPerMs = (sizeInUseBytes - this.#baseline.sizeInUseBytes) / elapsedMs;
    return bytesPerMs * Math.max(0, horizonMs - elapsedMs) <= surplus;
  }

  succeeded(size: BackendSize, nowMs: number): void {
    this.#lastResult = { ...size, atMs: nowMs };
    this.#baseline = undefined;
    this.#failures = 0;
  }

  failed(nowMs: number): void {
    const { backoffMs, horizonMs } = this.#options;
    this.#notBeforeMs = nowMs + Math.min(horizonMs, backoffMs * 2 ** this.#failures++);
  }

  #settleMs(sizeBytes: number, nowMs: number): number {
    const { settleMs, regrownSettleMs, horizonMs, minFreeBytes } = this.#options;
    const last = this.#lastResult;
    const hasRegrown =
      last !== undefined && nowMs - last.atMs < horizonMs && sizeBytes >= last.sizeBytes + minFreeBytes;
    return hasRegrown ? regrownSettleMs : settleMs;
  }
}
