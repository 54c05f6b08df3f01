/**
 * Applies a cluster-wide back-off to automatic leadership transfers. If the work of leading is what makes a member
 * slow, every new leader would otherwise pass the leadership on. A separate back-off in each member would not prevent
 * that, because a different member starts each transfer.
 *
 * So each member records its own transfers, and merges in the transfers that its peers report. A new leader thus
 * continues the old leader's back-off. Elections are not recorded, and neither are transfers during a shutdown.
 * Otherwise a rolling restart would build up a back-off that keeps a slow leader in place.
 */
import type { LeaderTuning } from "./options.ts";

export const TRANSFER_REASONS = ["slow", "priority", "stall"] as const;
export type TransferReason = (typeof TRANSFER_REASONS)[number];

/**
 * The kinds of leadership transfer that have a back-off. A leader that steps down because it cannot commit records that
 * as "slow", so that the same back-off applies and earlier releases understand the report.
 */
export const TRANSFER_KINDS = ["slow", "priority", "manual"] as const;
export type TransferKind = (typeof TRANSFER_KINDS)[number];

/**
 * For each kind of leadership transfer, how many happened in a row, and how long ago the last one was. Members send an
 * age instead of a time, because their clocks differ.
 */
export type RecentTransfers = { [Kind in TransferKind]?: { readonly count: number; readonly agoMs: number } };

type Streak = { readonly count: number; readonly lastMs: number };

const NO_STREAK: Streak = { count: 0, lastMs: Number.NEGATIVE_INFINITY };
const MAX_DOUBLINGS = 2;

export class TransferHistory {
  readonly #tuning: LeaderTuning;
  /**
   * For each kind of transfer, how many happened in a row, and when. Read it through `#streak`, which checks expiry.
   */
  readonly #streaks: Record<TransferKind, Streak> = { slow: NO_STREAK, priority: NO_STREAK, manual: NO_STREAK };

  constructor(tuning: LeaderTuning) {
    this.#tuning = tuning;
  }

  record(kind: TransferKind, nowMs: number): void {
    this.#streaks[kind] = { count: this.#streak(kind, nowMs).count + 1, lastMs: nowMs };
  }

  report(nowMs: number): RecentTransfers {
    const recent: RecentTransfers = {};
    for (const kind of TRANSFER_KINDS) {
      const { count, lastMs } = this.#streak(kind, nowMs);
      if (count > 0) recent[kind] = { count, agoMs: Math.ceil(nowMs - lastMs) };
    }
    return recent;
  }

  /**
   * Merges the transfers that a peer reports.
   * @param requestedMs When the report was requested. Counting ages from its arrival would make a transfer look more
   *   recent each time that it is passed on.
   */
  merge(recent: RecentTransfers, requestedMs: number): void {
    for (const kind of TRANSFER_KINDS) {
      const theirs = recent[kind];
      if (theirs === undefined) continue;
      const { count, lastMs } = this.#streak(kind, requestedMs);
      this.#streaks[kind] = {
        count: Math.max(count, theirs.count),
        lastMs: Math.max(lastMs, requestedMs - theirs.agoMs),
      };
    }
  }

  /**
   * Returns true if the back-off allows a slow leader to transfer its leadership now.
   * @param wasSlowBefore The member was already slow when it became leader, so an operator may have chosen it
   * knowingly.
   */
  allowsSlow(nowMs: number, wasSlowBefore: boolean): boolean {
    const { firstBackoffMs, longBackoffMs } = this.#tuning;
    if (wasSlowBefore && nowMs - this.#streaks.manual.lastMs < 2 * firstBackoffMs) return false;
    const { count, lastMs } = this.#streak("slow", nowMs);
    // A recent transfer to a member with a higher priority adds one step to the back-off. It does not delay the first
    // transfer away from a slow leader.
    const extra = count > 0 && nowMs - this.#streaks.priority.lastMs < longBackoffMs ? 1 : 0;
    return nowMs - lastMs >= this.#backoffMs(count + extra);
  }

  allowsPriority(nowMs: number): boolean {
    if (nowMs - this.#streaks.manual.lastMs < this.#tuning.manualHoldMs) return false;
    const { count, lastMs } = this.#streak("priority", nowMs);
    return nowMs - lastMs >= this.#backoffMs(count) && !this.isAfterSlowness(nowMs);
  }

  /**
   * Returns true if a slow leader was replaced recently. Priorities are then ignored, because that member may look
   * healthy as a follower and would get the leadership back.
   */
  isAfterSlowness(nowMs: number): boolean {
    const { count, lastMs } = this.#streak("slow", nowMs);
    return nowMs - lastMs < this.#backoffMs(count + 1);
  }

  /**
   * Returns how many transfers of this kind happened in a row. The count is forgotten after a quiet period, which is
   * twice the back-off that one more transfer would cause.
   */
  #streak(kind: TransferKind, nowMs: number): Streak {
    const streak = this.#streaks[kind];
    return nowMs - streak.lastMs < 2 * this.#backoffMs(streak.count + 1) ? streak : NO_STREAK;
  }

  #backoffMs(count: number): number {
    const { firstBackoffMs, longBackoffMs } = this.#tuning;
    return count < 2 ? firstBackoffMs : longBackoffMs * 2 ** Math.min(count - 2, MAX_DOUBLINGS);
  }
}
