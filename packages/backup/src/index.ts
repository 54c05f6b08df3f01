/** Public surface of backup: the running backup, and the readers of its folder (docs/internals/backup.md). */
export { BackupError, type BackupErrorCode } from "./errors.ts";
export type { Change, ChangeEvent } from "./folder/block.ts";
export {
  type Catalog,
  describeSpan,
  planRestore,
  type Range,
  type RestorePlan,
  withoutFiles,
} from "./folder/catalog.ts";
export type { Gap, Segment, Snapshot, Span } from "./folder/names.ts";
export { readCatalog } from "./folder/node-catalog.ts";
export { readChanges, revisionAt } from "./folder/node-read.ts";
export { checkSnapshot } from "./folder/node-snapshot-file.ts";
export { type Verification, verifyBackup } from "./folder/node-verify.ts";
export { formatTime, type Period, type RevisionAtTime, unobservedPeriods } from "./folder/time.ts";
export { type BackupStatus, renderBackupMetrics } from "./run/metrics.ts";
export { type BackupOptions, type RunningBackup, startBackup } from "./run/node-backup.ts";
