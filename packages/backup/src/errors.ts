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
  /** A newer series of backup files has replaced the series that this process writes, for example after a restore. */
  | "Replaced"
  /** An encryption key (an age recipient or identity) is invalid, is missing, or does not match the backup. */
  | "BadKey"
  /** Another process writes to the folder, or has taken over the bucket. */
  | "Locked";

export class BackupError extends CodedError<{ readonly code: BackupErrorCode }> {
  override readonly name = "BackupError";

  constructor(code: BackupErrorCode, message: string, cause?: unknown) {
    super(message, { code }, cause);
  }
}
