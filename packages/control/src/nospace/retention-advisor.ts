/**
 * Warns when old revisions are filling the quota and nothing compacts them. The flags cannot show this, because a
 * client or another member may be compacting. The size cannot show it either, because a large database may hold only
 * current data.
 *
 * So the advisor waits until the database is half full and has not been compacted for two hours. It then samples a part
 * of the store at each tick, to estimate how much space old revisions take.
 */
import { messageOf } from "@quorate/base";
import { HistorySample, type Store } from "@quorate/mvcc";
import type { BackendPort, Runtime } from "../ports.ts";

export type RetentionPort = { readonly store: () => Store; readonly quotaBytes: () => number };

type Deps = Pick<Runtime, "now" | "logger"> & { readonly backend: Pick<BackendPort, "size"> };

const HOUR_MS = 3_600_000;
/** After this long without a compaction, assume that nothing compacts. Periodic compactions can be an hour apart. */
const UNATTENDED_MS = 2 * HOUR_MS;
/** The estimate and the warning are repeated after an hour, or when the database grows by this share of the quota. */
const GROWTH_PART = 0.05;
/**
 * The advisor warns only if old revisions exceed this share of the used size. The share is low because a row can occupy
 * twice its own size on disk. Rows that add up to a quarter of the database may thus fill half of it.
 */
const MIN_OBSOLETE_PART = 0.25;
const WARNING =
  "old revisions are filling the database, and nothing compacts them; set --auto-compaction-retention=1h on each member";

export class RetentionAdvisor {
  readonly #port: RetentionPort;
  readonly #deps: Deps;
  /** The highest compacted revision, and when this process first saw it. */
  #compaction = { revision: 0, seenMs: Number.NEGATIVE_INFINITY };
  /** The running estimate of how much space old revisions take, if any. */
  #sample: HistorySample | undefined;
  /**
   * The result of the last estimate of the old revisions' size. It is cleared by a compaction, or when the database is
   * less than half full.
   */
  #verdict: { readonly needsRetention: boolean; readonly atMs: number; readonly usedBytes: number } | undefined;

  constructor(port: RetentionPort, deps: Deps) {
    this.#port = port;
    this.#deps = deps;
  }

  get needsRetention(): boolean {
    return this.#verdict?.needsRetention ?? false;
  }

  tick(): void {
    const [store, quotaBytes, nowMs] = [this.#port.store(), this.#port.quotaBytes(), this.#deps.now()];
    if (store.compactRev > this.#compaction.revision) this.#compaction = { revision: store.compactRev, seenMs: nowMs };
    const usedBytes = this.#deps.backend.size().sizeInUseBytes;
    if (2 * usedBytes < quotaBytes || nowMs - this.#compaction.seenMs < UNATTENDED_MS) {
      this.#sample = undefined;
      this.#verdict = undefined;
      return;
    }
    const last = this.#verdict;
    if (last && nowMs - last.atMs < HOUR_MS && usedBytes - last.usedBytes < GROWTH_PART * quotaBytes) return;
    const needsRetention = this.#isMostlyHistory(store, usedBytes);
    if (needsRetention === undefined) return;
    this.#sample = undefined;
    this.#verdict = { needsRetention, atMs: nowMs, usedBytes };
    if (needsRetention)
      this.#deps.logger.warn(WARNING, { "current-db-size-in-use-bytes": usedBytes, "quota-size-bytes": quotaBytes });
  }

  /**
   * Samples some more of the store. Returns true if most of its data is old revisions, or undefined until it is done.
   */
  #isMostlyHistory(store: Store, usedBytes: number): boolean | undefined {
    this.#sample ??= new HistorySample();
    try {
      const estimate = this.#sample.step(store);
      return estimate && estimate.obsoleteBytes > Math.max(estimate.currentBytes, MIN_OBSOLETE_PART * usedBytes);
    } catch (error) {
      // Only log the error. The store's own scan reports damage, and the repair handles it.
      this.#deps.logger.debug("cannot estimate the size of the old revisions", { error: messageOf(error) });
      return false;
    }
  }
}
