/**
 * Rates the usage of one kind of memory as "ok", "high" or "exhausted", so that a member can refuse new data before it
 * runs out of memory.
 *
 * An ordinary sample includes garbage, so it is only an upper bound and must not cause writes to be refused. Any sample
 * may therefore lower the level, but only a sample taken after a full garbage collection may raise the level.
 *
 * The levels "high" and "exhausted" each begin when the usage reaches a threshold, and end when the usage has fallen
 * well below that threshold. "exhausted" also ends in two other cases:
 *
 * - The data has shrunk considerably.
 * - Deleted keys can be freed only after another write.
 *
 * While the data takes only a small part of the memory, the level is always "ok".
 */
import { assert } from "@quorate/base";
import { MEMORY_LEVELS, type MemoryLevel } from "../peers/member-status.ts";
import type { MemoryUsage } from "../ports.ts";

/** The fractions of the memory limit at which the usage counts as "high" and as "exhausted". */
export type Thresholds = { readonly high: number; readonly exhausted: number };

/** Usage must fall this share of the limit below a level's threshold to leave that level. */
const HYSTERESIS = 0.05;
/**
 * If data takes less than this share of the limit, something else fills the memory, and refusing writes would not help.
 */
const MIN_DATA_SHARE = 0.1;
/**
 * Writes are accepted again once the data has shrunk to this share of its size at the first refusal. The usage alone
 * may never fall, because allocators keep freed memory.
 */
const SHRUNK_SHARE = 0.8;
/** A safety factor for scheduling measurements: real memory usage may grow this many times as fast as `dataBytes`. */
const ESTIMATE_MARGIN = 3;
/** Another garbage collection is forced only after the data size has changed by this share of the memory limit. */
const MIN_CHANGE = 0.01;
/**
 * Keys that were deleted in the current revision can be compacted away only after another write. To allow that, up to
 * this share of the memory limit may be written even while memory is exhausted.
 */
const MAX_CREDIT = 0.05;

export class MemoryBudget {
  readonly #thresholds: Thresholds;
  /** The current level. Only `measure` raises it. */
  #level: MemoryLevel = "ok";
  /** The memory usage after the last forced garbage collection, or when `#level` last fell. */
  #measured: MemoryUsage | undefined;
  /**
   * Once the data has shrunk to this size, writes are accepted again whatever the memory usage. It is 0 until writes
   * are first refused, and is reset when the memory limit changes.
   */
  #shrunkBytes = 0;
  /**
   * Allows some writes while memory is exhausted, because just-deleted keys can be compacted away only after another
   * write. The data may grow to `toBytes`. The allowance ends when the data falls below `fromBytes`, which shows that
   * the deleted keys were freed.
   */
  #credit: { readonly fromBytes: number; readonly toBytes: number } | undefined;

  constructor(thresholds: Thresholds) {
    assert(thresholds.high < thresholds.exhausted, "the warning comes before the refusal");
    this.#thresholds = thresholds;
  }

  get level(): MemoryLevel {
    return this.#level;
  }

  /** Records a memory sample that may include garbage. Such a sample can lower the level, but never raises it. */
  observe(usage: MemoryUsage): void {
    if (usage.limitBytes !== this.#measured?.limitBytes) {
      this.#measured = undefined;
      this.#shrunkBytes = 0;
    }
    this.#updateCredit(usage);
    const level = this.#levelOf(usage);
    if (rank(level) >= rank(this.#level)) return;
    this.#level = level;
    this.#measured = usage;
  }

  /** Sets the level from a memory sample that was taken after a full garbage collection. */
  measure(usage: MemoryUsage): void {
    const level = this.#levelOf(usage);
    if (level === "exhausted" && this.#level !== "exhausted")
      this.#shrunkBytes = Math.max(this.#shrunkBytes, SHRUNK_SHARE * usage.dataBytes);
    this.#level = level;
    this.#measured = usage;
  }

  /**
   * Returns true if the usage may have crossed the next threshold, so that it is worth forcing a garbage collection to
   * measure it. After the first measurement, the data size must also have changed enough, so that garbage alone does
   * not trigger repeated collections.
   */
  mayRise(usage: MemoryUsage): boolean {
    if (rank(this.#levelOf(usage)) <= rank(this.#level)) return false;
    if (this.#measured === undefined) return true;
    const threshold = this.#level === "ok" ? this.#thresholds.high : this.#thresholds.exhausted;
    const headroom = threshold * usage.limitBytes - this.#measured.usedBytes;
    const change = Math.abs(usage.dataBytes - this.#measured.dataBytes);
    return change >= Math.max(headroom / ESTIMATE_MARGIN, MIN_CHANGE * usage.limitBytes);
  }

  #updateCredit({ dataBytes, limitBytes, pinnedBytes = 0 }: MemoryUsage): void {
    const bytes = Math.min(pinnedBytes, MAX_CREDIT * limitBytes);
    if (bytes >= MIN_CHANGE * limitBytes)
      this.#credit = { fromBytes: dataBytes - bytes / 2, toBytes: dataBytes + bytes };
    else if (dataBytes < (this.#credit?.fromBytes ?? 0)) this.#credit = undefined;
  }

  #levelOf({ usedBytes, limitBytes, dataBytes }: MemoryUsage): MemoryLevel {
    if (dataBytes < MIN_DATA_SHARE * limitBytes) return "ok";
    const reaches = (level: keyof Thresholds): boolean =>
      usedBytes >= (this.#thresholds[level] - (rank(this.#level) >= rank(level) ? HYSTERESIS : 0)) * limitBytes;
    if (reaches("exhausted") && dataBytes > Math.max(this.#shrunkBytes, this.#credit?.toBytes ?? 0)) return "exhausted";
    return reaches("high") ? "high" : "ok";
  }
}

export function rank(level: MemoryLevel): number {
  return MEMORY_LEVELS.indexOf(level);
}
