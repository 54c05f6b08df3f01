/** The errors of backups. Messages name the file, revision or time. */
import { CodedError } from "@quorate/base";

export type BackupErrorCode =
  /** The folder is no backup, or has a newer format. */
  | "NotABackup"
  | "Damaged"
  | "Missing"
  /** No snapshot and log lead to the revision. */
  | "NotRestorable"
  /** The backup does not know the revision of that time. */
  | "UnknownTime"
  /** The cluster is not the one whose changes the folder holds. */
  | "OtherHistory"
  /** A later history has ended the one that is being written. */
  | "Replaced"
  /** A recipient or identity is invalid, missing, or not that of the backup. */
  | "BadKey"
  /** Another process writes to the folder, or has taken over the bucket. */
  | "Locked";

export class BackupError extends CodedError<{ readonly code: BackupErrorCode }> {
  override readonly name = "BackupError";

  constructor(code: BackupErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
