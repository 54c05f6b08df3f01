/** Finds the rotated files of audit logs, under the names that a member or logrotate gives them. */
import { readdirSync } from "node:fs";
import { basename, dirname, extname, join, resolve } from "node:path";

const COMPRESSED = /\.(gz|zst|xz|bz2)$/;
/** logrotate appends a number or a date to the name. */
const SUFFIX = /^([.-]\d[\d_.T-]*)?$/;
/**
 * When a member rotates its log, it inserts a timestamp before the file extension. This pattern rejects a plain number,
 * because a file such as audit-2.log may belong to another member.
 */
const STAMP = /^-\d{4}-?\d\d-?\d\d[\d_.T-]*$/;

/** Returns the given paths and their rotated files, each once. */
export function withRotated(paths: readonly string[]): string[] {
  const all = paths.flatMap((path) => (path === "-" ? [path] : [path, ...rotatedOf(path)]));
  return [...new Map(all.map((path) => [resolve(path), path])).values()];
}

/** Returns true if `path` is compressed and its original still exists. The compression may not have finished yet. */
export function mayBeIncomplete(path: string, paths: readonly string[]): boolean {
  return COMPRESSED.test(path) && paths.includes(path.replace(COMPRESSED, ""));
}

function rotatedOf(path: string): string[] {
  const [folder, log] = [dirname(path), basename(path)];
  try {
    return readdirSync(folder).flatMap((name) => (name !== log && isRotated(name, log) ? [join(folder, name)] : []));
  } catch {
    // If the folder cannot be listed, the records of its other files are reported as gaps.
    return [];
  }
}

function isRotated(name: string, log: string): boolean {
  const plain = name.replace(COMPRESSED, "");
  if (plain.startsWith(log) && SUFFIX.test(plain.slice(log.length))) return true;
  const extension = extname(log);
  const stem = basename(log, extension);
  const middle = plain.slice(stem.length, plain.length - extension.length);
  return plain === stem + middle + extension && STAMP.test(middle);
}
