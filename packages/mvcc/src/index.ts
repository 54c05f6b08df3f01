/**
 * The public API of mvcc: the multi-version key-value store and its watches, on top of the Backend interface. This
 * package never waits, depends on a client, or keeps values in memory.
 */

export { prefixEnd } from "@quorate/base";
export { type Budget, endless, entryUnits, LOOK_UNITS, longKeyUnits, rowUnits, WRITE_UNITS } from "./budget.ts";

export { readCheckpoint, writeCheckpoint } from "./checkpoint/checkpoint.ts";
export { CheckpointPolicy } from "./checkpoint/checkpoint-policy.ts";
export { SAMPLED_KEYS, verifyReceivedIndex } from "./checkpoint/checkpoint-verification.ts";
export { HistorySample } from "./compaction/history-sample.ts";
export { hasFewOldRevisions } from "./compaction/old-revisions.ts";
export type { RangeScope, RowPin, RowPins } from "./compaction/row-pins.ts";
export { newStoreCounts, type StoreCounts } from "./counts.ts";

export { MvccError, type MvccErrorCode } from "./errors.ts";
export { emptyIndexes, type Indexes } from "./indexes/indexes.ts";
export type { KeyIndex } from "./indexes/key-index.ts";
export { type LeaseAttachments, noLeases } from "./indexes/lease-attachments.ts";
export { type KeySet, LeaseIndex, type SortedKeys } from "./indexes/lease-index.ts";
export type { CompactionDigest } from "./integrity/digest.ts";
export { type HashResult, HashRun } from "./integrity/hash.ts";
export type { ScanStep } from "./integrity/store-scan.ts";
export { contains, isEmptyRange, type KeyRange, keyRange, OPEN_END, singleKeyRange } from "./key-range.ts";
export { evaluateRange } from "./range/range.ts";
export type { RangeQuery, ReadView } from "./range/range-query.ts";
export { RangeRun, type RowSink } from "./range/range-run.ts";
export { type RangeUsage, storedBytes } from "./range/range-usage.ts";
export { Selection } from "./range/selection.ts";
export { openStore, Restore } from "./restore.ts";
export {
  decodeRevision,
  encodeRevision,
  isTombstone,
  REVISION_BYTES,
  type Revision,
  writeRevision,
} from "./rows/revision.ts";
export { cacheBytes, RANGE_CACHE_BYTES } from "./rows/row-reader.ts";
export { META_FINISHED_COMPACT, META_SCHEDULED_COMPACT, raiseRevision } from "./rows/schema.ts";
export type { Store } from "./store.ts";

export { EventBatch } from "./watch/event.ts";
export { IntervalTree } from "./watch/interval-tree.ts";

export {
  DEFAULT_WATCH_STREAM_OPTIONS,
  type WatchCreate,
  type WatchReply,
  WatchStream,
  type WatchStreamOptions,
  watchedRange,
} from "./watch/watch-stream.ts";
export { WatchableStore } from "./watch/watchable-store.ts";
export type { WriteTxn } from "./write-txn.ts";
