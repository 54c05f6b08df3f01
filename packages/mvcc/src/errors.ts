/** The errors of mvcc: one class with a closed set of codes, and etcd's messages. */
import { CodedError } from "@quorate/base";

export type MvccErrorCode =
  /** The revision is older than the last compaction. */
  | "Compacted"
  /** The revision has not happened yet. */
  | "FutureRev"
  /** A put has `ignore_value` or `ignore_lease` set, but its key does not exist. */
  | "KeyNotFound"
  /** The rows of the backend contradict each other: this member must be replaced. */
  | "Corrupt";

/** An expected failure. Use `code` to tell the failures apart. The operation that throws it has changed nothing. */
export class MvccError extends CodedError<{ readonly code: MvccErrorCode }> {
  override readonly name = "MvccError";

  constructor(code: MvccErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}

/** etcd's ErrCompacted. */
export function compacted(): MvccError {
  return new MvccError("Compacted", "mvcc: required revision has been compacted");
}

/** etcd's ErrFutureRev. */
export function futureRev(): MvccError {
  return new MvccError("FutureRev", "mvcc: required revision is a future revision");
}

/** etcd's ErrKeyNotFound. */
export function keyNotFound(): MvccError {
  return new MvccError("KeyNotFound", "etcdserver: key not found");
}
