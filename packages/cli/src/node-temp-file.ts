/** Temporary files and folders, also where the system's temporary directory is read-only, as in many containers. */
import { mkdtempSync, openSync, rmSync } from "node:fs";
import { resolve } from "node:path";

/** The directories to try, in order. A container's working directory is usually its volume. */
export function tempDirs(): string[] {
  return [process.getBuiltinModule("node:os").tmpdir(), "."];
}

/** Creates a folder in the first of `dirs` that allows it. @throws the error of the first, if none does */
export function makeTempFolder(dirs: readonly string[] = tempDirs()): string {
  const errors: unknown[] = [];
  for (const dir of dirs) {
    try {
      return mkdtempSync(resolve(dir, "quorate-"));
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}

/** The file is deleted while it is open, so that not even a crash leaves its values behind. Returns its descriptor. */
export function openTempFile(dirs?: readonly string[]): number {
  const folder = makeTempFolder(dirs);
  const fd = openSync(`${folder}/data`, "wx+", 0o600);
  rmSync(folder, { recursive: true });
  return fd;
}
