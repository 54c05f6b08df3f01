/**
 * The errors that callers must expect: one class with a closed set of codes, and etcd's texts. A broken invariant is
 * not a RaftError but a failed assertion, after which the node must stop.
 */
import { CodedError } from "@quorate/base";

export type RaftErrorCode =
  | "ProposalDropped"
  | "StepLocalMsg"
  | "StepPeerNotFound"
  | "Stopped"
  | "Compacted"
  | "Unavailable"
  | "SnapOutOfDate"
  | "SnapshotTemporarilyUnavailable"
  | "LogTemporarilyUnavailable"
  | "InvalidConfig"
  | "InvalidConfChange"
  | "InvalidMessage"
  | "CommitOutOfRange"
  | "Bootstrap"
  | "TooManyReads"
  | "QueueFull";

/** An expected failure of the library. Use `code` to tell the failures apart. */
export class RaftError extends CodedError<{ readonly code: RaftErrorCode }> {
  override readonly name = "RaftError";

  constructor(code: RaftErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}

/** etcd's ErrProposalDropped, with the reason. Nothing was appended, so the caller can retry. */
export function proposalDropped(reason: string): RaftError {
  return new RaftError("ProposalDropped", `raft proposal dropped: ${reason}`);
}

/** etcd's ErrCompacted. */
export function compacted(): RaftError {
  return new RaftError("Compacted", "requested index is unavailable due to compaction");
}

/** etcd's ErrUnavailable. */
export function unavailable(): RaftError {
  return new RaftError("Unavailable", "requested entry at index is unavailable");
}

/** Creates the error for a message that no correct peer would send. The whole message is rejected. */
export function invalidMessage(problem: string): RaftError {
  return new RaftError("InvalidMessage", `raft: invalid message: ${problem}`);
}
