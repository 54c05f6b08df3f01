/** Temporary folders for tests. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** This process's folder in each parent. */
const roots = new Map<string, string>();

/** A new, empty folder. It is removed when the test file's process exits, so after the hooks that stop its users. */
export function tempFolder(parent: string = tmpdir()): string {
  const root = roots.get(parent) ?? mkdtempSync(join(parent, "quorate-t-"));
  if (!roots.has(parent)) process.once("exit", () => removeFolder(root));
  roots.set(parent, root);
  return mkdtempSync(join(root, "d"));
}

/** Retries, because a process that was killed a moment ago may still be writing. */
export function removeFolder(folder: string): void {
  rmSync(folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 50 });
}
