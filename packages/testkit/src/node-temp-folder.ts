/** Temporary folders for tests. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

let root: string | undefined;

/** A new, empty folder. It is removed when the test file's process exits, so after the hooks that stop its users. */
export function tempFolder(): string {
  if (root === undefined) {
    const created = mkdtempSync(join(tmpdir(), "quorate-t-"));
    process.once("exit", () => rmSync(created, { recursive: true, force: true }));
    root = created;
  }
  return mkdtempSync(join(root, "d"));
}
