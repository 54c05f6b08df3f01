/**
 * Measures four kinds of delay in a member, called signals: event loop lag, WAL syncs, backend commits and applying
 * entries. The caller supplies all durations and times, so the meter reads no clock.
 *
 * A plain average would make one long stall look like lasting slowness. So time is divided into intervals, called
 * slots. Each signal yields one average per slot, unless there was nothing to measure. The last ten averages are kept.
 * A single stall of the process thus affects only one average, however long the stall lasts.
 */
import { type Delays, type LeaderPolicyOptions, SIGNALS, type Signal } from "./options.ts";
import { SyncTimes } from "./sync-times.ts";

const KEPT_VALUES = 10;
const SUSTAINED_VALUES = 7;
/**
 * An average expires after this many slots. An idle disk yields no new averages, so old ones would otherwise stay
 * forever.
 */
const EXPIRY_SLOTS = 60;

export const NO_DELAYS: Delays = { loop: 0, wal: 0, commit: 0, apply: 0 };

/** The member's unfinished work, read at each tick. */
export type PendingWork = {
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** How long writes to the WAL have been pending without any of them finishing. */
  readonly logWaitMs: number;
  /** When the running backend commit began, or undefined if no commit is running. */
  readonly commitStartedMs: number | undefined;
};

class Series {
  /** The weighted sum of the durations measured in the current slot (one averaging interval). */
  #sum = 0;
  /** The sum of the weights in `#sum`. It is 0 if no operation has finished in the current interval. */
  #weight = 0;
  /**
   * The longest wait of an unfinished operation in the current interval. Without it, a hung disk would show no delay.
   */
  #atLeastMs = 0;
  /** The average delay in each past slot (averaging interval), oldest first. There are at most `KEPT_VALUES`. */
  #values: { readonly slot: number; readonly ms: number }[] = [];

  /** The newest average that has not expired, or 0. */
  get latestMs(): number {
    return this.#values.at(-1)?.ms ?? 0;
  }

  add(ms: number, weight: number): void {
    this.#sum += ms * weight;
    this.#weight += weight;
  }

  /** Makes the delay that is recorded for the current averaging interval at least `ms`. */
  raise(ms: number): void {
    this.#atLeastMs = Math.max(this.#atLeastMs, ms);
  }

  discardSlot(): void {
    this.#sum = this.#weight = this.#atLeastMs = 0;
  }

  /** Ends the current slot (averaging interval). Returns the average delays of the recent slots, largest first. */
  close(slot: number): number[] {
    const meanMs = this.#weight > 0 ? this.#sum / this.#weight : 0;
    if (this.#weight > 0 || this.#atLeastMs > 0) this.#values.push({ slot, ms: Math.max(meanMs, this.#atLeastMs) });
    this.discardSlot();
    this.#values = this.#values.slice(-KEPT_VALUES).filter((value) => slot - value.slot < EXPIRY_SLOTS);
    return this.#values.map(({ ms }) => Math.round(ms)).sort((a, b) => b - a);
  }
}

export class DelayMeter {
  /**
   * For each kind of delay, the value reached in seven of the last ten averaging intervals. It decides whether this
   * member is slow. A pause of the process fills only one interval, and seven leave time for a transfer within 15 s.
   */
  sustained: Delays = NO_DELAYS;
  /**
   * For each kind of delay, the value reached in the worst quarter of the recent averaging intervals. It is never below
   * `sustained`. Peers compare their own delays with it. If members on shared storage slow down together, a peer's
   * value thus rises before a member finds itself slow.
   */
  recent: Delays = NO_DELAYS;
  readonly #options: Pick<LeaderPolicyOptions, "tickMs" | "slotMs" | "floorsMs">;
  readonly #series: Readonly<Record<Signal, Series>> = {
    loop: new Series(),
    wal: new Series(),
    commit: new Series(),
    apply: new Series(),
  };
  readonly #syncs = new SyncTimes();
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

  /** The newest average of each kind of delay. A slowdown shows here seconds before it shows in `recent`. */
  get latest(): Delays {
    const { loop, wal, commit, apply } = this.#series;
    return { loop: loop.latestMs, wal: wal.latestMs, commit: commit.latestMs, apply: apply.latestMs };
  }

  /** How long the syncs of the WAL usually take while they are slow, whatever the peers' do. Otherwise it is 0. */
  get slowSyncMs(): number {
    return this.#syncs.slowMs(this.#slot);
  }

  get #slot(): number {
    return Math.floor((this.#tickedMs ?? 0) / this.#options.slotMs);
  }

  /** A sync of the WAL has finished. */
  synced(ms: number): void {
    this.#series.wal.add(ms, 1);
    this.#syncs.add(this.#slot, ms);
  }

  /** A commit of the backend has finished. */
  committed(ms: number): void {
    this.#series.commit.add(ms, 1);
  }

  /** Discards the disk delays of the current averaging interval. Used while a defragmentation keeps the disk busy. */
  excuseDisk(): void {
    this.#series.wal.discardSlot();
    this.#series.commit.discardSlot();
    // The last tick may have begun a new slot.
    this.#syncs.discardFrom(this.#slot - 1);
  }

  /** Discards the delays that a full disk causes. Writes then wait for space, which says nothing about their speed. */
  excuseFullDisk(): void {
    this.excuseDisk();
    this.#series.apply.discardSlot();
  }

  /**
   * Samples the work in progress. Returns true if an averaging interval has ended; the caller must then call
   * `closeSlot`.
   */
  tick(nowMs: number, work: PendingWork): boolean {
    const { tickMs, slotMs, floorsMs } = this.#options;
    const { loop, wal, commit, apply } = this.#series;
    const beforeMs = this.#tickedMs ?? nowMs;
    this.#tickedMs = nowMs;
    // Weight the delay by the elapsed time, because a request is more likely to arrive during a long stall.
    loop.add(Math.max(0, nowMs - beforeMs - tickMs), nowMs - beforeMs);
    // An unfinished disk operation counts only once it has taken long enough to be considered slow (`floorsMs`).
    if (work.logWaitMs >= floorsMs.wal) wal.raise(work.logWaitMs);
    const commitMs = nowMs - (work.commitStartedMs ?? nowMs);
    if (commitMs >= floorsMs.commit) commit.raise(commitMs);
    if (work.appliedIndex >= this.#applyGoal.index) this.#applyGoal = { index: work.commitIndex, sinceMs: nowMs };
    apply.add(0, 1);
    apply.raise(nowMs - this.#applyGoal.sinceMs);
    return Math.floor(nowMs / slotMs) > Math.floor(beforeMs / slotMs);
  }

  /** Ends the current slot (averaging interval), and recomputes `sustained` and `recent`. */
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
