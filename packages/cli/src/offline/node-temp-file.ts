/**
 * Creates temporary files and folders. In many containers the system's temporary directory is read-only, so other
 * directories serve as fallbacks.
 */
import { mkdtempSync, openSync, rmSync, unlinkSync } from "node:fs";
import { resolve } from "node:path";
import { withCleanUpOnExit } from "../launch/node-termination.ts";

/** The directories to try, in order. A container's working directory is usually its volume. */
export function tempDirs(): string[] {
  return [process.getBuiltinModule("node:os").tmpdir(), "."];
}

/**
 * Creates a folder in the first writable directory of `tempDirs` and `lastResort`, calls `use`, and removes the folder.
 * @throws the first directory's error, if no folder can be created.
 */
export async function inTempFolder<T>(lastResort: string, use: (folder: string) => Promise<T>): Promise<T> {
  let folder: string | undefined;
  const remove = (): void => void (folder && removeTree(folder));
  return withCleanUpOnExit(remove, () => {
    folder = inFirst([...tempDirs(), lastResort], (prefix) => mkdtempSync(prefix));
    return use(folder).finally(remove);
  });
}

/** Removes a folder recursively. It retries, because a worker thread may still be creating files there. */
export function removeTree(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 3 });
}

/**
 * Creates a temporary file, and returns its descriptor. The file is unlinked at once, so that even a crash leaves no
 * data behind. The file is not put in a temporary folder, because Windows could not remove that folder while the file
 * is open.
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
