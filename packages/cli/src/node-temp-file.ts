/** Temporary files and folders, also where the system's temporary directory is read-only, as in many containers. */
import { mkdtempSync, openSync, rmSync, unlinkSync } from "node:fs";
import { resolve } from "node:path";
import { withCleanUpOnExit } from "./node-termination.ts";

/** The directories to try, in order. A container's working directory is usually its volume. */
export function tempDirs(): string[] {
  return [process.getBuiltinModule("node:os").tmpdir(), "."];
}

/**
 * Gives `use` a folder in the first of `tempDirs` that allows it, or in `lastResort`, and removes it afterwards.
 * @throws the error of the first
 */
export async function inTempFolder<T>(lastResort: string, use: (folder: string) => Promise<T>): Promise<T> {
  let folder: string | undefined;
  const remove = (): void => void (folder && removeTree(folder));
  return withCleanUpOnExit(remove, () => {
    folder = inFirst([...tempDirs(), lastResort], (prefix) => mkdtempSync(prefix));
    return use(folder).finally(remove);
  });
}

/** A thread may still be creating files in it. */
export function removeTree(path: string): void {
  rmSync(path, { recursive: true, force: true, maxRetries: 3 });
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
