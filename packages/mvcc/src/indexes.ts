/** The in-memory indexes with which a store is opened: empty, or loaded from a checkpoint. */
import { LeaseIndex } from "./lease-index.ts";
import { PagePool } from "./pages/page-pool.ts";
import { TreeIndex } from "./tree-index.ts";

export type Indexes = {
  readonly keys: TreeIndex;
  readonly leases: LeaseIndex;
  /** They include all rows up to this revision, and maybe some later ones. -1 without a checkpoint. */
  readonly revision: number;
  /** They list nothing that a compaction up to this revision removed. */
  readonly finishedCompactRev: number;
};

export function emptyIndexes(): Indexes {
  const pool = new PagePool();
  const keys = new TreeIndex(pool);
  return { keys, leases: new LeaseIndex(pool), revision: -1, finishedCompactRev: Number.POSITIVE_INFINITY };
}
