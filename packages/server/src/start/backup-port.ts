/**
 * The interface through which --restore-from reads backups. The implementation is passed in, because it belongs to a
 * higher layer than this package.
 */
import type { BackupPoint, RestorePlan } from "@quorate/control";
import type { StructuredLogger } from "@quorate/telemetry";
import type { RestoreConfig } from "../config/config.ts";
import type { ClusterFlags, ClusterPlan } from "./initial-cluster.ts";

export type BackupAccess = RestoreConfig & {
  /** An empty folder on the data volume, which is removed afterwards. */
  readonly tempDir: string;
};

/** `signal` aborts the call. The call's promise settles only after it has stopped writing files. */
export type BackupCall = { readonly signal: AbortSignal; readonly logger: StructuredLogger };

export type MemberRestore = BackupAccess & {
  readonly plan: RestorePlan;
  readonly cluster: ClusterFlags;
  /** The data directory to create. It does not exist yet. */
  readonly dataDir: string;
};

export type BackupPort = {
  /** Resolves to undefined only if the location can be read and has no backup. */
  readonly findLatest: (access: BackupAccess, call: BackupCall) => Promise<BackupPoint | undefined>;
  /**
   * Durably creates a member's data directory. The same plan gives the same data, even if the backup has grown since.
   */
  readonly restore: (request: MemberRestore, call: BackupCall) => Promise<Pick<ClusterPlan, "id" | "clusterId">>;
};
