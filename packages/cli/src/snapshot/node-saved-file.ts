/** Opens and verifies a file written by `snapshot save`, or a backend copied from a data directory. */
import { statSync } from "node:fs";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { pathExists } from "@quorate/files";
import { checkStamp, STAMP_BYTES } from "@quorate/server";
import { BboltImage, type FileSource, hasDigest, newSha256, openFileSource, openSnapshot } from "@quorate/storage";
import type { Progress } from "@quorate/telemetry";

export type Reporter = Pick<Progress, "report" | "say">;

/** A file cannot be used. The message names the file. */
export class BadFileError extends Error {
  override readonly name = "BadFileError";
}

/** Opens a file for `read`, and converts the errors of `read` to BadFileError. */
export function withFile<T>(path: string, read: (source: FileSource) => T): T {
  if (statSync(path).isDirectory()) throw folderError(path);
  const source = openFileSource(path);
  try {
    return read(source);
  } catch (error) {
    throw error instanceof BadFileError
      ? error
      : new BadFileError(`${path} is damaged: ${messageOf(error)}`, { cause: error });
  } finally {
    source.close();
  }
}

function folderError(path: string): BadFileError {
  const member = join(path, "member");
  const advice = pathExists(member)
    ? `For a data directory, give ${join(member, "snap", "db")}`
    : `If it holds a backup, use \`quorate backup restore\` or \`quorate backup list\``;
  return new BadFileError(`${path} is a folder, not a snapshot file. ${advice}`);
}

/**
 * Verifies the image and, unless skipped, its trailing SHA-256.
 * @throws BadFileError
 */
export function checkSavedFile(path: string, skipHashCheck: boolean, progress: Reporter): void {
  withFile(path, (source) => {
    if (skipHashCheck) return checkCopy(path, source, progress);
    if (!hasDigest(source.size)) throw missingHash(path);
    const hash = newSha256();
    let done = 0;
    const update = (bytes: Uint8Array): void => {
      hash.update(bytes);
      done += bytes.length;
      if (done < source.size) progress.report("checking the SHA-256", done, source.size);
    };
    openSnapshot(source, { update, digest: () => hash.digest() });
  });
}

export function missingHash(path: string): BadFileError {
  return new BadFileError(
    `snapshot missing hash but --skip-hash-check=false: ${path} is truncated, or was copied from a data directory`,
  );
}

/**
 * Verifies a bbolt file. If the file was copied from a data directory, this also prints its age, and verifies the
 * checksum that Quorate appends to its own copies.
 */
export function checkCopy(path: string, source: FileSource, progress: Reporter): void {
  const image = new BboltImage(source);
  if (hasDigest(source.size)) return;
  const stamp = checkStamp(source, image);
  if (stamp?.isIntact === false) {
    throw new BadFileError(
      `${path} is damaged: its checksum does not match; to use it regardless, cut off its last ${STAMP_BYTES} bytes`,
    );
  }
  progress.say(describeCopyAge(path, stamp?.writtenMs ?? statSync(path).mtimeMs, Date.now()));
}

const UNITS = [
  ["days", 86_400],
  ["hours", 3_600],
  ["minutes", 60],
] as const;

function describeCopyAge(path: string, writtenMs: number, nowMs: number): string {
  const seconds = Math.max(0, Math.floor((nowMs - writtenMs) / 1000));
  const [unit, size] = UNITS.find(([, each]) => seconds >= 2 * each) ?? ["seconds", 1];
  const when = `${new Date(writtenMs).toISOString()} (${Math.floor(seconds / size)} ${unit} ago)`;
  return `Warning: ${path} is a copy from a data directory, written at ${when}; later writes are not in that file itself`;
}
