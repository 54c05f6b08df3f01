/**
 * Removes the rows that a compaction has made unreadable, a few at a time. Readers cannot observe the progress, because
 * reads of compacted revisions are already rejected. After a restart, an unfinished compaction starts again.
 *
 * A compaction reads each row that it removes, to subtract the row from the store's checksum (digest.ts). It reads
 * other rows only if etcd's HashKV is needed.
 *
 * Rows are removed in revision order. That is also their order in the backend, so a commit rewrites few pages. The
 * order also ensures that a put is removed before the tombstone that hides it.
 *
 *     schedule(R) --> [all rows up to R: etcd's hash] --> index: list rows --> remove them --> index: drop revisions
 *                 --> finishedCompactRev = R --> next R, if one is scheduled
 */
import { assert } from "@quorate/base";
import type { Budget } from "../budget.ts";
import { CompactionHashes, RowHasher } from "../integrity/hash.ts";
import { encodeRevision } from "../rows/revision.ts";
import { removeRow } from "../rows/row.ts";
import { rowCost } from "../rows/row-walk.ts";
import { META_FINISHED_COMPACT } from "../rows/schema.ts";
import type { StoreState } from "../store-state.ts";
import { ObsoleteRows } from "./obsolete-rows.ts";

/** Checking this many pins costs about as much as removing a row. */
const PINS_PER_ROW = 256;

type Job = {
  readonly rev: number;
  /** The revision of the previously requested compaction, or -1 if there was none. */
  readonly before: number;
  /**
   * Whether to compute etcd's HashKV. It is false after a skipped or interrupted compaction, because this member then
   * has different rows from its peers, and its hash would wrongly indicate corruption.
   */
  readonly isHashed: boolean;
  /**
   * The checksum of the rows written (`StoreDigest.written`) when this compaction was requested. It is undefined if the
   * compaction was resumed after a restart.
   */
  readonly written: number | undefined;
};

type Run = Job & {
  readonly hasher: RowHasher;
  readonly obsolete: ObsoleteRows;
  phase: "hash" | "list" | "remove" | "drop";
};

export class Compaction {
  readonly hashes: CompactionHashes = new CompactionHashes();
  /** Whether compactions compute etcd's HashKV for the corruption check, which requires reading every row. */
  isHashing = true;
  /** The work done so far, in rows. */
  visits = 0;
  readonly #state: StoreState;
  #running: Run | undefined = undefined;
  #next: Job | undefined = undefined;
  #finished: number;

  constructor(state: StoreState, finished: number) {
    this.#state = state;
    this.#finished = finished;
  }

  get pending(): boolean {
    return this.#running !== undefined;
  }

  get finishedRev(): number {
    return this.#finished;
  }

  /**
   * Schedules a compaction to `rev`. If a compaction is running, this request waits, and replaces any request that was
   * already waiting.
   */
  schedule(rev: number, before: number): void {
    const job = { rev, before, isHashed: this.#next === undefined, written: this.#state.digest.written };
    if (this.#running === undefined) this.#begin(job);
    else this.#next = job;
  }

  /** Resumes a compaction that a restart interrupted. */
  resume(rev: number): void {
    this.#begin({ rev, before: this.#finished, isHashed: false, written: undefined });
  }

  /** Continues the compaction, with a budget of `rows` rows. Returns true when no compaction is left to do. */
  step(rows: number, isOver?: () => boolean): boolean {
    assert(rows > 0, "a slice does something");
    const run = this.#running;
    if (run === undefined) return true;
    const { holds, reads, counts } = this.#state;
    // Wait while a hash or a read is in progress that may need the rows which this compaction removes.
    if (holds > 0 || reads.isAnyBefore(run.rev)) return false;
    const budget = { left: rows };
    const slice = (): void => this.#slice(run, budget, isOver);
    if (counts.timeCompaction === undefined) slice();
    else counts.timeCompaction(run.phase === "list" || run.phase === "drop" ? "index" : "rows", slice);
    this.visits += Math.ceil(rows - budget.left);
    return !this.pending;
  }

  #slice(run: Run, budget: Budget, isOver?: () => boolean): void {
    switch (run.phase) {
      case "hash":
        if (!this.isHashing || this.#hash(run, budget)) run.phase = "list";
        return;
      case "list":
        if (run.obsolete.list(budget)) run.phase = "remove";
        return;
      case "remove":
        if (this.#remove(run.obsolete, budget, isOver)) run.phase = run.obsolete.isAllListed ? "drop" : "list";
        return;
      case "drop":
        if (run.obsolete.drop(budget)) this.#finish(run);
    }
  }

  /** Returns true when the hash is complete. */
  #hash({ hasher }: Run, budget: Budget): boolean {
    const isDone = hasher.step(budget.left);
    budget.left = 0;
    if (isDone) this.hashes.add(hasher.result());
    return isDone;
  }

  /**
   * Removes the obsolete rows found so far from the backend. Returns true once all of them are removed. If a restart
   * interrupted this compaction, some of the rows may already be gone.
   */
  #remove({ listed }: ObsoleteRows, budget: Budget, isOver?: () => boolean): boolean {
    const { counts, pins, index } = this.#state;
    while (listed.size > 0 && budget.left > 0) {
      const place = listed.pop();
      const row = removeRow(this.#state, place);
      budget.left -= row === undefined ? 1 : rowCost(row) + pins.size / PINS_PER_ROW;
      if (row !== undefined) {
        counts.compactedKeysTotal++;
        pins.removed(index, place, row);
      }
      if (isOver?.() === true) break;
    }
    return listed.size === 0;
  }

  #begin(job: Job): void {
    this.#running = {
      ...job,
      hasher: new RowHasher(this.#state, { rev: job.rev, compactRev: job.before, forCompaction: true }),
      obsolete: new ObsoleteRows(this.#state.index, job.rev),
      phase: job.isHashed && this.isHashing ? "hash" : "list",
    };
  }

  #finish({ rev, written }: Run): void {
    this.#state.backend.put("meta", META_FINISHED_COMPACT, encodeRevision({ main: rev, sub: 0 }));
    if (written !== undefined) this.#state.digest.compacted(rev, written);
    this.#finished = rev;
    this.#running = undefined;
    if (this.#next !== undefined) this.#begin(this.#next);
    this.#next = undefined;
  }
}
