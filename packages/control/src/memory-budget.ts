/**
 * Decides the level of one kind of memory, so that a member refuses new data before it runs out. Comparing each sample
 * with a threshold would refuse writes because of garbage. A sample is only an upper bound: any sample may lower the
 * level, but only one taken after a full collection may raise it.
 *
 *     level      is entered when                   is left for a lower one when
 *     high       the usage reaches its threshold   the usage is `HYSTERESIS` below that
 *     exhausted  the usage reaches its threshold   the same, or the data has shrunk, or freeing it needs a write
 *
 * Otherwise the level is "ok", as it always is while the data takes only a small part of the memory.
 */
import { assert } from "@quorate/base";
import { MEMORY_LEVELS, type MemoryLevel } from "./member-status.ts";
import type { MemoryUsage } from "./ports.ts";

/** The shares of the limit at which the levels begin. */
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
/** The factor by which `dataBytes` may underestimate growth without a threshold being overrun. */
const ESTIMATE_MARGIN = 3;
/** The least change of the data, as a share of the limit, that justifies another collection. */
const MIN_CHANGE = 0.01;
/**
 * Tombstones of the current revision can be compacted only after another write. Up to this share of the limit may be
 * written for that purpose.
 */
const MAX_CREDIT = 0.05;

export class MemoryBudget {
  readonly #thresholds: Thresholds;
  /** The current level. Only `measure` raises it. */
  #level: MemoryLevel = "ok";
  /** The usage after the last collection, or when the level last fell. */
  #measured: MemoryUsage | undefined;
  /** With at most this much data the level is not "exhausted". It is 0 until the first refusal under this limit. */
  #shrunkBytes = 0;
  /**
   * The range of data sizes in which writes are allowed so that pinned tombstones can be compacted. It is cleared when
   * the data falls below `fromBytes`, which shows that they were freed.
   */
  #credit: { readonly fromBytes: number; readonly toBytes: number } | undefined;

  constructor(thresholds: Thresholds) {
    assert(thresholds.high < thresholds.exhausted, "the warning comes before the refusal");
    this.#thresholds = thresholds;
  }

  get level(): MemoryLevel {
    return this.#level;
  }

  /** Takes a sample that may include garbage. */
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

  /** Takes a sample without garbage. */
  measure(usage: MemoryUsage): void {
    const level = this.#levelOf(usage);
    if (level === "exhausted" && this.#level !== "exhausted")
      this.#shrunkBytes = Math.max(this.#shrunkBytes, SHRUNK_SHARE * usage.dataBytes);
    this.#level = level;
    this.#measured = usage;
  }

  /**
   * Whether measuring after a garbage collection could raise the level. After the first measurement, the data must have
   * changed enough, so that garbage alone does not trigger repeated collections.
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
