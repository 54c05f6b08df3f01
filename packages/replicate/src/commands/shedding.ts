/**
 * Notices an overload, and decides which waiting commands are refused during it.
 *
 * Commands leave a queue in order. So under a lasting overload, each leaves just before its caller gives up, and none
 * finishes in time. Refusing the old ones prevents that. But a prediction could also refuse a burst that would have
 * finished. So we act only once calls have failed:
 *
 * - Calls time out in a long queue, although commands are being applied. The replica is then overloaded.
 * - Work is wasted: commands wait in a long queue, and are applied after their callers have given up. That halves the
 *   target. At first the replica is only wary and refuses nothing, because a program may just have cancelled one batch.
 *   If later commands are wasted too, it is overloaded.
 *
 * A signal is no deadline, and the timeout of one call says nothing about more patient ones. So even then, a command is
 * refused only if a call with at least its timeout has timed out.
 *
 * The replica is calm again after one timeout without waste or refusals, or once it has been idle for a moment.
 */

/** Finished commands are judged once there are this many and this much time has passed. */
const MIN_SAMPLES = 4;
const PERIOD_MS = 500;
const WASTED_SHARE = 0.25;
/** A shorter target would leave the cluster idle between two turns of a busy event loop. */
const MIN_TARGET_MS = 50;
/** The target grows by this share of the passing time, in case the callers have become more patient. */
const GROWTH = 1 / 32;

export type Finished = {
  readonly sentMs: number;
  /** The time from the call until the command was applied, without the distance. */
  readonly queuedMs: number;
  /** How long the caller waited, if it has given up. */
  readonly patienceMs: number | undefined;
};

export class Shedding {
  readonly #timeoutMs: number;
  #state: "calm" | "wary" | "overloaded" = "calm";
  #targetMs: number;
  /** When the target was last shortened. Commands that were sent before say nothing about the new one. */
  #shortenedMs = Number.NEGATIVE_INFINITY;
  /** When a command was last wasted or refused, and when this replica last had any. */
  #troubleMs = 0;
  #busyMs = 0;
  #tickedMs = 0;
  #timedOutMs = Number.NEGATIVE_INFINITY;
  /** The longest timeout that a call has reached since the replica was last calm. */
  #missedMs = 0;
  /** The `queuedMs` of the last finished command. */
  #queuedMs = 0;
  /** The commands since the last judgement. `patienceMs` is the sum of the times that the wasted ones were awaited. */
  #samples = { sinceMs: 0, all: 0, wasted: 0, patienceMs: 0 };

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#targetMs = timeoutMs / 2;
  }

  get isCalm(): boolean {
    return this.#state === "calm";
  }

  /** Returns how long a command that has waited this long for its turn should spend in raft at most. */
  targetMs(waitedMs: number): number {
    return Math.min(this.#targetMs, Math.max(0.8 * (this.#timeoutMs - waitedMs), this.#timeoutMs / 8));
  }

  /** Returns true if a command that has waited this long for its turn is to be refused. */
  refuses(waitedMs: number, timeoutMs: number, nowMs: number): boolean {
    if (this.#state !== "overloaded" || timeoutMs > this.#missedMs || waitedMs <= timeoutMs / 2) return false;
    this.#troubleMs = nowMs;
    return true;
  }

  finished({ sentMs, queuedMs, patienceMs }: Finished, nowMs: number): void {
    // Some callers give up sooner than even an idle cluster responds. No refusal would help them.
    const longMs = this.#state === "overloaded" ? 3 * MIN_TARGET_MS : this.#timeoutMs / 8;
    const isWasted = patienceMs !== undefined && queuedMs > longMs;
    this.#busyMs = nowMs;
    this.#queuedMs = queuedMs;
    if (isWasted) this.#troubleMs = nowMs;
    if (sentMs < this.#shortenedMs) return;
    if (this.#samples.all++ === 0) this.#samples.sinceMs = nowMs;
    if (!isWasted) return;
    this.#samples.wasted++;
    this.#samples.patienceMs += patienceMs;
  }

  timedOut(timeoutMs: number, nowMs: number): void {
    this.#missedMs = Math.max(this.#missedMs, timeoutMs);
    this.#timedOutMs = nowMs;
  }

  /** @param isBusy true if any command is waiting or in flight. */
  tick(isBusy: boolean, nowMs: number): void {
    if (isBusy) this.#busyMs = nowMs;
    if (this.#state === "overloaded")
      this.#targetMs = Math.min(this.#targetMs + GROWTH * (nowMs - this.#tickedMs), this.#timeoutMs / 4);
    this.#tickedMs = nowMs;
    this.#judge(nowMs);
    if (nowMs <= this.#troubleMs + this.#timeoutMs && nowMs <= this.#busyMs + PERIOD_MS) return;
    this.#state = "calm";
    this.#missedMs = 0;
    this.#targetMs = this.#timeoutMs / 2;
  }

  #judge(nowMs: number): void {
    const { sinceMs, all, wasted, patienceMs } = this.#samples;
    if (all < MIN_SAMPLES || nowMs < sinceMs + PERIOD_MS) return;
    this.#samples = { sinceMs: 0, all: 0, wasted: 0, patienceMs: 0 };
    // After an outage calls time out too, but the queue is gone by the end of the period.
    const isQueueFull = this.#timedOutMs >= sinceMs && this.#queuedMs > this.#timeoutMs / 2;
    if (isQueueFull && this.#state !== "overloaded") return this.#enter("overloaded", this.#timeoutMs / 4, nowMs);
    if (wasted < WASTED_SHARE * all) return;
    if (this.isCalm) return this.#enter("wary", this.#timeoutMs / 4, nowMs);
    // A command may wait for half of its caller's time, and spend one target in raft. That leaves another to spare.
    this.#enter("overloaded", Math.min(this.#targetMs / 2, patienceMs / wasted / 4), nowMs);
  }

  #enter(state: "wary" | "overloaded", targetMs: number, nowMs: number): void {
    this.#state = state;
    this.#targetMs = Math.max(targetMs, MIN_TARGET_MS);
    this.#shortenedMs = nowMs;
    this.#troubleMs = nowMs;
  }
}
