/** The errors of a data directory or a disk: one class with a closed set of codes. */
import { CodedError, REPLACE_MEMBER } from "@quorate/base";

export type StorageErrorCode =
  /** Bytes on disk are not what was written: this member must be replaced. */
  | "Corrupt"
  /** The WAL has no record of the snapshot at which it should be opened. */
  | "SnapshotNotFound"
  /** No snapshot file is usable. */
  | "NoSnapshot"
  /** A write or sync failed earlier: nothing that follows can be trusted. The process must exit. */
  | "Poisoned"
  | "NotFound"
  | "Exists"
  | "Locked"
  | "IoFailed"
  /** There is not enough space for the data. */
  | "NoSpace"
  /** A snapshot expired because it kept too many pages from being reused, or too many snapshots are open. */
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

/** What to do about a log or a backend that cannot be trusted. */
export const REMEDY: string = `${REPLACE_MEMBER}; without a healthy member, restore a snapshot`;

/**
 * Replaces the standard advice (`REMEDY`) in an error's message. That advice names the server's flags, which other
 * programs do not have. An error without that advice is returned unchanged.
 */
export function withRemedy(error: unknown, remedy: string): unknown {
  if (!(error instanceof StorageError) || !error.message.includes(REMEDY)) return error;
  return new StorageError(error.detail.code, error.message.replace(REMEDY, remedy), error.detail, error.cause);
}

/** Returns the error for a missing snapshot file, which is needed because the WAL's older segments are gone. */
export function noSnapshot({ wal, snap }: { readonly wal: string; readonly snap: string }): StorageError {
  return new StorageError(
    "SnapshotNotFound",
    `the log in ${wal} begins after a snapshot, and ${snap} has no good file of one; put it back from a copy of the directory, or ${REMEDY}`,
    { path: snap },
  );
}

/** Returns the error for a damaged file that cannot be repaired safely. */
export function corrupt(path: string, offset: number, problem: string): StorageError {
  return new StorageError("Corrupt", `${path} is damaged at offset ${offset}: ${problem}; ${REMEDY}`, {
    path,
    offset,
  });
}
