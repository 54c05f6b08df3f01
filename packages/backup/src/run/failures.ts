/**
 * Counts the failures of one backup task, and decides when to retry the task and what to log. Times are monotonic.
 *
 * A task can make a little progress and then fail again. If every success reset the back-off, such a task would flood
 * the cluster and the log. So the back-off is reset only when the task has succeeded and has not failed for
 * `RECOVERY_MS`.
 */
import { messageOf } from "@quorate/base";
import { NEVER } from "./clock.ts";

const FIRST_RETRY_MS = 250;
/** Within this interval, each cause of failure is logged once, and at most `MAX_CAUSES` causes are logged. */
const REPORT_INTERVAL_MS = 60_000;
const MAX_CAUSES = 5;
/** A task that fails again within this time has not recovered, even if it did some work in between. */
const RECOVERY_MS = 5_000;
/**
 * The stall timeout stops doubling at one day. A much larger delay would overflow, and the timer would fire at once.
 */
const MAX_STALL_MS = 86_400_000;

/** Thrown when a stream stays open but delivers no data. */
export class StallError extends Error {}

export class TaskFailures {
  readonly #maxRetryMs: number;
  /** All failures so far. It is never reset. */
  #total = 0;
  /** The number of failures since the task last recovered. Each failure doubles the pause before the next attempt. */
  #inSequence = 0;
  /** Failures with a `StallError` since the task last worked. */
  #stalls = 0;
  /** The task has worked at least once. */
  #hasWorked = false;
  /** The task has failed, and has not worked since. */
  #isFailing = false;
  /** The time of the last failure. */
  #failedMs = NEVER;
  /** When the current interval of `REPORT_INTERVAL_MS` began. */
  #reportedMs = NEVER;
  /** The causes that were logged since `#reportedMs`. There are at most `MAX_CAUSES`. */
  readonly #reportedCauses = new Set<string>();
  /** A failure has been logged since the task last worked. It implies `#isFailing`. */
  #isReported = false;
  /** When `interrupted` was last called. */
  #interruptedMs = NEVER;
  /** The task was interrupted, and has not worked since. */
  #isInterrupted = false;

  constructor(maxRetryMs: number) {
    this.#maxRetryMs = maxRetryMs;
  }

  get total(): number {
    return this.#total;
  }

  get hasWorked(): boolean {
    return this.#hasWorked;
  }

  get isFailing(): boolean {
    return this.#isFailing;
  }

  /** Returns the stall timeout, which doubles with each stall so that a merely slow member can eventually finish. */
  stallTimeoutMs(firstMs: number): number {
    return Math.min(firstMs * 2 ** this.#stalls, MAX_STALL_MS);
  }

  failed(error: unknown, nowMs: number): { readonly retryMs: number; readonly shouldReport: boolean } {
    if (!this.#isFailing && nowMs - this.#failedMs >= RECOVERY_MS) [this.#inSequence, this.#reportedMs] = [0, NEVER];
    if (error instanceof StallError) this.#stalls++;
    this.#total++;
    this.#isFailing = true;
    this.#failedMs = nowMs;
    const shouldReport = this.#isNewCause(error, nowMs);
    this.#isReported ||= shouldReport;
    return { retryMs: Math.min(FIRST_RETRY_MS * 2 ** this.#inSequence++, this.#maxRetryMs), shouldReport };
  }

  /**
   * Records an interruption, and returns whether it counts as a failure. An isolated interruption, such as a leader
   * change, does not.
   */
  interrupted(nowMs: number): boolean {
    const isRepeated = this.#isInterrupted || nowMs - this.#interruptedMs < RECOVERY_MS;
    [this.#interruptedMs, this.#isInterrupted] = [nowMs, true];
    return isRepeated;
  }

  /**
   * Records a success, and returns true if the caller should log it. The first success is logged, and so is a success
   * that follows a logged failure.
   */
  worked(): boolean {
    const shouldReport = !this.#hasWorked || this.#isReported;
    this.#hasWorked = true;
    this.#isFailing = this.#isReported = this.#isInterrupted = false;
    this.#stalls = 0;
    return shouldReport;
  }

  /**
   * Returns true if the error should be logged, because its cause is new in this report interval. Messages that differ
   * only in numbers, such as the free space, count as the same cause.
   */
  #isNewCause(error: unknown, nowMs: number): boolean {
    const [causes, cause] = [this.#reportedCauses, messageOf(error).replaceAll(/[\d.]+/g, "")];
    if (nowMs - this.#reportedMs >= REPORT_INTERVAL_MS) {
      causes.clear();
      this.#reportedMs = nowMs;
    }
    if (causes.has(cause) || causes.size === MAX_CAUSES) return false;
    causes.add(cause);
    return true;
  }
}
