/**
 * Opens a store on a backend: adds rows to the index in the order in which they were written, in slices. It reads all
 * rows, or those that are newer than a checkpoint. The revision is the highest of the rows and the compaction records:
 * a compaction may have removed the rows of the last revisions, and a revision is never used twice.
 */
import { assert, type Backend, type RowScan } from "@quorate/base";
import { newStoreCounts, type StoreCounts } from "./counts.ts";
import { StoreDigest } from "./digest.ts";
import { emptyIndexes, type Indexes } from "./indexes.ts";
import { type LeaseAttachments, noLeases, setLeaseOfBytes } from "./lease-attachments.ts";
import { ReadHolds } from "./read-holds.ts";
import { isTombstone, mainOf, subOf } from "./revision.ts";
import { newRowSlab } from "./row.ts";
import { readRowHead } from "./row-head.ts";
import { RowReader } from "./row-reader.ts";
import { RowWalk } from "./row-walk.ts";
import { META_FINISHED_COMPACT, META_SCHEDULED_COMPACT, readCompaction } from "./schema.ts";
import { Store } from "./store.ts";

/** The revision of a store in which nothing has happened. */
const FIRST_REVISION = 1;

export class Restore {
  readonly #backend: Backend;
  readonly #leases: LeaseAttachments;
  readonly #counts: StoreCounts;
  readonly #indexes: Indexes;
  readonly #scan: RowScan;
  #lastMain: number;
  #store: Store | undefined = undefined;

  /**
   * @param scan of the bucket `key` after `indexes.revision`, if there is a faster way than through the backend.
   * @param indexes from a checkpoint.
   */
  constructor(
    backend: Backend,
    leases: LeaseAttachments = noLeases,
    counts: StoreCounts = newStoreCounts(),
    scan?: RowScan,
    indexes: Indexes = emptyIndexes(),
  ) {
    this.#scan = scan ?? new RowWalk(backend, Number.POSITIVE_INFINITY, indexes.revision + 1).step;
    this.#backend = backend;
    this.#leases = leases;
    this.#counts = counts;
    this.#indexes = indexes;
    this.#lastMain = indexes.revision;
  }

  /** Reads up to `budget` rows; true when the store is ready. @throws MvccError `Corrupt`. */
  step(budget: number): boolean {
    assert(budget > 0, "a slice does something");
    if (this.#store === undefined && this.#scan(budget, (key, row) => this.#addRow(key, row))) this.#open();
    return this.#store !== undefined;
  }

  /** The store. The restore must be complete. */
  store(): Store {
    assert(this.#store !== undefined, "the restore is complete");
    return this.#store;
  }

  /** Runs to the end at once: for tests and small stores. */
  finish(): Store {
    while (!this.step(Number.MAX_SAFE_INTEGER));
    return this.store();
  }

  #addRow(key: Uint8Array, row: Uint8Array): void {
    const head = readRowHead(row);
    this.#lastMain = mainOf(key);
    // etcdutl's revision bump leaves an empty row: an empty put of the empty key, whose version 0 is not a tombstone.
    const version = isTombstone(key) ? 0 : Math.max(1, head.version);
    const { keyStart, keyEnd, created, lease } = head;
    this.#indexes.keys.restoreBytes(row, keyStart, keyEnd, this.#lastMain, subOf(key), created, version);
    setLeaseOfBytes(this.#leases, row, keyStart, keyEnd, lease);
  }

  get #tracksLeases(): boolean {
    return (this.#leases.attachments ?? this.#leases) === this.#indexes.leases;
  }

  #open(): void {
    const finished = readCompaction(this.#backend, META_FINISHED_COMPACT);
    const compactRev = Math.max(finished, readCompaction(this.#backend, META_SCHEDULED_COMPACT));
    const state = {
      backend: this.#backend,
      rows: new RowReader(this.#backend, this.#tracksLeases ? this.#indexes.leases : undefined),
      digest: new StoreDigest(this.#indexes.keys.size === 0),
      slab: newRowSlab(),
      index: this.#indexes.keys,
      openedWith: this.#indexes,
      leases: this.#leases,
      counts: this.#counts,
      currentRev: Math.max(FIRST_REVISION, this.#lastMain, compactRev),
      compactRev,
      writing: false,
      holds: 0,
      reads: new ReadHolds(),
      listener: undefined,
      usages: undefined,
    };
    // A checkpoint may list revisions that were compacted after it; repeating the compaction drops them.
    this.#store = new Store(state, Math.min(finished, this.#indexes.finishedCompactRev));
  }
}

/** Opens a store at once: for tests and small backends. */
export function openStore(backend: Backend, leases: LeaseAttachments = noLeases): Store {
  return new Restore(backend, leases).finish();
}
