/**
 * The revisioned keyspace of one member: index in memory, rows in the backend, one write transaction at a time.
 * Revisions only rise: a transaction that changes nothing takes none. It never waits, and long work (restore,
 * compaction, hashing) is handed out in slices that the host steps.
 */
import { assert, type Backend } from "@quorate/base";
import type { ChangeFilter } from "./change.ts";
import { Compaction } from "./compaction.ts";
import type { CompactionDigest } from "./digest.ts";
import { compacted, futureRev } from "./errors.ts";
import { type HashResult, HashRun } from "./hash.ts";
import type { Indexes } from "./indexes.ts";
import type { KeyRange } from "./key-range.ts";
import { evaluateRange } from "./range.ts";
import type { RangeQuery, RangeResult, ReadView } from "./range-query.ts";
import { RangeRun, type RowSink } from "./range-run.ts";
import { RangeUsage } from "./range-usage.ts";
import { encodeRevision } from "./revision.ts";
import type { RowReader } from "./row-reader.ts";
import { META_SCHEDULED_COMPACT } from "./schema.ts";
import { StoreScan } from "./store-scan.ts";
import type { CommitListener, StoreState } from "./store-state.ts";
import type { TreeIndex } from "./tree-index.ts";
import { WriteTxn } from "./write-txn.ts";

export class Store implements ReadView {
  readonly scan: StoreScan;
  readonly #state: StoreState;
  readonly #compaction: Compaction;
  #filter: ChangeFilter | undefined = undefined;

  /** Created by `Restore`. @param finishedCompact how far rows are compacted; resumes if below `state.compactRev`. */
  constructor(state: StoreState, finishedCompact: number) {
    this.#state = state;
    this.scan = new StoreScan(state);
    if (state.index.size === 0) state.rows.valueless.trustIndex();
    this.#compaction = new Compaction(state, finishedCompact);
    if (finishedCompact < state.compactRev) this.#compaction.resume(state.compactRev);
  }

  get currentRev(): number {
    return this.#state.currentRev;
  }

  get compactRev(): number {
    return this.#state.compactRev;
  }

  get index(): TreeIndex {
    return this.#state.index;
  }

  /** The indexes, and how far a checkpoint had filled them. */
  get openedWith(): Indexes {
    return this.#state.openedWith;
  }

  get backend(): Backend {
    return this.#state.backend;
  }

  get rows(): RowReader {
    return this.#state.rows;
  }

  /** There is one commit listener: the watchers. */
  listen(listener: CommitListener, filter?: ChangeFilter): void {
    assert(this.#state.listener === undefined, "a store has one listener");
    this.#state.listener = listener;
    this.#filter = filter;
  }

  /** Serves a range request. @throws MvccError `Compacted`, `FutureRev`. */
  range(query: RangeQuery): RangeResult {
    this.#state.counts.rangeTotal++;
    return evaluateRange(this, query);
  }

  /** The current view, for reads that continue during writes. If they take more than one turn, `hold` the store. */
  now(): ReadView {
    const { rows, index, currentRev, compactRev } = this.#state;
    return { rows, index, currentRev, compactRev };
  }

  /** Begins a range request, to be stepped. @param view of `now`. @throws MvccError `Compacted`, `FutureRev`. */
  beginRange(query: RangeQuery, sink: RowSink, view: ReadView = this): RangeRun {
    this.#state.counts.rangeTotal++;
    return new RangeRun(view, query, sink);
  }

  /** Keeps everything that is readable now from being compacted away, until the returned function is called. */
  hold(): () => void {
    return this.#state.reads.add(this.#state.compactRev);
  }

  /** Keeps the usage of an interval up to date until `untrackUsage`. Step it to count the keys that exist already. */
  trackUsage(range: KeyRange, countsBytes: boolean): RangeUsage {
    const usage = new RangeUsage(this.#state, range, countsBytes);
    this.#state.usages = [...(this.#state.usages ?? []), usage];
    return usage;
  }

  untrackUsage(usage: RangeUsage): void {
    const others = this.#state.usages?.filter((other) => other !== usage);
    this.#state.usages = others?.length === 0 ? undefined : others;
  }

  /** Begins the one write transaction; `end` it before the next. */
  write(): WriteTxn {
    return new WriteTxn(this.#state, this.#filter);
  }

  /**
   * Makes revisions below `rev` unreadable at once; their rows go while the host calls `stepCompaction`.
   * @throws MvccError `Compacted` where that has been done, `FutureRev`.
   */
  compact(rev: number): void {
    const state = this.#state;
    assert(!state.writing, "no compaction inside a transaction");
    if (rev <= state.compactRev) throw compacted();
    if (rev > state.currentRev) throw futureRev();
    state.listener?.compacting();
    const before = state.compactRev;
    state.compactRev = rev;
    state.backend.put("meta", META_SCHEDULED_COMPACT, encodeRevision({ main: rev, sub: 0 }));
    this.#compaction.schedule(rev, before);
  }

  /** True while rows of a compaction are still to be removed. */
  get compacting(): boolean {
    return this.#compaction.pending;
  }

  /** The work that compactions have done, in rows. */
  get compactionVisits(): number {
    return this.#compaction.visits;
  }

  /** The last compaction whose rows are all gone; a physical compaction at R is done once this is at least R. */
  get finishedCompactRev(): number {
    return this.#compaction.finishedRev;
  }

  /** The hashes of the last compactions, by ascending revision. All members have the same, whenever they compacted. */
  get compactionHashes(): readonly HashResult[] {
    return this.#compaction.hashes.list();
  }

  /** Sets whether compactions read all rows for `compactionHashes`, as they do at first. It affects a running one. */
  hashCompactions(isOn: boolean): void {
    this.#compaction.isHashing = isOn;
  }

  /** The digests of the last compactions, oldest first. There are none until `scan` has read the stored rows. */
  get compactionDigests(): readonly CompactionDigest[] {
    return this.#state.digest.list();
  }

  /**
   * Does the work of up to `budget` rows. Returns true when nothing is left to do.
   * @param isOver ends the slice early. It is asked after each removed row, since reading one may wait for the disk.
   */
  stepCompaction(budget: number, isOver?: () => boolean): boolean {
    return this.#compaction.step(budget, isOver);
  }

  /**
   * Begins etcd's HashKV at `rev` (0: now; below it nothing counts, as in etcd). Step the run until it is done, or
   * close it: compaction waits for it.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  hashKv(rev: number): HashRun {
    const state = this.#state;
    // Even where it has been compacted since: etcd looks here first.
    const known = this.#compaction.hashes.at(rev);
    if (known !== undefined) return HashRun.known(state, known);
    const at = rev === 0 ? state.currentRev : rev;
    if (at >= 0 && at < state.compactRev) throw compacted();
    if (at > state.currentRev) throw futureRev();
    return new HashRun(state, { rev: at, compactRev: state.compactRev, forCompaction: false });
  }
}
