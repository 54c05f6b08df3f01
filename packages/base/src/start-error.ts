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
  /** This member does not support the cluster's version. */
  | "Incompatible"
  | "DiskFull"
  /** This member's log lacks entries that it has acknowledged to its peers. */
  | "Forgetful"
  /** This member was removed from the cluster before. */
  | "Removed";

export class StartError extends CodedError<{ readonly code: StartErrorCode }> {
  override readonly name = "StartError";

  constructor(code: StartErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
