/** Reads the small files in which a member records its history, its repairs and a forced start. */
import { readFileSync } from "node:fs";
import { hasCode, messageOf } from "@quorate/base";
import { isDenied } from "@quorate/files";
import { StorageError } from "@quorate/storage";

export function readRecordFile(path: string): string | undefined {
  try {
    return readFileSync(path, "utf8");
  } catch (error) {
    return textAfterFailure(path, error);
  }
}

/**
 * Returns undefined if the file is missing, and "" if it is too damaged to be read.
 * @throws StorageError `BadDataDir` if access is denied. The record is then intact, and a start must not ignore it.
 */
export function textAfterFailure(path: string, error: unknown): "" | undefined {
  if (!isDenied(error)) return hasCode(error, "ENOENT") ? undefined : "";
  throw new StorageError("BadDataDir", `cannot read ${path}: ${messageOf(error)}`, { path }, error);
}
