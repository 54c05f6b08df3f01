/**
 * Opens a store on a backend, by adding the rows to the index in revision order, a batch at a time. If the index was
 * loaded from disk (from a checkpoint), only the rows that are newer than the checkpoint are read.
 *
 * The store's revision is that of the newest row or of the last compaction, whichever is higher. A compaction may have
 * removed the newest rows, and their revisions must not be used again.
 */
import { assert, type Backend, type RowScan } from "@quorate/base";
import { ReadHolds } from "./compaction/read-holds.ts";
import { RowPins } from "./compaction/row-pins.ts";
import { newStoreCounts, type StoreCounts } from "./counts.ts";
import { emptyIndexes, type Indexes } from "./indexes/indexes.ts";
import { type LeaseAttachments, noLeases, setLeaseOfBytes } from "./indexes/lease-attachments.ts";
import { StoreDigest } from "./integrity/digest.ts";
import { isTombstone, mainOf, subOf } from "./rows/revision.ts";
import { newRowSlab } from "./rows/row.ts";
import { readRowHead } from "./rows/row-head.ts";
import { RowReader } from "./rows/row-reader.ts";
import { RowWalk } from "./rows/row-walk.ts";
import { META_FINISHED_COMPACT, META_SCHEDULED_COMPACT, readCompaction } from "./rows/schema.ts";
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
   * @param scan Reads the rows of the `key` bucket after `indexes.revision`. Pass it if there is a faster way to read
   * them than through the backend.
   * @param indexes The indexes that were loaded from disk, if any.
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

  /**
   * Reads up to `budget` rows. Returns true when the store is ready.
   * @throws MvccError `Corrupt`.
   */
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

  /** Reads all rows without pausing, and returns the store. It is meant for tests and small stores. */
  finish(): Store {
    while (!this.step(Number.MAX_SAFE_INTEGER));
    return this.store();
  }

  #addRow(key: Uint8Array, row: Uint8Array): void {
    const head = readRowHead(row);
    this.#lastMain = mainOf(key);
    // `etcdutl snapshot restore --bump-revision` writes a put with an empty key and version 0. In the index, version 0
    // means a tombstone, so give every put at least version 1.
    const version = isTombstone(key) ? 0 : Math.max(1, head.version);
    const { keyStart, keyEnd, created, lease } = head;
    const { keys } = this.#indexes;
    if (keys.restoreBytes(row, keyStart, keyEnd, this.#lastMain, subOf(key), created, version))
      keys.setRowLength(row.length);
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
      pins: new RowPins(),
      listener: undefined,
      usages: undefined,
    };
    // A compaction may have finished after the index was saved to disk. The loaded index then still has the compacted
    // revisions. Report that compaction as unfinished, so that the store repeats it and drops those revisions.
    this.#store = new Store(state, Math.min(finished, this.#indexes.finishedCompactRev));
  }
}

/** Opens a store at once: for tests and small backends. */
export function openStore(backend: Backend, leases: LeaseAttachments = noLeases): Store {
  return new Restore(backend, leases).finish();
}
