/** A store's counters, for metrics only: plain numbers that the store writes and the server reads. */

/** The member owns these counters, so they keep their values when a snapshot replaces the store. */
export type StoreCounts = {
  /** The number of range requests, including those inside transactions. */
  rangeTotal: number;
  putTotal: number;
  /** Delete operations. Each counts once, however many keys it deletes. */
  deleteTotal: number;
  /** Write transactions with more than one operation. */
  txnTotal: number;
  /** Bytes of keys and values of all puts. */
  putSizeBytesTotal: number;
  /** Rows that compactions removed. */
  compactedKeysTotal: number;
  /** If set, each step of a compaction runs through this function, so that the server can time it. */
  timeCompaction?<T>(phase: "rows" | "index", slice: () => T): T;
};

export function newStoreCounts(): StoreCounts {
  return { rangeTotal: 0, putTotal: 0, deleteTotal: 0, txnTotal: 0, putSizeBytesTotal: 0, compactedKeysTotal: 0 };
}
