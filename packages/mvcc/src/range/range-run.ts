/**
 * Executes one range request in short steps. All steps read the same revision, so writes between them do not affect the
 * result. The caller uses `Store.hold` to keep compaction from removing that revision's rows.
 *
 *     walk the index --each living key--> filter --in key order--> read its row --> sink
 *                                               \--any other-----> Selection --best first--> read its row --> sink
 *
 * Rows are read from the backend only when needed. The index alone is enough to sort by revision, and to serve a
 * keys-only range of current rows. A long result in key order gives its sink only the places and lengths of its rows.
 */
import { compareBytes, EMPTY_BYTES } from "@quorate/base";
import { decodeKeyValue, encodeKeyValue, SortOrder, SortTarget, type Writer } from "@quorate/proto";
import { type Budget, builtRowUnits, LOOK_UNITS, rowUnits } from "../budget.ts";
import type { RangeScope } from "../compaction/row-pins.ts";
import { compacted, futureRev } from "../errors.ts";
import type { KeyIndex } from "../indexes/key-index.ts";
import { type KeyRange, keyRange } from "../key-range.ts";
import { readRowHead } from "../rows/row-head.ts";
import { cacheBytes, RANGE_CACHE_BYTES } from "../rows/row-reader.ts";
import type { RangeQuery, ReadView } from "./range-query.ts";
import { Selection } from "./selection.ts";

/** Receives the encoded KeyValues of a range response, in order. A plain array will do. */
export type RowSink = {
  push(row: Uint8Array): unknown;
  /** True if the next `push` keeps no reference to its row. The row then need not be copied out of the backend. */
  readonly borrowsRows?: boolean;
  /**
   * Replaces `push` while `borrowsRows` is true, if the result is in key order and has values. The sink reads these
   * rows itself, later.
   * @param at the position of the row among the revisions of `key`.
   */
  defer?(scope: RangeScope, key: KeyIndex, at: number, length: number): void;
  /**
   * Returns a Writer into which the next KeyValue is encoded directly, which saves an allocation. If it returns
   * undefined, the KeyValue is passed to `push` instead.
   */
  reserve?(length: number): Writer | undefined;
};

/** The value by which a row is sorted. */
type Order = number | Uint8Array;

export class RangeRun {
  readonly #view: ReadView;
  readonly #query: RangeQuery;
  readonly #sink: RowSink;
  readonly #rev: number;
  readonly #range: KeyRange;
  /** It is undefined if no row may be deferred. */
  readonly #scope: { readonly rev: number; to: string } | undefined;
  #limit: number;
  readonly #isFiltered: boolean;
  /** The request needs at most this many keys that pass the filters. Any further keys are only counted. */
  #wanted: number;
  /** Sorts the rows. It is undefined if the rows are returned in key order. */
  readonly #selection: Selection<Order> | undefined;
  /** True if the index cannot supply the count, so that every key of the range must be visited and counted. */
  #mustCount: boolean;
  #count = 0;
  #scanned = 0;
  #passed = 0;
  #givenBytes = 0;
  /** How much more of the row cache this range may fill. */
  #cacheBytesLeft = RANGE_CACHE_BYTES;
  /** The key at which the next step continues, or undefined once no more keys need to be visited. */
  #cursor: string | undefined;
  #done = false;

  /**
   * @throws MvccError `Compacted`, `FutureRev`.
   */
  constructor(view: ReadView, query: RangeQuery, sink: RowSink) {
    this.#view = view;
    this.#query = query;
    this.#sink = sink;
    this.#rev = readableRevision(view, query.revision);
    this.#range = keyRange(query.key, query.rangeEnd);
    this.#cursor = this.#range.from;
    const mayDefer = sink.defer !== undefined && !query.keysOnly && query.maxBytes === undefined;
    this.#scope = mayDefer ? { rev: this.#rev, to: this.#range.to } : undefined;
    this.#limit = query.limit > 0 ? query.limit : Number.POSITIVE_INFINITY;
    this.#isFiltered = hasFilter(query);
    const isSorted = needsSort(query) && !query.countOnly && !this.#range.single;
    this.#selection = isSorted ? new Selection(this.#limit, comparator(query)) : undefined;
    // Take one key more than the limit, to find out whether to set `more`. If the rows must be sorted before the limit
    // applies, take all keys.
    const isCut = !isSorted || (keepsKeyOrder(query) && !this.#isFiltered);
    this.#wanted = query.countOnly ? 0 : isCut ? this.#limit + 1 : Number.POSITIVE_INFINITY;
    const known = query.uncounted && !query.countOnly ? 0 : view.index.countNow(this.#range, this.#rev);
    this.#mustCount = known === undefined;
    this.#count = known ?? 0;
  }

  /** True if the limit cut the result short. */
  get more(): boolean {
    return this.#passed > this.#limit;
  }

  /** The number of keys in the interval at the revision read. It is valid once `step` has returned true. */
  get count(): number {
    return this.#count;
  }

  /** The number of keys visited so far, whether or not they are returned. */
  get scanned(): number {
    return this.#scanned;
  }

  /**
   * Continues until the budget is used up. Returns true once all results are delivered.
   * @throws MvccError `Corrupt`.
   */
  step(budget: Budget): boolean {
    const before = this.#scanned;
    if (this.#cursor !== undefined) this.#walk(this.#cursor, budget);
    if (budget.tally !== undefined) budget.tally.rowsScanned += this.#scanned - before;
    if (this.#cursor === undefined && !this.#done) this.#done = this.#selection === undefined || this.#emit(budget);
    return this.#done;
  }

  #walk(from: string, budget: Budget): void {
    this.#cursor = undefined;
    if (this.#wanted === 0 && !this.#mustCount) return;
    const { index, rows } = this.#view;
    if (this.#query.keysOnly) rows.valueless.beginSlice(from, this.#range.to);
    if (this.#range.single) {
      const key = index.get(from);
      if (key !== undefined) this.#look(key, budget);
      return;
    }
    let isPaused = false;
    const stoppedAt = index.walkAt(this.#rev, from, this.#range.to, (key) => {
      isPaused = budget.left <= 0;
      return !isPaused && this.#look(key, budget);
    });
    if (isPaused) this.#cursor = stoppedAt;
  }

  /** Visits one key of the range. Returns false if no further keys are needed. */
  #look(key: KeyIndex, budget: Budget): boolean {
    budget.left -= LOOK_UNITS;
    this.#scanned++;
    const at = key.find(this.#rev);
    if (at < 0) return true;
    if (this.#mustCount) this.#count++;
    if (this.#passed < this.#wanted) this.#take(key, at, budget);
    return this.#mustCount || this.#passed < this.#wanted;
  }

  #take(key: KeyIndex, at: number, budget: Budget): void {
    const query = this.#query;
    if (this.#isFiltered) {
      const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = query;
      if (!isWithin(key.mainAt(at), minModRevision, maxModRevision)) return;
      const isCreationAsked = minCreateRevision !== 0 || maxCreateRevision !== 0;
      if (isCreationAsked && !isWithin(this.#headOf(key, at, budget).created, minCreateRevision, maxCreateRevision))
        return;
    }
    this.#passed++;
    if (this.#selection === undefined) {
      if (this.#passed <= this.#limit) this.#giveChange(key, at, budget);
      else if (this.#scope !== undefined && this.#sink.borrowsRows === true) this.#scope.to = key.name;
      return;
    }
    // A keys-only result can be built from the index now, which saves a backend read after the sort. Do that only for
    // the first `limit` keys, because most later keys will not be among the sorted results.
    const length = this.#passed <= this.#limit ? this.#prepare(key, at, budget) : 0;
    const built = length === 0 ? undefined : this.#view.rows.valueless.take(key, length);
    this.#selection.add(this.#orderOf(key, at, budget), key.mainAt(at), key.subAt(at), built);
    budget.left -= LOOK_UNITS;
  }

  #emit(budget: Budget): boolean {
    const selection = this.#selection!;
    while (budget.left > 0) {
      const next = selection.next();
      if (next === undefined) return true;
      budget.left -= LOOK_UNITS;
      this.#give(next.row ?? this.#read(next.main, next.sub, budget));
    }
    return false;
  }

  /**
   * For a keys-only request, prepares to build the KeyValue from the index, and returns its encoded length. Returns 0
   * if the KeyValue must be read from the backend instead.
   */
  #prepare(key: KeyIndex, at: number, budget: Budget): number {
    if (!this.#query.keysOnly) return 0;
    const length = this.#view.rows.valueless.prepare(key, at);
    budget.left -= builtRowUnits(length);
    return length;
  }

  #giveChange(key: KeyIndex, at: number, budget: Budget): void {
    if (this.#scope !== undefined && this.#sink.borrowsRows === true)
      return this.#sink.defer?.(this.#scope, key, at, this.#lengthOf(key, at, budget));
    const length = this.#prepare(key, at, budget);
    if (length === 0) return this.#give(this.#read(key.mainAt(at), key.subAt(at), budget));
    const { valueless } = this.#view.rows;
    const w = this.#sink.reserve?.(length);
    if (w === undefined) this.#sink.push(valueless.take(key, length));
    else valueless.write(key, w);
    this.#limitBytes(length);
  }

  /** The index has the length only for the key's newest change, so for an older change the row is read. */
  #lengthOf(key: KeyIndex, at: number, budget: Budget): number {
    budget.left -= LOOK_UNITS;
    const known = at === key.length - 1 ? key.rowLength : 0;
    return known > 0 ? known : this.#rowAt(key.mainAt(at), key.subAt(at), budget).length;
  }

  #read(main: number, sub: number, budget: Budget): Uint8Array {
    const row = this.#rowAt(main, sub, budget);
    return this.#query.keysOnly ? withoutValue(row) : row;
  }

  #give(row: Uint8Array): void {
    this.#sink.push(row);
    this.#limitBytes(row.length);
  }

  /** Enforces `maxBytes`. Once the result reaches that size, `#limit` is lowered to the number of rows returned. */
  #limitBytes(rowBytes: number): void {
    const { maxBytes } = this.#query;
    if (maxBytes === undefined) return;
    this.#givenBytes += rowBytes;
    if (this.#givenBytes < maxBytes) return;
    this.#limit = this.#passed;
    this.#wanted = this.#passed + 1;
  }

  /** Reads a row, which may be valid only until the next one is read. */
  #rowAt(main: number, sub: number, budget: Budget): Uint8Array {
    const { rows } = this.#view;
    const row =
      this.#sink.borrowsRows === true ? rows.borrow(main, sub, this.#cacheBytesLeft > 0) : rows.get(main, sub);
    this.#cacheBytesLeft -= cacheBytes(row.length);
    budget.left -= rowUnits(row);
    return row;
  }

  #orderOf(key: KeyIndex, at: number, budget: Budget): Order {
    switch (this.#query.sortTarget) {
      case SortTarget.VERSION:
        return this.#headOf(key, at, budget).version;
      case SortTarget.CREATE:
        return this.#headOf(key, at, budget).created;
      case SortTarget.MOD:
        return key.mainAt(at);
      case SortTarget.VALUE:
        // Copy the value, because a view would keep the row's whole buffer in memory during the sort.
        return decodeKeyValue(this.#rowAt(key.mainAt(at), key.subAt(at), budget)).value.slice();
      default:
        // Keys are visited in order, so a key's position in the walk can serve as its sort value. An unknown sort
        // target also sorts by key. The API rejects unknown targets, but a log entry may still contain one.
        return this.#passed;
    }
  }

  /**
   * Returns a change's create revision and version. The index has them only for the key's newest change, so for an
   * older change the row is read.
   */
  #headOf(key: KeyIndex, at: number, budget: Budget): { readonly created: number; readonly version: number } {
    if (at === key.length - 1) return key;
    return readRowHead(this.#rowAt(key.mainAt(at), key.subAt(at), budget));
  }
}

/**
 * Returns the revision that a request reads. A `revision` of 0 or less means the current revision.
 * @throws MvccError `Compacted`, `FutureRev`.
 */
export function readableRevision(view: ReadView, revision: number): number {
  if (revision > view.currentRev) throw futureRev();
  const rev = revision <= 0 ? view.currentRev : revision;
  if (rev < view.compactRev) throw compacted();
  return rev;
}

/**
 * Returns true if the limit may be applied in key order, before sorting. As in etcd, that includes the sort order NONE
 * with any sort target.
 */
function keepsKeyOrder(query: RangeQuery): boolean {
  if (query.sortOrder === SortOrder.NONE) return true;
  return query.sortOrder === SortOrder.ASCEND && query.sortTarget === SortTarget.KEY;
}

/**
 * Returns true if the rows are not returned in key order. With a target other than KEY, the order NONE means ascending.
 */
function needsSort(query: RangeQuery): boolean {
  return query.sortTarget !== SortTarget.KEY || query.sortOrder === SortOrder.DESCEND;
}

export function hasFilter(query: RangeQuery): boolean {
  const { maxModRevision, minModRevision, maxCreateRevision, minCreateRevision } = query;
  return maxModRevision !== 0 || minModRevision !== 0 || maxCreateRevision !== 0 || minCreateRevision !== 0;
}

/** Bounds are inclusive; 0 is no bound. */
function isWithin(revision: number, min: number, max: number): boolean {
  return (min === 0 || revision >= min) && (max === 0 || revision <= max);
}

function comparator({ sortTarget, sortOrder }: RangeQuery): (a: Order, b: Order) => number {
  const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
  if (sortTarget === SortTarget.VALUE) return (a, b) => sign * compareBytes(a as Uint8Array, b as Uint8Array);
  return (a, b) => sign * ((a as number) - (b as number));
}

function withoutValue(row: Uint8Array): Uint8Array {
  const kv = decodeKeyValue(row);
  return kv.value.length === 0 ? row : encodeKeyValue({ ...kv, value: EMPTY_BYTES });
}
