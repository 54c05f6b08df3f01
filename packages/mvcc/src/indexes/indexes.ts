/** The in-memory indexes with which a store is opened: empty, or loaded from a copy on disk (a checkpoint). */

import { PagePool } from "../pages/page-pool.ts";
import { LeaseIndex } from "./lease-index.ts";
import { TreeIndex } from "./tree-index.ts";

export type Indexes = {
  readonly keys: TreeIndex;
  readonly leases: LeaseIndex;
  /**
   * The indexes cover all rows up to this revision, and possibly some later rows. It is -1 if they were not loaded from
   * disk.
   */
  readonly revision: number;
  /**
   * The revision of the last compaction that finished before the indexes were saved. The indexes already reflect that
   * compaction.
   */
  readonly finishedCompactRev: number;
};

export function emptyIndexes(): Indexes {
  const pool = new PagePool();
  const keys = new TreeIndex(pool);
  return { keys, leases: new LeaseIndex(pool), revision: -1, finishedCompactRev: Number.POSITIVE_INFINITY };
}
