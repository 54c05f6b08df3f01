/**
 * Keeps automatic transfers from passing the leadership around, as they would if the load of leading is what makes a
 * member slow. A back-off in each member would not do that, because each transfer is decided by another leader.
 *
 * So a member records its own transfers and merges what its peers report, and a new leader continues the back-off of
 * the old one. Elections and hand-overs at a stop are not recorded: a rolling restart must not keep a slow leader in
 * place.
 */
import type { LeaderTuning } from "./options.ts";

export const TRANSFER_REASONS = ["slow", "priority", "stall"] as const;
export type TransferReason = (typeof TRANSFER_REASONS)[number];

/** A leader that steps down in a stall counts as slow, so both share one back-off, also with earlier releases. */
export const TRANSFER_KINDS = ["slow", "priority", "manual"] as const;
export type TransferKind = (typeof TRANSFER_KINDS)[number];

/** For each kind, the number of transfers in a row and the age of the last. Ages need no common clock. */
export type RecentTransfers = { [Kind in TransferKind]?: { readonly count: number; readonly agoMs: number } };

type Streak = { readonly count: number; readonly lastMs: number };

const NO_STREAK: Streak = { count: 0, lastMs: Number.NEGATIVE_INFINITY };
const MAX_DOUBLINGS = 2;

export class TransferHistory {
  readonly #tuning: LeaderTuning;
  /**
   * For each kind, the transfers in a row and the time of the last. An entry may have expired, which `#streak` checks.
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

  /** @param requestedMs when the report was requested. With the time of its arrival, each copy would look newer. */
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

  /** @param wasSlowBefore the leader was slow before it began to lead, so an operator who chose it may have known. */
  allowsSlow(nowMs: number, wasSlowBefore: boolean): boolean {
    const { firstBackoffMs, longBackoffMs } = this.#tuning;
    if (wasSlowBefore && nowMs - this.#streaks.manual.lastMs < 2 * firstBackoffMs) return false;
    const { count, lastMs } = this.#streak("slow", nowMs);
    // A transfer for priority never delays the first transfer for health, but it counts towards the second.
    const extra = count > 0 && nowMs - this.#streaks.priority.lastMs < longBackoffMs ? 1 : 0;
    return nowMs - lastMs >= this.#backoffMs(count + extra);
  }

  allowsPriority(nowMs: number): boolean {
    if (nowMs - this.#streaks.manual.lastMs < this.#tuning.manualHoldMs) return false;
    const { count, lastMs } = this.#streak("priority", nowMs);
    return nowMs - lastMs >= this.#backoffMs(count) && !this.isAfterSlowness(nowMs);
  }

  /** A member that was slow as the leader may look healthy as a follower, so priorities rest for a long pause. */
  isAfterSlowness(nowMs: number): boolean {
    const { count, lastMs } = this.#streak("slow", nowMs);
    return nowMs - lastMs < this.#backoffMs(count + 1);
  }

  /** A streak ends when the pause that one more transfer would cause has passed twice. */
  #streak(kind: TransferKind, nowMs: number): Streak {
    const streak = this.#streaks[kind];
    return nowMs - streak.lastMs < 2 * this.#backoffMs(streak.count + 1) ? streak : NO_STREAK;
  }

  #backoffMs(count: number): number {
    const { firstBackoffMs, longBackoffMs } = this.#tuning;
    return count < 2 ? firstBackoffMs : longBackoffMs * 2 ** Math.min(count - 2, MAX_DOUBLINGS);
  }
}
