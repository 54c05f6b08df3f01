/** The errors of a data directory or a disk: one class with a closed set of codes. */
import { CodedError } from "@quorate/base";

export type StorageErrorCode =
  /** Bytes on disk are not what was written: this member must be replaced. */
  | "Corrupt"
  /** The log does not hold the snapshot it was to be opened at. */
  | "SnapshotNotFound"
  /** No snapshot file is usable. */
  | "NoSnapshot"
  /** A write or sync failed earlier: nothing that follows can be trusted. The process must exit. */
  | "Poisoned"
  | "NotFound"
  | "Exists"
  | "Locked"
  | "IoFailed"
  /** The backend holds as much as it may. */
  | "NoSpace"
  /** A snapshot expired, because it retained too much of the file, or there are too many. */
  | "SnapshotExpired"
  /** The same work is already in progress. */
  | "Busy"
  /** The work was aborted: it was closed, or could not keep up. Nothing has changed. */
  | "Aborted"
  /** The directory holds something else, or cannot be used. */
  | "BadDataDir";

/** A failure of storage. Its message is a sentence for an operator. */
export class StorageError extends CodedError<{
  readonly code: StorageErrorCode;
  readonly path: string;
  readonly offset?: number;
}> {
  override readonly name = "StorageError";

  constructor(
    code: StorageErrorCode,
    message: string,
    where: { readonly path: string; readonly offset?: number },
    cause?: unknown,
  ) {
    super(message, { code, ...where }, cause);
  }
}

/** What to do about a log that cannot be trusted, in one clause. */
const REPLACE_MEMBER =
  "restore this member from a healthy cluster: remove it, move its data directory aside, and add it again under a new id; " +
  "without one, restore a snapshot; keep the old directory until the member is healthy";

/** A log whose beginning was released, without the snapshot that replaces it. */
export function noSnapshot({ wal, snap }: { readonly wal: string; readonly snap: string }): StorageError {
  return new StorageError(
    "SnapshotNotFound",
    `the log in ${wal} begins after a snapshot, and ${snap} has no good file of one; put it back from a copy of the directory, or ${REPLACE_MEMBER}`,
    { path: snap },
  );
}

/** Damage that must not be repaired by guessing. */
export function corrupt(path: string, offset: number, problem: string): StorageError {
  return new StorageError("Corrupt", `${path} is damaged at offset ${offset}: ${problem}; ${REPLACE_MEMBER}`, {
    path,
    offset,
  });
}
