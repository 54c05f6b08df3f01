/** The state that the parts of a store share, and the listeners for its changes. */
import type { Backend, Slab } from "@quorate/base";
import type { Change } from "./change.ts";
import type { ReadHolds } from "./compaction/read-holds.ts";
import type { RowPins } from "./compaction/row-pins.ts";
import type { StoreCounts } from "./counts.ts";
import type { Indexes } from "./indexes/indexes.ts";
import type { LeaseAttachments } from "./indexes/lease-attachments.ts";
import type { TreeIndex } from "./indexes/tree-index.ts";
import type { StoreDigest } from "./integrity/digest.ts";
import type { RangeUsage } from "./range/range-usage.ts";
import type { RowReader } from "./rows/row-reader.ts";

/** A listener that is notified at the end of every transaction that changed something. */
export interface CommitListener {
  /** True if the listener currently needs the list of each transaction's changes. */
  readonly listening: boolean;
  /**
   * Called when a transaction ends, if `listening` was true at its start or is true now.
   * @param changes The transaction's changes, or undefined if `listening` was false when it began.
   */
  committed(changes: readonly Change[] | undefined): void;
  /** Called before a compaction. It is the listener's last chance to read the revisions that will be compacted. */
  compacting(): void;
}

/** The state that this package's files share. `Store` owns it; open WriteTxns, Compactions and HashRuns use it. */
export type StoreState = {
  readonly backend: Backend;
  readonly rows: RowReader;
  readonly digest: StoreDigest;
  readonly slab: Slab;
  readonly index: TreeIndex;
  readonly openedWith: Indexes;
  readonly leases: LeaseAttachments;
  readonly counts: StoreCounts;
  /** The last revision, 1 in an empty store. */
  currentRev: number;
  /** The last compaction that was asked for, -1 before the first. Invariant: compactRev <= currentRev. */
  compactRev: number;
  /** True while a write transaction is open. */
  writing: boolean;
  /** The number of HashKV computations in progress. Compaction waits until there are none. */
  holds: number;
  /** Reads in progress, for which later compactions wait. */
  readonly reads: ReadHolds;
  /** Responses that are still being sent, for which compactions keep rows. */
  readonly pins: RowPins;
  listener: CommitListener | undefined;
  /**
   * The trackers that count the keys and bytes in a key range, or undefined for none. They are notified before each
   * change.
   */
  usages: readonly RangeUsage[] | undefined;
};
