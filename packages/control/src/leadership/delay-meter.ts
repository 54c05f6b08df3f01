/**
 * Measures a member's own delays in four signals: its event loop, WAL syncs, backend commits and applying entries. It
 * is given durations and ticks, and reads no clock.
 *
 * A plain average would let one long stall look like lasting slowness. So time is divided into slots. Each signal
 * yields one value for each slot in which it had work, and the last ten values are kept. A single stall of the process,
 * however long, is one value.
 */
import { type Delays, type LeaderPolicyOptions, SIGNALS, type Signal } from "./options.ts";

const KEPT_VALUES = 10;
const SUSTAINED_VALUES = 7;
/** Values expire after this many slots. An idle disk yields no new values that would replace them. */
const EXPIRY_SLOTS = 60;

export const NO_DELAYS: Delays = { loop: 0, wal: 0, commit: 0, apply: 0 };

/** The member's unfinished work, read at each tick. */
export type PendingWork = {
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** How long the WAL has had appends without finishing one. */
  readonly logWaitMs: number;
  /** When the backend's commit in progress began; undefined without one. */
  readonly commitStartedMs: number | undefined;
};

class Series {
  /** The sum of the open slot's durations, each multiplied by its weight. */
  #sum = 0;
  /** The sum of those weights. It is 0 if nothing has finished in the open slot. */
  #weight = 0;
  /** The longest wait of unfinished work in the open slot. Without it, a hung disk would yield no value. */
  #atLeastMs = 0;
  /** The values of closed slots, oldest first. There are at most `KEPT_VALUES`. */
  #values: { readonly slot: number; readonly ms: number }[] = [];

  add(ms: number, weight: number): void {
    this.#sum += ms * weight;
    this.#weight += weight;
  }

  /** Sets a lower bound for the value of this slot. */
  raise(ms: number): void {
    this.#atLeastMs = Math.max(this.#atLeastMs, ms);
  }

  discardSlot(): void {
    this.#sum = this.#weight = this.#atLeastMs = 0;
  }

  /** Ends a slot. Returns the kept values, largest first. */
  close(slot: number): number[] {
    const meanMs = this.#weight > 0 ? this.#sum / this.#weight : 0;
    if (this.#weight > 0 || this.#atLeastMs > 0) this.#values.push({ slot, ms: Math.max(meanMs, this.#atLeastMs) });
    this.discardSlot();
    this.#values = this.#values.slice(-KEPT_VALUES).filter((value) => slot - value.slot < EXPIRY_SLOTS);
    return this.#values.map(({ ms }) => Math.round(ms)).sort((a, b) => b - a);
  }
}

export class DelayMeter {
  /** For each signal, the delay reached in seven of the last ten values. It decides whether this member is slow. */
  sustained: Delays = NO_DELAYS;
  /**
   * For each signal, the delay reached in the worst quarter of the values, which is never below `sustained`. Peers
   * compare their own delays with it.
   */
  recent: Delays = NO_DELAYS;
  readonly #options: Pick<LeaderPolicyOptions, "tickMs" | "slotMs" | "floorsMs">;
  readonly #series: Readonly<Record<Signal, Series>> = {
    loop: new Series(),
    wal: new Series(),
    commit: new Series(),
    apply: new Series(),
  };
  /** The time of the last tick. It is undefined before the first. */
  #tickedMs: number | undefined;
  /**
   * The commit index at an earlier tick, and the time of that tick. The apply delay is the time that passes until this
   * index is applied.
   */
  #applyGoal = { index: 0, sinceMs: 0 };

  constructor(options: Pick<LeaderPolicyOptions, "tickMs" | "slotMs" | "floorsMs">) {
    this.#options = options;
  }

  /** A sync of the WAL has finished. */
  synced(ms: number): void {
    this.#series.wal.add(ms, 1);
  }

  /** A commit of the backend has finished. */
  committed(ms: number): void {
    this.#series.commit.add(ms, 1);
  }

  /** Forgets the disk's delays of the current slot, because the member itself keeps the disk busy. */
  excuseDisk(): void {
    this.#series.wal.discardSlot();
    this.#series.commit.discardSlot();
  }

  /** Samples the work in progress. Returns true if a slot is over; `closeSlot` must follow. */
  tick(nowMs: number, work: PendingWork): boolean {
    const { tickMs, slotMs, floorsMs } = this.#options;
    const { loop, wal, commit, apply } = this.#series;
    const beforeMs = this.#tickedMs ?? nowMs;
    this.#tickedMs = nowMs;
    // Weight the delay by the elapsed time, because a request is more likely to arrive during a long stall.
    loop.add(Math.max(0, nowMs - beforeMs - tickMs), nowMs - beforeMs);
    // Unfinished operations count only once they have taken as long as the signal's floor.
    if (work.logWaitMs >= floorsMs.wal) wal.raise(work.logWaitMs);
    const commitMs = nowMs - (work.commitStartedMs ?? nowMs);
    if (commitMs >= floorsMs.commit) commit.raise(commitMs);
    if (work.appliedIndex >= this.#applyGoal.index) this.#applyGoal = { index: work.commitIndex, sinceMs: nowMs };
    apply.add(0, 1);
    apply.raise(nowMs - this.#applyGoal.sinceMs);
    return Math.floor(nowMs / slotMs) > Math.floor(beforeMs / slotMs);
  }

  /** Ends the current slot, and recomputes `sustained` and `recent`. */
  closeSlot(nowMs: number): void {
    const slot = Math.floor(nowMs / this.#options.slotMs);
    const sustained = { ...NO_DELAYS };
    const recent = { ...NO_DELAYS };
    for (const signal of SIGNALS) {
      const values = this.#series[signal].close(slot);
      sustained[signal] = values[SUSTAINED_VALUES - 1] ?? 0;
      recent[signal] = values[Math.floor(values.length / 4)] ?? 0;
    }
    this.sustained = sustained;
    this.recent = recent;
  }
}
