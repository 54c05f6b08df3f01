/** Temporary files and folders, also where the system's temporary directory is read-only, as in many containers. */
import { mkdtempSync, openSync, unlinkSync } from "node:fs";
import { resolve } from "node:path";

/** The directories to try, in order. A container's working directory is usually its volume. */
export function tempDirs(): string[] {
  return [process.getBuiltinModule("node:os").tmpdir(), "."];
}

/** Creates a folder in the first of `tempDirs` that allows it, or in `lastResort`. @throws the error of the first */
export function makeTempFolder(lastResort: string): string {
  return inFirst([...tempDirs(), lastResort], (prefix) => mkdtempSync(prefix));
}

/**
 * The file is deleted while it is open, so that not even a crash leaves its values behind. Returns its descriptor. It
 * has no folder of its own, which Windows could not remove before the file is closed.
 */
export function openTempFile(dirs: readonly string[] = tempDirs()): number {
  return inFirst(dirs, (prefix) => {
    const path = prefix + crypto.randomUUID();
    const fd = openSync(path, "wx+", 0o600);
    unlinkSync(path);
    return fd;
  });
}

function inFirst<T>(dirs: readonly string[], create: (prefix: string) => T): T {
  const errors: unknown[] = [];
  for (const dir of dirs) {
    try {
      return create(resolve(dir, "quorate-"));
    } catch (error) {
      errors.push(error);
    }
  }
  throw errors[0];
}
