/** The errors for a damaged backend. Each names the file and the remedy. */
import { type BucketName, hasCode, InvariantViolation, messageOf } from "@quorate/base";
import { ProtoError } from "@quorate/proto";
import { REMEDY, StorageError } from "../errors.ts";

export function damagedFile(file: string, problem: string, cause?: unknown): StorageError {
  return new StorageError("Corrupt", `${file} is damaged: ${problem}; ${REMEDY}`, { path: file }, cause);
}

export function damagedRow(file: string, bucket: BucketName, key: Uint8Array): StorageError {
  const name = Array.from(key, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return damagedFile(file, `the row ${name} of bucket "${bucket}" does not match its checksum`);
}

/** Adds the file name and the remedy to a `Corrupt` error from a higher layer. Returns other errors unchanged. */
export function locateDamage(file: string, error: unknown): unknown {
  const causes = causesOf(error);
  const lacksFile =
    causes.some((cause) => hasCode(cause, "Corrupt")) && !causes.some((cause) => cause instanceof StorageError);
  return lacksFile ? damagedFile(file, messageOf(error), error) : error;
}

/**
 * Like `locateDamage`, for an error while the state is being loaded. The rows are then the only input, so a decoding
 * error or a failed assertion also means damage.
 */
export function locateLoadFailure(file: string, error: unknown): unknown {
  const isBadRow = error instanceof ProtoError || error instanceof InvariantViolation;
  return isBadRow ? damagedFile(file, `a row cannot be loaded: ${error.message}`, error) : locateDamage(file, error);
}

function causesOf(error: unknown): unknown[] {
  return error instanceof Error ? [error, ...causesOf(error.cause)] : [];
}
