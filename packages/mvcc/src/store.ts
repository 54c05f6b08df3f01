/**
 * The multi-version key-value store of one member. The index is in memory, and the backend holds one row (an encoded
 * KeyValue) for each change. One write transaction runs at a time, and raises the revision only if it changes
 * something. The store never waits: long work (restore, compaction, hashing) is split into short steps, which the
 * caller runs one by one.
 */
import { assert, type Backend } from "@quorate/base";
import type { ChangeFilter } from "./change.ts";
import { Compaction } from "./compaction/compaction.ts";
import type { RowPins } from "./compaction/row-pins.ts";
import { compacted, futureRev } from "./errors.ts";
import type { Indexes } from "./indexes/indexes.ts";
import type { TreeIndex } from "./indexes/tree-index.ts";
import type { CompactionDigest } from "./integrity/digest.ts";
import { type HashResult, HashRun } from "./integrity/hash.ts";
import { StoreScan } from "./integrity/store-scan.ts";
import type { KeyRange } from "./key-range.ts";
import { evaluateRange } from "./range/range.ts";
import type { RangeQuery, RangeResult, ReadView } from "./range/range-query.ts";
import { RangeRun, type RowSink } from "./range/range-run.ts";
import { RangeUsage } from "./range/range-usage.ts";
import { encodeRevision } from "./rows/revision.ts";
import type { RowReader } from "./rows/row-reader.ts";
import { META_SCHEDULED_COMPACT } from "./rows/schema.ts";
import type { CommitListener, StoreState } from "./store-state.ts";
import { WriteTxn } from "./write-txn.ts";

export class Store implements ReadView {
  readonly scan: StoreScan;
  readonly #state: StoreState;
  readonly #compaction: Compaction;
  #filter: ChangeFilter | undefined = undefined;

  /**
   * Created by `Restore`.
   * @param finishedCompact The revision of the last finished compaction. If it is below `state.compactRev`, the
   * unfinished compaction is resumed.
   */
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

  /** The key and lease indexes. If they were loaded from disk, `revision` is the revision at which they were saved. */
  get openedWith(): Indexes {
    return this.#state.openedWith;
  }

  get backend(): Backend {
    return this.#state.backend;
  }

  get rows(): RowReader {
    return this.#state.rows;
  }

  get pins(): RowPins {
    return this.#state.pins;
  }

  /** Registers the store's only commit listener, which is the WatchableStore. */
  listen(listener: CommitListener, filter?: ChangeFilter): void {
    assert(this.#state.listener === undefined, "a store has one listener");
    this.#state.listener = listener;
    this.#filter = filter;
  }

  /**
   * Serves a range request.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  range(query: RangeQuery): RangeResult {
    this.#state.counts.rangeTotal++;
    return evaluateRange(this, query);
  }

  /**
   * Returns a view that stays at the current revision while writes continue. If a read takes more than one turn of the
   * event loop, also call `hold`, so that compaction keeps its rows.
   */
  now(): ReadView {
    const { rows, index, currentRev, compactRev } = this.#state;
    return { rows, index, currentRev, compactRev };
  }

  /**
   * Begins a range request. Call `step` on the result until it is done.
   * @param view A view returned by `now`. By default the store's current state is read.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  beginRange(query: RangeQuery, sink: RowSink, view: ReadView = this): RangeRun {
    this.#state.counts.rangeTotal++;
    return new RangeRun(view, query, sink);
  }

  /** Keeps everything that is readable now from being compacted away, until the returned function is called. */
  hold(): () => void {
    return this.#state.reads.add(this.#state.compactRev);
  }

  /**
   * Tracks the number and size of the keys in a range, until `untrackUsage` is called. Call `step` on the result to
   * count the keys that exist already.
   */
  trackUsage(range: KeyRange, countsBytes: boolean): RangeUsage {
    const usage = new RangeUsage(this.#state, range, countsBytes);
    this.#state.usages = [...(this.#state.usages ?? []), usage];
    return usage;
  }

  untrackUsage(usage: RangeUsage): void {
    const others = this.#state.usages?.filter((other) => other !== usage);
    this.#state.usages = others?.length === 0 ? undefined : others;
  }

  /** Begins a write transaction. Only one can be open, so the previous transaction must have ended. */
  write(): WriteTxn {
    return new WriteTxn(this.#state, this.#filter);
  }

  /**
   * Makes revisions below `rev` unreadable at once. Their rows are removed later, by calls of `stepCompaction`.
   * @throws MvccError `Compacted` if the store is already compacted up to `rev`, or `FutureRev`.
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

  /**
   * The revision of the last compaction that has removed all of its rows. A Compact request with `physical` set waits
   * for this.
   */
  get finishedCompactRev(): number {
    return this.#compaction.finishedRev;
  }

  /**
   * The hashes of the last compactions, by ascending revision. They are the same on all members, no matter when each
   * member ran the compaction.
   */
  get compactionHashes(): readonly HashResult[] {
    return this.#compaction.hashes.list();
  }

  /**
   * Sets whether compactions compute `compactionHashes`, which requires reading all rows. It is on by default. Turning
   * it off also affects a running compaction.
   */
  hashCompactions(isOn: boolean): void {
    this.#compaction.isHashing = isOn;
  }

  /**
   * The checksums of the data after recent compactions, oldest first, which members compare to detect corruption. The
   * list is empty until `scan` has read the stored rows.
   */
  get compactionDigests(): readonly CompactionDigest[] {
    return this.#state.digest.list();
  }

  /**
   * Continues compacting, with a budget of `budget` rows. Returns true when no compaction is left to do.
   * @param isOver Returns true to end this call early. It is called after each removed row, because reading a row may
   *   have waited for the disk.
   */
  stepCompaction(budget: number, isOver?: () => boolean): boolean {
    return this.#compaction.step(budget, isOver);
  }

  /**
   * Begins etcd's HashKV at `rev`. As in etcd, 0 means the current revision, and a negative revision covers no rows.
   * Compaction waits for the result, so either call its `step` until it is done, or call its `close`.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  hashKv(rev: number): HashRun {
    const state = this.#state;
    // Like etcd, return the hash that a compaction at `rev` stored, even if `rev` has been compacted away since.
    const known = this.#compaction.hashes.at(rev);
    if (known !== undefined) return HashRun.known(state, known);
    const at = rev === 0 ? state.currentRev : rev;
    if (at >= 0 && at < state.compactRev) throw compacted();
    if (at > state.currentRev) throw futureRev();
    return new HashRun(state, { rev: at, compactRev: state.compactRev, forCompaction: false });
  }
}
