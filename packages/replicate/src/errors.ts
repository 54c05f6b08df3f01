/** The errors of a replica: one class with a closed set of codes. */
import { CodedError } from "@quorate/base";

export type ReplicaErrorCode =
  /**
   * The command or membership change may have taken effect, or still may: check the state before you repeat it. This is
   * the only code that leaves the outcome uncertain.
   */
  | "OutcomeUnknown"
  /** Too many commands, reads or changes are pending on this replica, or the cluster is overloaded. */
  | "Busy"
  /** The call timed out: there is no leader or no quorum. */
  | "TimedOut"
  /** The signal of the call, or of its leader task, was aborted. */
  | "Aborted"
  /** The change or command is not allowed with the current members; the message says why. */
  | "Refused"
  /** This replica has ended, or is about to. */
  | "Stopped"
  /** An option or argument is invalid. */
  | "BadOption"
  /** The backup is damaged or incomplete. */
  | "BadBackup"
  /** The transport cannot listen on its address. */
  | "ListenFailed"
  /** The storage belongs to another replica or cluster, or was restored from a different backup than the peers. */
  | "Foreign"
  /** The storage was wiped, or is an old copy. This replica ends, because its vote could lose commands. */
  | "LostData"
  /** This replica's state differs from that of a majority of the voters. Use another replica. */
  | "Diverged"
  /** A command with this id was applied earlier, and its result was not kept. */
  | "AlreadyApplied"
  /** The log or a snapshot needs a newer version of the state machine; this replica ends. */
  | "Outdated"
  /** The state machine broke its contract; this replica ends. */
  | "BadMachine";

/** Thrown by `apply` to reject a command on purpose. A machine with a `version` may throw nothing else. */
export class Rejection extends Error {
  override readonly name: string = "Rejection";
}

export class ReplicaError extends CodedError<{ readonly code: ReplicaErrorCode }> {
  override readonly name = "ReplicaError";

  constructor(code: ReplicaErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
