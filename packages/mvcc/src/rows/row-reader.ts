/**
 * Reads rows by revision, and caches short ones that were read recently. The cache saves the backend's lookup, checksum
 * and copy. It needs no invalidation, because a revision's row never changes, and installing a snapshot creates a new
 * store with a new cache.
 */
import { type Backend, SerialMap, Slab } from "@quorate/base";
import { MvccError } from "../errors.ts";
import type { LeaseIndex } from "../indexes/lease-index.ts";
import { ValuelessRows } from "../range/valueless-rows.ts";
import { REVISION_BYTES, writeRevision } from "./revision.ts";

/** The whole cache is cleared when it reaches this size. Rows that are still in use are soon cached again. */
const MAX_BYTES = 8 * 1024 * 1024;
/** The memory overhead of one cached row, in addition to the row's own bytes. */
const ENTRY_BYTES = 224;
/** Larger rows are not cached. Copying a large row into the cache costs more than the lookup that a hit would save. */
const MAX_KEPT_BYTES = 1024;
const SLAB_BYTES = 32 * 1024;
/**
 * A row's cache key is `main * SUBS + sub`, so only the first `SUBS` changes of a transaction are cached. The value
 * covers etcd's default limit of 128 operations, and is odd so that consecutive revisions differ in the low bits.
 */
const SUBS = 129;
/**
 * One range may fill only this much of the cache. A longer range would clear the cache again and again, and none of its
 * rows would stay long enough to be read a second time.
 */
export const RANGE_CACHE_BYTES: number = 0.75 * MAX_BYTES;

/** Returns the memory that a row takes in the cache, or 0 if it is too long to be cached. */
export function cacheBytes(length: number): number {
  return length > MAX_KEPT_BYTES ? 0 : length + ENTRY_BYTES;
}

/** Returns a revision's key in the cache, or undefined if it has none. */
function placeOf(main: number, sub: number): number | undefined {
  const place = main * SUBS + sub;
  return sub >= SUBS || place > Number.MAX_SAFE_INTEGER ? undefined : place;
}

export class RowReader {
  readonly valueless: ValuelessRows;
  readonly #backend: Backend;
  readonly #slab = new Slab(SLAB_BYTES);
  #rows = new SerialMap<Uint8Array>();
  #keptBytes = 0;
  /** Holds the key of the row that is looked up. It can be reused, because no backend keeps it. */
  readonly #key = new Uint8Array(REVISION_BYTES);

  constructor(backend: Backend, leases?: LeaseIndex) {
    this.valueless = new ValuelessRows(leases);
    this.#backend = backend;
  }

  /**
   * The encoded KeyValue that was put at this revision.
   * @throws MvccError `Corrupt` if the backend has no such row.
   */
  get(main: number, sub: number): Uint8Array {
    const place = placeOf(main, sub);
    if (place === undefined) return this.#read(main, sub, false);
    return this.#rows.get(place) ?? this.#keep(place, this.#read(main, sub, false));
  }

  /**
   * Like `get`, but the row is valid only until the next read.
   * @param mayCache false if the row must not be added to the cache.
   */
  borrow(main: number, sub: number, mayCache: boolean): Uint8Array {
    const place = placeOf(main, sub);
    if (place === undefined) return this.#read(main, sub, true);
    const cached = this.#rows.get(place);
    if (cached !== undefined) return cached;
    const row = this.#read(main, sub, true);
    return mayCache ? this.#keep(place, row) : row;
  }

  #read(main: number, sub: number, mayBorrow: boolean): Uint8Array {
    const backend = this.#backend;
    const key = this.#key;
    writeRevision(key, main, sub);
    const row = mayBorrow && backend.borrow !== undefined ? backend.borrow("key", key) : backend.get("key", key);
    if (row === undefined) throw new MvccError("Corrupt", `mvcc: the backend has no row at revision ${main}/${sub}`);
    return row;
  }

  #keep(place: number, row: Uint8Array): Uint8Array {
    if (row.length > MAX_KEPT_BYTES) return row;
    if (this.#keptBytes >= MAX_BYTES) {
      this.#rows = new SerialMap();
      this.#keptBytes = 0;
    }
    const copy = this.#slab.copy(row);
    this.#rows.add(place, copy);
    this.#keptBytes += cacheBytes(row.length);
    return copy;
  }
}
