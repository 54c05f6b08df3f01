/**
 * Paces a compaction of the key history. This file decides when rows are removed, not which rows.
 *
 * A compaction runs in batches, and pauses between them so that requests can use the event loop and the backend's
 * writer. Each batch is split into slices, and each `Member.step` runs at most one slice.
 *
 * A client's write takes several steps on each member, and a slice could delay every one of those steps. So while
 * clients write, the compaction uses "gentle" slices, which are short and are each followed by a pause.
 */
import { assert } from "@quorate/base";
import { type Effects, stepWithin } from "../events.ts";

/** The most rows that a compaction visits in one slice: the part of its work that one `Member.step` does. */
const SLICE_ROWS = 500;
/** A slice also ends after this time, because a row that is not in the page cache can take a millisecond. */
const SLICE_MS = 5;
/** A gentle slice visits only this many rows. With more, the p99 of writes rises. */
const GENTLE_ROWS = 100;
/** Slices are gentle until this long after the last write. */
const WRITING_MS = 1_000;
/**
 * While clients write, a compaction works for up to `sliceMs` and then pauses for `pauseMs`. It switches to the faster
 * `late` pace once it has run for `EARLY_MS`.
 */
const GENTLE_PACE = { early: { sliceMs: 1, pauseMs: 5 }, late: { sliceMs: SLICE_MS, pauseMs: 1 } } as const;
const EARLY_MS = 10_000;
/** A store with fewer keys is usually compacted before the next write, so earlier writes do not slow it down. */
const FEW_KEYS = 2_000;
/** etcd's default batch size and pause. If an operator has configured a slower pace, no pause is skipped. */
const DEFAULT_BATCH_ROWS = 1_000;
const DEFAULT_PAUSE_MS = 10;
/** A compaction must visit this many rows for each row that clients write, so that it keeps up with any load. */
const ROWS_PER_WRITE = 2;
/**
 * A backend commit copies every page that it changes, so a large commit grows the file. A compaction therefore commits
 * often. Between two commits it visits one batch of rows or this fraction of all keys, whichever is larger.
 */
const COMMIT_SHARE = 1 / 200;
const COMMIT_RETRY_MS = 1;

/** What the schedule needs of the store. */
export type CompactingStore = {
  readonly compacting: boolean;
  /** Rows and keys that compactions have visited. It does not rise while a compaction waits for a read. */
  readonly compactionVisits: number;
  readonly index: { readonly size: number; readonly changes: number };
  readonly stepCompaction: (budget: number, isOver: () => boolean) => boolean;
};

export type CompactionScheduleOptions = {
  /** Rows between two pauses. */
  readonly compactionBatchRows: number;
  readonly compactionPauseMs: number;
};

/** The store's counters at some moment. */
type Mark = { readonly visits: number; readonly changes: number };

type Run = {
  readonly store: CompactingStore;
  readonly startedMs: number;
  readonly start: Mark;
  visitsAtBatch: number;
  visitsAtCommit: number;
  rowsLeft: number;
};

export class CompactionSchedule {
  readonly #options: CompactionScheduleOptions;
  readonly #maySkipPauses: boolean;
  readonly #now: () => number;
  #run: Run | undefined;
  #resumeMs = Number.NEGATIVE_INFINITY;
  /** The store's count of changes at the last step. */
  #changes = 0;
  #writingUntilMs = Number.NEGATIVE_INFINITY;

  constructor(options: CompactionScheduleOptions, now: () => number = () => 0) {
    const { compactionBatchRows, compactionPauseMs } = options;
    assert(compactionBatchRows > 0, "a batch removes something");
    this.#options = options;
    this.#now = now;
    this.#maySkipPauses = compactionBatchRows >= DEFAULT_BATCH_ROWS && compactionPauseMs <= DEFAULT_PAUSE_MS;
  }

  /**
   * Does the next piece of a running compaction if it is due, and sets in `effects` when to call again. If the
   * compaction has now finished, returns its duration.
   * @param commit starts a commit of the buffered changes; returns false if the previous one is still running.
   */
  step(
    store: CompactingStore,
    nowMs: number,
    effects: Pick<Effects<unknown>, "more" | "stepAgainMs">,
    commit: () => boolean = () => true,
  ): number | undefined {
    if (store.index.changes !== this.#changes) this.#writingUntilMs = nowMs + WRITING_MS;
    this.#changes = store.index.changes;
    if (!store.compacting) {
      this.#run = undefined;
      return undefined;
    }
    // A snapshot may replace the store in the middle of a compaction.
    if (this.#run?.store !== store) this.#run = this.#begin(store, nowMs);
    const run = this.#run;
    if (nowMs < this.#resumeMs) stepWithin(effects, this.#resumeMs - nowMs);
    else if (!this.#commitIfDue(run, commit)) stepWithin(effects, COMMIT_RETRY_MS);
    else if (this.#slice(run, nowMs, effects)) {
      this.#run = undefined;
      return nowMs - run.startedMs;
    }
    return undefined;
  }

  /** Compacts a limited number of rows, and schedules the next call. Returns true if the compaction has finished. */
  #slice(run: Run, nowMs: number, effects: Pick<Effects<unknown>, "more" | "stepAgainMs">): boolean {
    const isGentle = this.#maySkipPauses && nowMs < this.#writingUntilMs && !isBehindWrites(run);
    const rows = isGentle ? GENTLE_ROWS : Math.min(SLICE_ROWS, run.rowsLeft);
    const gentle = isGentle ? GENTLE_PACE[nowMs - run.startedMs < EARLY_MS ? "early" : "late"] : undefined;
    const beganMs = this.#now();
    const endMs = beganMs + (gentle?.sliceMs ?? SLICE_MS);
    if (run.store.stepCompaction(rows, () => this.#now() >= endMs)) return true;
    if (isGentle || this.#pausesAfterSlice(run)) {
      const pauseMs = gentle?.pauseMs ?? this.#options.compactionPauseMs;
      // Count the pause from the end of this work. Otherwise it could be over already when the next request arrives.
      this.#resumeMs = nowMs + (this.#now() - beganMs) + pauseMs;
      stepWithin(effects, pauseMs);
    } else effects.more = true;
    return false;
  }

  #begin(store: CompactingStore, startedMs: number): Run {
    const start = markOf(store);
    const rowsLeft = this.#options.compactionBatchRows;
    if (store.index.size < FEW_KEYS) this.#writingUntilMs = Number.NEGATIVE_INFINITY;
    return { store, startedMs, start, visitsAtBatch: start.visits, visitsAtCommit: start.visits, rowsLeft };
  }

  /**
   * Starts a backend commit if the compaction has visited enough rows since its last commit. Returns false if the
   * compaction must wait because the previous commit is still running.
   */
  #commitIfDue(run: Run, commit: () => boolean): boolean {
    const { compactionVisits, index } = run.store;
    const limit = Math.max(this.#options.compactionBatchRows, index.size * COMMIT_SHARE);
    if (compactionVisits - run.visitsAtCommit < limit) return true;
    if (!commit()) return isBehindWrites(run);
    run.visitsAtCommit = compactionVisits;
    return true;
  }

  /**
   * Counts a finished slice, and returns true if the compaction must now pause. Gentle slices do not use this method.
   * So at the default pace, either no client is writing or the compaction lags behind the writes, and a pause would not
   * help. The compaction pauses only at the end of a batch, and only in two cases:
   * - The operator has configured a slower pace than the default.
   * - The batch made no progress, because the compaction is waiting for a read.
   */
  #pausesAfterSlice(run: Run): boolean {
    run.rowsLeft -= SLICE_ROWS;
    if (run.rowsLeft > 0) return false;
    const isHeld = run.store.compactionVisits === run.visitsAtBatch;
    run.visitsAtBatch = run.store.compactionVisits;
    run.rowsLeft = this.#options.compactionBatchRows;
    return !this.#maySkipPauses || isHeld;
  }
}

function markOf({ compactionVisits, index }: CompactingStore): Mark {
  return { visits: compactionVisits, changes: index.changes };
}

function isBehindWrites({ store, start }: Run): boolean {
  return store.compactionVisits - start.visits < ROWS_PER_WRITE * (store.index.changes - start.changes);
}
