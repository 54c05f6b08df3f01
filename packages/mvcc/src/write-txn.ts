/**
 * One write transaction. All of its changes get the store's next main revision, and consecutive sub revisions. The
 * transaction sees its own changes, but other readers see none of them until the transaction ends.
 *
 * A transaction may stay open for several turns of the event loop, and the backend must not commit during that time.
 * There is no rollback, so the caller must finish all checks before making the first change.
 */
import { assert, bytesFromLatin1, EMPTY_BYTES, latin1FromBytes } from "@quorate/base";
import { decodeKeyValue, type KeyValue, sizeKeyValue } from "@quorate/proto";
import { endless } from "./budget.ts";
import { type Change, type ChangeFilter, eventWeight } from "./change.ts";
import { Deletion } from "./deletion.ts";
import { keyNotFound } from "./errors.ts";
import type { KeyIndex } from "./indexes/key-index.ts";
import { setLeaseOfBytes } from "./indexes/lease-attachments.ts";
import type { TreeIndex } from "./indexes/tree-index.ts";
import type { KeyRange } from "./key-range.ts";
import { evaluateRange } from "./range/range.ts";
import type { RangeQuery, RangeResult, ReadView } from "./range/range-query.ts";
import { RangeRun, type RowSink } from "./range/range-run.ts";
import { encodePlainRow, type PutSpans, putEncodedRow, putRow, putUnwatchedRow, type RowPlace } from "./rows/row.ts";
import type { RowReader } from "./rows/row-reader.ts";
import type { StoreState } from "./store-state.ts";

/**
 * After this many changes, a transaction reports only the changes of watched keys to the commit listener. Otherwise
 * deleting millions of keys could fill the heap. The change of a long key counts as several.
 */
const MAX_UNFILTERED_CHANGES = 1_000;

export type Put = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  /** The id of the lease to attach the key to, or 0n for no lease. */
  readonly lease: bigint;
  /** Keep the key's current value. */
  readonly ignoreValue?: boolean;
  /** Keep the key's current lease. */
  readonly ignoreLease?: boolean;
  /** Return the key's previous KeyValue. */
  readonly prevKv?: boolean;
};

export type Deleted = {
  readonly deleted: number;
  /** The previous KeyValues of the deleted keys, in key order. Empty unless `prevKv` was set. */
  readonly prevRows: readonly Uint8Array[];
};

export class WriteTxn implements ReadView {
  readonly #state: StoreState;
  readonly #main: number;
  /** The changes to report to the commit listener. Undefined if nobody was listening when the transaction began. */
  readonly #changes: Change[] | undefined;
  readonly #filter: ChangeFilter | undefined;
  /** The number of changes so far, which is also the sub revision of the next change. */
  #count = 0;
  /** How much more than one each the changes so far weigh, because of their long keys. */
  #extraWeight = 0;
  /** The number of operations so far, including operations that changed nothing. */
  #operations = 0;

  constructor(state: StoreState, filter?: ChangeFilter) {
    assert(!state.writing, "one write transaction at a time");
    state.writing = true;
    this.#state = state;
    this.#filter = filter;
    this.#main = state.currentRev + 1;
    this.#changes = state.listener?.listening === true ? [] : undefined;
  }

  /** The revision that reads inside this transaction see. After the first change, it is the transaction's revision. */
  get currentRev(): number {
    return this.#count > 0 ? this.#main : this.#main - 1;
  }

  get compactRev(): number {
    return this.#state.compactRev;
  }

  get index(): TreeIndex {
    return this.#state.index;
  }

  get rows(): RowReader {
    return this.#state.rows;
  }

  /**
   * Serves a range request, this transaction's changes included.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  range(query: RangeQuery): RangeResult {
    this.#operations++;
    this.#state.counts.rangeTotal++;
    return evaluateRange(this, query);
  }

  /**
   * Like `range`, but incremental. Call `step` on the result until it is done.
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  beginRange(query: RangeQuery, sink: RowSink): RangeRun {
    this.#operations++;
    this.#state.counts.rangeTotal++;
    return new RangeRun(this, query, sink);
  }

  /**
   * Puts a key. Returns its previous KeyValue if `prevKv` is set and the key existed.
   * @throws MvccError `KeyNotFound` if `ignoreValue` or `ignoreLease` is set and the key does not exist.
   */
  put(put: Put): Uint8Array | undefined {
    const name = latin1FromBytes(put.key);
    const { rows, index, leases, counts } = this.#state;
    let { value, lease } = put;
    let previous: Uint8Array | undefined;
    if (put.ignoreValue || put.ignoreLease || put.prevKv) {
      previous = currentRow(rows, index.get(name));
      if (previous === undefined && (put.ignoreValue || put.ignoreLease)) throw keyNotFound();
    }
    if (previous !== undefined && (put.ignoreValue || put.ignoreLease)) {
      const kept = decodeKeyValue(previous);
      if (put.ignoreValue) value = kept.value;
      if (put.ignoreLease) lease = kept.lease;
    }
    this.#changing(name, value.length);
    const main = this.#main;
    const sub = this.#count++;
    const { created, version } = index.put(name, main, sub);
    const kv = { key: put.key, createRevision: created, modRevision: main, version, value, lease };
    index.setRowLength(sizeKeyValue(kv));
    this.#store({ main, sub, tombstone: false }, name, kv);
    leases.setLease(name, lease);
    // `ignoreLease` keeps the lease from the previous row. An imported row may name a lease that does not exist, and
    // the lease index does not record such a lease. Keys-only ranges must then read the backend to report the lease.
    if (put.ignoreLease && this.#state.openedWith.leases.leaseOf(name) !== lease) rows.valueless.distrustIndex();
    this.#operations++;
    counts.putTotal++;
    counts.putSizeBytesTotal += put.key.length + value.length;
    return put.prevKv ? previous : undefined;
  }

  /**
   * Like `put`, but reads the key and the value from `bytes`, and keeps no reference to that array. Returns the
   * previous KeyValue if `prevKv` is set.
   */
  putBytes(bytes: Uint8Array, put: PutSpans, prevKv: boolean): Uint8Array | undefined {
    const { slab, rows, index, leases, counts } = this.#state;
    const { keyStart, keyEnd } = put;
    if (this.#state.usages !== undefined)
      this.#changing(latin1FromBytes(bytes, keyStart, keyEnd), put.valueEnd - put.valueStart);
    const changes = this.#changes;
    const main = this.#main;
    const sub = this.#count++;
    const record = index.putBytes(bytes, keyStart, keyEnd, main, sub);
    const { previousMain, previousSub } = record;
    const row = encodePlainRow(bytes, put, main, record, changes === undefined ? undefined : slab);
    index.setRowLength(row.length);
    putEncodedRow(this.#state, main, sub, row);
    setLeaseOfBytes(leases, bytes, keyStart, keyEnd, put.lease);
    if (changes !== undefined) {
      const replaced =
        previousMain === 0 || previousMain === main ? undefined : { main: previousMain, sub: previousSub };
      changes.push({ key: latin1FromBytes(bytes, keyStart, keyEnd), main, sub, tombstone: false, row, replaced });
    }
    this.#operations++;
    counts.putTotal++;
    counts.putSizeBytesTotal += keyEnd - keyStart + put.valueEnd - put.valueStart;
    return prevKv && previousMain !== 0 ? rows.get(previousMain, previousSub) : undefined;
  }

  /** Deletes all keys in an interval, in byte order. */
  deleteRange(range: KeyRange, prevKv = false): Deleted {
    const deletion = this.beginDelete(range, prevKv);
    deletion.step(endless());
    return deletion;
  }

  /** Like `deleteRange`, but incremental. Call `step` on the result until it is done. */
  beginDelete(range: KeyRange, prevKv: boolean): Deletion {
    this.#operations++;
    this.#state.counts.deleteTotal++;
    return new Deletion(this.#state.index, range, prevKv, (key, withRow) => this.#delete(key, withRow, range));
  }

  /** Completes the transaction and returns the store's revision. */
  end(): number {
    const state = this.#state;
    assert(state.writing && state.currentRev === this.#main - 1, "a transaction ends once");
    state.writing = false;
    if (this.#operations > 1) state.counts.txnTotal++;
    if (this.#count === 0) return state.currentRev;
    state.currentRev = this.#main;
    if (this.#changes !== undefined || state.listener?.listening === true) state.listener?.committed(this.#changes);
    return this.#main;
  }

  #delete(key: string, prevKv: boolean, range: KeyRange): Uint8Array | undefined {
    const { rows, index, leases } = this.#state;
    const previous = prevKv ? currentRow(rows, index.get(key)) : undefined;
    this.#changing(key, undefined);
    const main = this.#main;
    const sub = this.#count++;
    index.tombstone(key, main, sub);
    const kv = {
      key: bytesFromLatin1(key),
      createRevision: 0,
      modRevision: 0,
      version: 0,
      value: EMPTY_BYTES,
      lease: 0n,
    };
    this.#store({ main, sub, tombstone: true }, key, kv, range);
    leases.setLease(key, 0n);
    return previous;
  }

  #changing(key: string, valueBytes: number | undefined): void {
    const { usages } = this.#state;
    if (usages !== undefined) for (const usage of usages) usage.changing(key, valueBytes);
  }

  #store(place: RowPlace, key: string, kv: KeyValue, deleting?: KeyRange): void {
    const changes = this.#changes;
    this.#extraWeight += eventWeight(key) - 1;
    const isLarge = place.sub + this.#extraWeight >= MAX_UNFILTERED_CHANGES;
    if (changes === undefined || (isLarge && this.#filter?.omits(key, deleting) === true))
      putUnwatchedRow(this.#state, place, kv);
    else {
      const row = putRow(this.#state, place, kv);
      changes.push({ key, main: place.main, sub: place.sub, tombstone: place.tombstone, row });
    }
  }
}

/** Returns a key's current encoded KeyValue, or undefined if the key does not exist. */
function currentRow(rows: RowReader, index: KeyIndex | undefined): Uint8Array | undefined {
  if (index === undefined || index.version === 0) return undefined;
  return rows.get(index.modMain, index.modSub);
}
