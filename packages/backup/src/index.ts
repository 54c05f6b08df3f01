/**
 * Public surface of backup: the running backup, and the readers of its folder (docs/internals/formats.md).
 *
 * This package never changes a finished file, and never mixes two histories in one series.
 */
export { readIdentityFile } from "./age/node-keys.ts";
export { BackupError } from "./errors.ts";
export type { Change } from "./folder/block.ts";
export {
  type Catalog,
  describeSpan,
  needsIdentity,
  planRestore,
  type RestorePlan,
  withoutFiles,
} from "./folder/catalog.ts";
export { describeCurrent, describeDoubt } from "./folder/describe.ts";
export type { Snapshot, Span } from "./folder/names.ts";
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
export { verifyBackup } from "./folder/node-verify.ts";
export type { AuthState } from "./folder/summary.ts";
export { formatTime, unobservedPeriods } from "./folder/time.ts";
export { type Digest, KeysDigest } from "./run/keys-digest.ts";
export { NOT_STARTED, renderBackupMetrics } from "./run/metrics.ts";
export { type BackupOptions, type RunningBackup, startBackup } from "./run/node-backup.ts";
export type { LocalFile } from "./store/node-scratch-file.ts";
