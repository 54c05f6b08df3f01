/** The errors of backups. Messages name the file, revision or time. */
import { CodedError } from "@quorate/base";

export type BackupErrorCode =
  /** The folder is not a backup, or has a newer format. */
  | "NotABackup"
  | "Damaged"
  | "Missing"
  /** The revision cannot be rebuilt from the saved snapshots and changes. */
  | "NotRestorable"
  /** The backup cannot tell which revision was current at the requested time. */
  | "UnknownTime"
  /** The folder holds the changes of a different cluster. */
  | "OtherHistory"
  /** A later history has replaced the history that is being written. */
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
