/**
 * Lets reads see changes that are not in the file yet. The changes are kept in two layers. The open layer receives new
 * changes, and the sealed layer holds the changes of the running commit. A read checks the open layer, then the sealed
 * layer, and then the file. The sealed layer is dropped only when reads can see its changes in the file, so a commit
 * never alters the result of a read.
 */
import { type BucketName, compareBytes, EMPTY_BYTES, latin1FromBytes, OrderedMap } from "@quorate/base";
import { BlockPool } from "./block-pool.ts";
import { ChangeRun } from "./change-run.ts";

/** A buffered row; without a value it is a removal. */
export type Change = { readonly key: Uint8Array; readonly value: Uint8Array | undefined };
/**
 * The changes to one bucket. Changes that arrive in ascending key order go to `puts` or `removals`. New revisions and a
 * compaction's removals arrive in that order. All remaining changes go to `others`. A lookup checks `others` first,
 * then `removals`, and then `puts`.
 */
type Rows = { readonly puts: ChangeRun; readonly removals: ChangeRun; readonly others: OrderedMap<Change> };
/** The changes of one commit, by bucket. A bucket without changes has no entry. */
type Layer = Map<BucketName, Rows>;

/** How many changes a `MapCursor` fetches at a time. */
const FETCH = 64;

export class Overlay {
  readonly #pool: BlockPool;
  #open: Layer = new Map();
  #sealed: Layer | undefined;

  constructor(pool: BlockPool = new BlockPool()) {
    this.#pool = pool;
  }

  /** Takes a copy of a change. */
  set(bucket: BucketName, key: Uint8Array, value: Uint8Array | undefined): void {
    const rows = this.#open.get(bucket) ?? this.#addBucket(bucket);
    const run = value === undefined ? rows.removals : rows.puts;
    if (run.isAbove(key) && changeOverPuts(rows, key) === undefined) run.add(key, value ?? EMPTY_BYTES);
    else rows.others.set(latin1FromBytes(key), { key: key.slice(), value: value?.slice() });
  }

  /** The newest change of a key, or undefined if the file must be read. */
  get(bucket: BucketName, key: Uint8Array): Change | undefined {
    return changeIn(this.#open.get(bucket), key) ?? changeIn(this.#sealed?.get(bucket), key);
  }

  /** Sets the buffered changes aside for a commit. `dropSealed` must have been called for the previous commit. */
  seal(): void {
    this.#sealed = this.#open;
    this.#open = new Map();
  }

  /** Drops the changes that `seal` set aside for a commit. Call it once reads can see them in the file. */
  dropSealed(): void {
    for (const { puts, removals } of this.#sealed?.values() ?? []) {
      puts.free();
      removals.free();
    }
    this.#sealed = undefined;
  }

  /** Returns a cursor over the newest change of each key in [from, to), or undefined if there are no changes. */
  changes(bucket: BucketName, from: Uint8Array, to: Uint8Array | undefined): ChangeCursor | undefined {
    const start = latin1FromBytes(from);
    const end = to === undefined ? undefined : latin1FromBytes(to);
    let all: ChangeCursor | undefined;
    // From the oldest to the newest: each overrides those before it.
    for (const rows of [this.#sealed?.get(bucket), this.#open.get(bucket)]) {
      if (rows === undefined) continue;
      const { puts, removals, others } = rows;
      if (puts.size > 0) all = over(new RunCursor(puts, "puts", from, to), all);
      if (removals.size > 0) all = over(new RunCursor(removals, "removals", from, to), all);
      if (others.size > 0) all = over(new MapCursor(others, start, end), all);
    }
    return all;
  }

  #addBucket(bucket: BucketName): Rows {
    const rows: Rows = {
      puts: new ChangeRun(this.#pool),
      removals: new ChangeRun(this.#pool),
      others: new OrderedMap(),
    };
    this.#open.set(bucket, rows);
    return rows;
  }
}

/** Iterates over changes in key order. */
export interface ChangeCursor {
  /** Undefined at the end. */
  readonly current: Change | undefined;
  next(): void;
}

function changeIn(rows: Rows | undefined, key: Uint8Array): Change | undefined {
  if (rows === undefined) return undefined;
  const upper = changeOverPuts(rows, key);
  if (upper !== undefined) return upper;
  const at = rows.puts.find(key);
  return at < 0 ? undefined : { key, value: rows.puts.valueAt(at) };
}

function changeOverPuts({ removals, others }: Rows, key: Uint8Array): Change | undefined {
  const other = others.size === 0 ? undefined : others.get(latin1FromBytes(key));
  return other ?? (removals.find(key) < 0 ? undefined : { key, value: undefined });
}

/** Merges two cursors, so that the changes of `upper` override the older changes of `lower`. */
function over(upper: ChangeCursor, lower: ChangeCursor | undefined): ChangeCursor | undefined {
  if (upper.current === undefined) return lower;
  return lower === undefined ? upper : new MergedCursor(upper, lower);
}

/** A cursor over the rows of a `ChangeRun` in [from, to). */
class RunCursor implements ChangeCursor {
  current: Change | undefined;
  readonly #run: ChangeRun;
  readonly #hasValues: boolean;
  readonly #end: number;
  #at: number;

  constructor(run: ChangeRun, kind: "puts" | "removals", from: Uint8Array, to: Uint8Array | undefined) {
    this.#run = run;
    this.#hasValues = kind === "puts";
    this.#at = run.lowerBound(from);
    this.#end = to === undefined ? run.size : run.lowerBound(to);
    this.#settle();
  }

  next(): void {
    this.#at++;
    this.#settle();
  }

  #settle(): void {
    const run = this.#run;
    const at = this.#at;
    this.current =
      at < this.#end ? { key: run.keyAt(at), value: this.#hasValues ? run.valueAt(at) : undefined } : undefined;
  }
}

/** A cursor over the changes that arrived out of order. It fetches them in batches, as a map's scan cannot pause. */
class MapCursor implements ChangeCursor {
  current: Change | undefined;
  readonly #map: OrderedMap<Change>;
  readonly #end: string | undefined;
  #fetched: Change[] = [];
  #at = 0;

  constructor(map: OrderedMap<Change>, start: string, end: string | undefined) {
    this.#map = map;
    this.#end = end;
    this.#fetch(start);
  }

  next(): void {
    const last = this.current;
    this.#at++;
    if (this.#at < this.#fetched.length) this.current = this.#fetched[this.#at];
    else if (last === undefined || this.#fetched.length < FETCH) this.current = undefined;
    else this.#fetch(`${latin1FromBytes(last.key)}\0`);
  }

  #fetch(start: string): void {
    const fetched: Change[] = [];
    this.#map.scan(start, this.#end, (_key, change) => {
      fetched.push(change);
      return fetched.length < FETCH;
    });
    this.#fetched = fetched;
    this.#at = 0;
    this.current = fetched[0];
  }
}

/** Merges two cursors; if both have a key, the upper one wins. */
class MergedCursor implements ChangeCursor {
  current: Change | undefined;
  readonly #upper: ChangeCursor;
  readonly #lower: ChangeCursor;

  constructor(upper: ChangeCursor, lower: ChangeCursor) {
    this.#upper = upper;
    this.#lower = lower;
    this.#settle();
  }

  next(): void {
    if (this.current === this.#upper.current) this.#upper.next();
    else this.#lower.next();
    this.#settle();
  }

  #settle(): void {
    const upper = this.#upper.current;
    const lower = this.#lower.current;
    if (upper === undefined || lower === undefined) {
      this.current = upper ?? lower;
      return;
    }
    const order = compareBytes(upper.key, lower.key);
    if (order === 0) this.#lower.next();
    this.current = order <= 0 ? upper : lower;
  }
}
