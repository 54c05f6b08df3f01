/**
 * The pace of a compaction: a batch in slices of one step each, then a pause, which leaves the event loop and the
 * backend's writer to requests. It decides when rows are removed; the store decides which.
 */
import { assert } from "@quorate/base";
import { type Effects, stepWithin } from "./events.ts";

/** Rows visited in one step. */
const SLICE_ROWS = 500;
/** etcd's defaults. If an operator has chosen a slower pace, every pause is kept. */
const DEFAULT_BATCH_ROWS = 1_000;
const DEFAULT_PAUSE_MS = 10;
/** Rows to visit for each row written meanwhile, so that compaction keeps up with any load. */
const ROWS_PER_WRITE = 2;
/**
 * A commit copies the pages that it changes, so the file grows by a few commits' worth. Each covers a batch, or this
 * share of the keys.
 */
const COMMIT_SHARE = 1 / 200;
const COMMIT_RETRY_MS = 1;

/** What the schedule needs of the store. */
export type CompactingStore = {
  readonly compacting: boolean;
  /** Rows and keys that compactions have visited. It does not rise while a compaction waits for a read. */
  readonly compactionVisits: number;
  readonly index: { readonly size: number; readonly changes: number };
  readonly stepCompaction: (budget: number) => boolean;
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
  batchStart: Mark;
  visitsAtCommit: number;
  rowsLeft: number;
};

export class CompactionSchedule {
  readonly #options: CompactionScheduleOptions;
  readonly #maySkipPauses: boolean;
  #run: Run | undefined;
  #resumeMs = Number.NEGATIVE_INFINITY;

  constructor(options: CompactionScheduleOptions) {
    const { compactionBatchRows, compactionPauseMs } = options;
    assert(compactionBatchRows > 0, "a batch removes something");
    this.#options = options;
    this.#maySkipPauses = compactionBatchRows >= DEFAULT_BATCH_ROWS && compactionPauseMs <= DEFAULT_PAUSE_MS;
  }

  /**
   * Runs a slice if one is due, and says in `effects` when to step again. Returns the duration of a compaction that
   * ended in this step.
   * @param commit starts a commit of the buffered changes; returns false if the previous one is still running.
   */
  step(
    store: CompactingStore,
    nowMs: number,
    effects: Pick<Effects<unknown>, "more" | "stepAgainMs">,
    commit: () => boolean = () => true,
  ): number | undefined {
    if (!store.compacting) {
      this.#run = undefined;
      return undefined;
    }
    // A snapshot may replace the store in the middle of a compaction.
    if (this.#run?.store !== store) this.#run = this.#begin(store, nowMs);
    const run = this.#run;
    if (nowMs < this.#resumeMs) stepWithin(effects, this.#resumeMs - nowMs);
    else if (!this.#commitIfDue(run, commit)) stepWithin(effects, COMMIT_RETRY_MS);
    else if (store.stepCompaction(Math.min(SLICE_ROWS, run.rowsLeft))) {
      this.#run = undefined;
      return nowMs - run.startedMs;
    } else if (this.#pausesAfterSlice(run)) {
      this.#resumeMs = nowMs + this.#options.compactionPauseMs;
      stepWithin(effects, this.#options.compactionPauseMs);
    } else effects.more = true;
    return undefined;
  }

  #begin(store: CompactingStore, startedMs: number): Run {
    const start = markOf(store);
    const rowsLeft = this.#options.compactionBatchRows;
    return { store, startedMs, start, batchStart: start, visitsAtCommit: start.visits, rowsLeft };
  }

  /** Returns false if the compaction must wait for the backend. */
  #commitIfDue(run: Run, commit: () => boolean): boolean {
    const { compactionVisits, index } = run.store;
    const limit = Math.max(this.#options.compactionBatchRows, index.size * COMMIT_SHARE);
    if (compactionVisits - run.visitsAtCommit < limit) return true;
    if (!commit()) return isBehindWrites(run);
    run.visitsAtCommit = compactionVisits;
    return true;
  }

  /** A pause is skipped if nothing was written during the batch, or if writes outrun the compaction. */
  #pausesAfterSlice(run: Run): boolean {
    run.rowsLeft -= SLICE_ROWS;
    if (run.rowsLeft > 0) return false;
    const before = run.batchStart;
    const now = markOf(run.store);
    run.batchStart = now;
    run.rowsLeft = this.#options.compactionBatchRows;
    if (!this.#maySkipPauses || now.visits === before.visits) return true;
    return now.changes > before.changes && !isBehindWrites(run);
  }
}

function markOf({ compactionVisits, index }: CompactingStore): Mark {
  return { visits: compactionVisits, changes: index.changes };
}

function isBehindWrites({ store, start }: Run): boolean {
  return store.compactionVisits - start.visits < ROWS_PER_WRITE * (store.index.changes - start.changes);
}
