/** Tells a missing file from one that cannot be read. Mistaking the two can make a program discard good data. */
import { statSync } from "node:fs";
import { hasCode } from "@quorate/base";

/** @throws if the answer is unknown, for example because a folder on the path belongs to another user. */
export function pathExists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    if (hasCode(error, "ENOTDIR")) return false;
    throw error;
  }
}

/** Whether a file operation failed for lack of permission, which says nothing about the file's content. */
export function isDenied(error: unknown): boolean {
  return hasCode(error, "EACCES") || hasCode(error, "EPERM") || (error instanceof Error && isDenied(error.cause));
}
