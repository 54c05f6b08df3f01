/** The client's one error class, and its codes. */
import { messageOf } from "@quorate/base";

export type ClientErrorCode =
  /** The write may have been applied, or may be applied later. Every other code means that nothing was changed. */
  | "OutcomeUnknown"
  /** No member could serve the request: none is reachable, or there is no leader. */
  | "Unavailable"
  /** No response arrived in time. */
  | "Timeout"
  /** The member, or this client, has too many pending requests. */
  | "Overloaded"
  /** The caller's `AbortSignal` fired. */
  | "Aborted"
  /** The client, lock or session was closed. */
  | "Closed"
  /** The message names the wrong argument. */
  | "InvalidArgument"
  /** The request exceeds `--max-request-bytes`. */
  | "RequestTooLarge"
  /** The revision has been compacted. */
  | "Compacted"
  /** The revision does not exist yet. */
  | "FutureRevision"
  /** The quota or the memory limit is reached. */
  | "NoSpace"
  /** One member's data differs from the others'. See `db.maintenance.alarms()`. */
  | "Corrupt"
  /** The user, role or member does not exist, or a put with `keepValue` or `keepLease` found no key. */
  | "NotFound"
  /** The user, role or member exists. */
  | "AlreadyExists"
  /** The lease has expired or was revoked. */
  | "LeaseNotFound"
  /** A session's lease has expired, was revoked, or could not be renewed in time. */
  | "LeaseLost"
  /** The key of a lock or an election was deleted, or a job was lost. */
  | "LockLost"
  /** A comparison given as `guard` does not hold. */
  | "GuardFailed"
  /** The user name or the password is wrong. */
  | "AuthFailed"
  /** Auth is enabled, and the request has no valid token. */
  | "Unauthenticated"
  /** The user lacks a permission. */
  | "PermissionDenied"
  /** The call works only with auth. */
  | "AuthNotEnabled"
  /** `moveLeader` cannot reach the leader. */
  | "NotLeader"
  /** The learner is still catching up. */
  | "LearnerNotReady"
  /** The message explains what prevents the call. */
  | "FailedPrecondition"
  /** The cluster was restored or replaced during a watch or a list, so its revisions now mean something else. */
  | "ClusterChanged"
  /** The endpoints belong to different clusters. A cluster and its restored copy count as different. */
  | "ClusterMismatch"
  /** The server lacks the method. */
  | "Unimplemented"
  /** Any other failure. */
  | "Internal";

export type ClientErrorDetails = {
  readonly cause?: unknown;
  readonly reason?: ClientErrorCode;
  readonly compactRevision?: number;
};

/** The error of a failed operation. To tell errors apart, compare `code` and never the message. */
export class ClientError extends Error {
  override readonly name = "ClientError";
  readonly code: ClientErrorCode;
  /** If `code` is `OutcomeUnknown`, this is the underlying cause, such as `Timeout`. Otherwise it equals `code`. */
  readonly reason: ClientErrorCode;
  /** Set if a watch ends with `Compacted`: the oldest revision that can be watched. */
  declare readonly compactRevision?: number;

  constructor(code: ClientErrorCode, message: string, details: ClientErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : { cause: details.cause });
    this.code = code;
    this.reason = details.reason ?? code;
    if (details.compactRevision !== undefined) this.compactRevision = details.compactRevision;
  }
}

export function asClientError(cause: unknown): ClientError {
  return cause instanceof ClientError ? cause : new ClientError("Internal", messageOf(cause), { cause });
}

/** Wraps the error of a write that may or may not have been applied. */
export function outcomeUnknown(error: ClientError): ClientError {
  const message = `the write may or may not have been applied: ${error.message}`;
  return new ClientError("OutcomeUnknown", message, { reason: error.reason, cause: error });
}

/**
 * Unwraps an `OutcomeUnknown` error to its cause, and returns other errors unchanged. Use it if the write's possible
 * effect is harmless or will be undone.
 */
export function underlying(error: unknown): unknown {
  return error instanceof ClientError && error.code === "OutcomeUnknown" ? error.cause : error;
}

export function invalidArgument(message: string): ClientError {
  return new ClientError("InvalidArgument", message);
}

/** The start of every `ClusterChanged` message. A client behind the gRPC proxy recognizes the error by this text. */
export const CLUSTER_CHANGED = "the cluster was restored or replaced";

export function clusterChanged(evidence: string): ClientError {
  return new ClientError("ClusterChanged", `${CLUSTER_CHANGED}: ${evidence}`);
}

export function guardFailed(): ClientError {
  return new ClientError("GuardFailed", "the guard of the write does not hold");
}

export function clientClosed(): ClientError {
  return new ClientError("Closed", "the client is closed");
}

/** Returns true if the same request may succeed later. */
export function isTransient({ reason }: ClientError): boolean {
  return reason === "Unavailable" || reason === "Timeout" || reason === "Overloaded";
}

/** The client has no valid token, but its credentials are not known to be wrong, so a later login may succeed. */
export class LoginError extends ClientError {}

/** Returns true if a long-running operation, such as the wait for a lock, should retry after this error. */
export function isRecoverable(error: ClientError): boolean {
  return isTransient(error) || underlying(error) instanceof LoginError;
}
