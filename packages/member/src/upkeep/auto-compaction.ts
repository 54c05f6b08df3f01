/**
 * Automatic compaction (etcd's compactor). The leader keeps the history of a configured period, or a configured number
 * of revisions, and compacts the rest. This file only chooses the revision. The compaction request then goes through
 * the raft log, like a client's request.
 */
/** How often the revision mode compacts. */
const REVISION_INTERVAL_MS = 5 * 60_000;
const HOUR_MS = 60 * 60_000;
/** How many times the periodic mode samples the current revision between two compactions. */
const SAMPLES_PER_INTERVAL = 10;

export type AutoCompactionOptions =
  | { readonly mode: "off" }
  | { readonly mode: "periodic"; readonly retentionMs: number }
  | { readonly mode: "revision"; readonly retention: number };

export class AutoCompaction {
  readonly #options: AutoCompactionOptions;
  readonly #intervalMs: number;
  readonly #samplesKept: number;
  /** The sampled revisions, oldest first. */
  #samples: number[] = [];
  #sampledMs: number | undefined;
  #compactedMs: number | undefined;
  #lastRev = 0;

  constructor(options: AutoCompactionOptions) {
    this.#options = options;
    const retentionMs = options.mode === "periodic" ? options.retentionMs : HOUR_MS;
    this.#intervalMs = options.mode === "revision" ? REVISION_INTERVAL_MS : Math.min(retentionMs, HOUR_MS);
    this.#samplesKept = Math.ceil((SAMPLES_PER_INTERVAL * retentionMs) / this.#intervalMs) + 1;
  }

  /**
   * Returns the revision to compact to now, if any. Followers call it too, so that they have samples if they become the
   * leader.
   */
  tick(nowMs: number, currentRev: number, isLeader: boolean): number | undefined {
    if (this.#options.mode === "off") return undefined;
    if (this.#options.mode === "revision")
      return this.#byRevision(nowMs, currentRev - this.#options.retention, isLeader);
    return this.#byTime(nowMs, currentRev, isLeader);
  }

  #byRevision(nowMs: number, rev: number, isLeader: boolean): number | undefined {
    this.#sampledMs ??= nowMs;
    if (nowMs - this.#sampledMs < this.#intervalMs) return undefined;
    this.#sampledMs = nowMs;
    return isLeader && rev > 0 ? this.#once(rev) : undefined;
  }

  #byTime(nowMs: number, currentRev: number, isLeader: boolean): number | undefined {
    if (this.#sampledMs !== undefined && nowMs - this.#sampledMs < this.#intervalMs / SAMPLES_PER_INTERVAL)
      return undefined;
    this.#sampledMs = nowMs;
    this.#compactedMs ??= nowMs;
    this.#samples.push(currentRev);
    if (this.#samples.length < this.#samplesKept) return undefined;
    if (this.#samples.length > this.#samplesKept) this.#samples.shift();
    if (!isLeader || nowMs - this.#compactedMs < this.#intervalMs) return undefined;
    this.#compactedMs = nowMs;
    return this.#once(this.#samples[0]!);
  }

  #once(rev: number): number | undefined {
    if (rev === this.#lastRev) return undefined;
    this.#lastRev = rev;
    return rev;
  }
}
