/** Opens a file that `snapshot save` wrote, or a backend that was copied out of a data directory, and checks what can be checked before it is read. */
import { statSync } from "node:fs";
import { messageOf } from "@quorate/base";
import { checkStamp, STAMP_BYTES } from "@quorate/server";
import { BboltImage, type FileSource, hasDigest, newSha256, openFileSource, openSnapshot } from "@quorate/storage";
import type { Progress } from "@quorate/telemetry";
import { describeCopyAge } from "./copy-age.ts";

/** Why a file cannot be used, as a sentence that names it. */
export class BadFileError extends Error {
  override readonly name = "BadFileError";
}

/** Reads an image in a file. What `read` throws about the image becomes a BadFileError. */
export function withFile<T>(path: string, read: (source: FileSource) => T): T {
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

/** Checks the SHA-256 at the end, or that none is wanted, and that it is an image. @throws BadFileError */
export function checkSavedFile(path: string, skipHashCheck: boolean, progress: Progress): void {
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
    `snapshot missing hash but --skip-hash-check=false: ${path} was cut short, or was copied from a data directory`,
  );
}

/** Checks that it is an image. Of a file from a data directory it verifies our checksum, if there is one, and reports the age. */
export function checkCopy(path: string, source: FileSource, progress: Progress): void {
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
