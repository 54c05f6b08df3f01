/** Counts the failures of one task, and decides when it is repeated and what is logged. Times are monotonic. */
import { messageOf } from "@quorate/base";
import { NEVER } from "./clock.ts";

const FIRST_RETRY_MS = 250;
/** Within this time each cause is logged once, up to `MAX_CAUSES`. */
const REPORT_INTERVAL_MS = 60_000;
const MAX_CAUSES = 5;
/** A task that fails again within this time has not recovered, even if it did some work in between. */
const RECOVERY_MS = 5_000;
/** A day. Doubling without end would exceed what a timer can hold, which then fires at once. */
const MAX_STALL_MS = 86_400_000;

/** A stream is open, and delivers nothing. */
export class StallError extends Error {}

export class TaskFailures {
  readonly #maxRetryMs: number;
  #total = 0;
  #inSequence = 0;
  #stalls = 0;
  #hasWorked = false;
  #isFailing = false;
  #failedMs = NEVER;
  #reportedMs = NEVER;
  readonly #reportedCauses = new Set<string>();
  #isReported = false;
  #interruptedMs = NEVER;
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

  /** Doubles with each stall, in case the member is only slow: it must be able to finish. */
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

  /** Returns whether the interruption counts as a failure. A single one, as at a change of leader, does not. */
  interrupted(nowMs: number): boolean {
    const isRepeated = this.#isInterrupted || nowMs - this.#interruptedMs < RECOVERY_MS;
    [this.#interruptedMs, this.#isInterrupted] = [nowMs, true];
    return isRepeated;
  }

  /** Returns whether to log it: the first time, and after a failure that was logged. */
  worked(): boolean {
    const shouldReport = !this.#hasWorked || this.#isReported;
    this.#hasWorked = true;
    this.#isFailing = this.#isReported = this.#isInterrupted = false;
    this.#stalls = 0;
    return shouldReport;
  }

  /** Messages that differ only in numbers, such as the free space, have the same cause. */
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
