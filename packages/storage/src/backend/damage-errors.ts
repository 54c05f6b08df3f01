/** The errors for a damaged backend. Each names the file and the remedy. */
import type { BucketName } from "@quorate/base";
import { StorageError } from "../errors.ts";

const REMEDY =
  "replace this member from a healthy one (remove it, delete its data directory, and add it again), or restore a snapshot if there is none";

export function damagedFile(file: string, problem: string, cause?: unknown): StorageError {
  return new StorageError("Corrupt", `${file} is damaged: ${problem}; ${REMEDY}`, { path: file }, cause);
}

export function damagedRow(file: string, bucket: BucketName, key: Uint8Array): StorageError {
  const name = Array.from(key, (byte) => byte.toString(16).padStart(2, "0")).join("");
  return damagedFile(file, `the row ${name} of bucket "${bucket}" does not match its checksum`);
}
