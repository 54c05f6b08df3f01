/** Public surface of backup: the running backup, and the readers of its folder (docs/internals/backup.md). */
export { readIdentityFile } from "./age/node-keys.ts";
export { BackupError, type BackupErrorCode } from "./errors.ts";
export type { Change, ChangeEvent } from "./folder/block.ts";
export {
  type Catalog,
  describeSpan,
  needsIdentity,
  planRestore,
  type Range,
  type RestorePlan,
  withoutFiles,
} from "./folder/catalog.ts";
export { describeCurrent, describeDoubt } from "./folder/describe.ts";
export type { Gap, Segment, Snapshot, Span } from "./folder/names.ts";
export {
  chooseHistory,
  openAccess,
  openBackups,
  type ReadOptions,
  scanHistories,
} from "./folder/node-histories.ts";
export { readChanges, revisionAt } from "./folder/node-read.ts";
export { checkSegments } from "./folder/node-segment-file.ts";
export { checkSnapshot, fetchSnapshot, readSnapshotAuth } from "./folder/node-snapshot-file.ts";
export { type Verification, verifyBackup } from "./folder/node-verify.ts";
export type { AuthState } from "./folder/summary.ts";
export { formatTime, type Period, type RevisionAtTime, unobservedPeriods } from "./folder/time.ts";
export { type Digest, KeysDigest } from "./run/keys-digest.ts";
export { type BackupStatus, NOT_STARTED, renderBackupMetrics } from "./run/metrics.ts";
export { type BackupOptions, type RunningBackup, startBackup } from "./run/node-backup.ts";
export type { LocalFile } from "./store/node-scratch-file.ts";
