/** Temporary data directories. Each is removed by its owner, or at the latest when the process exits. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export type TempDir = { readonly path: string; readonly remove: () => void };

const paths = new Set<string>();

export function tempDir(): TempDir {
  const path = mkdtempSync(join(tmpdir(), "quorate-"));
  if (paths.size === 0) process.on("exit", removeAll);
  paths.add(path);
  return {
    path,
    remove: () => {
      removeQuietly(path);
      paths.delete(path);
      if (paths.size === 0) process.off("exit", removeAll);
    },
  };
}

function removeAll(): void {
  for (const path of paths) removeQuietly(path);
}

/** Removes a directory and ignores errors, so that a file that is still open cannot make the exit fail. */
function removeQuietly(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  } catch {
    // The system cleans its temporary directory eventually.
  }
}
