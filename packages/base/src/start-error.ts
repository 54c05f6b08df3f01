/** Why a member fails to start or must exit. The message is written for the operator. */
import { CodedError } from "./errors.ts";

export type StartErrorCode =
  /** The flags do not describe a cluster that this member is part of. */
  | "BadCluster"
  /** The other members are unreachable, or their responses contradict the flags. */
  | "JoinFailed"
  /** The data directory is incomplete, or holds something else. */
  | "BadData"
  | "ListenFailed"
  /** A certificate or key cannot be used. */
  | "BadTls"
  /** The audit log cannot be opened, or its policy is invalid. */
  | "BadAudit"
  /** This member does not support the cluster's version. */
  | "Incompatible"
  | "DiskFull"
  /** This member's log lacks entries that it has acknowledged to its peers. */
  | "Forgetful"
  /**
   * The data comes from a different bootstrap or restore of the cluster than the peers' data does. The code is also
   * used if this member's own backend and WAL differ in that way.
   */
  | "OtherHistory"
  /** This member was removed from the cluster before. */
  | "Removed";

/**
 * The advice for an unusable data directory. The operator is told to keep the directory, because it may hold the only
 * copy of some data.
 */
export const REPLACE_MEMBER: string =
  "replace this member: move its data directory aside, and start it with --join ENDPOINTS --replace; " +
  "keep the old directory until you have seen that the cluster has all data";

export class StartError extends CodedError<{ readonly code: StartErrorCode }> {
  override readonly name = "StartError";

  constructor(code: StartErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
