/** Folders for data that need not stay: each goes when its owner says so, and with the process at the latest. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

export type PassingFolder = { readonly path: string; readonly remove: () => void };

const folders = new Set<string>();

export function passingFolder(): PassingFolder {
  const path = mkdtempSync(join(tmpdir(), "quorate-"));
  if (folders.size === 0) process.on("exit", removeAll);
  folders.add(path);
  return {
    path,
    remove: () => {
      removeFolder(path);
      folders.delete(path);
      if (folders.size === 0) process.off("exit", removeAll);
    },
  };
}

function removeAll(): void {
  for (const path of folders) removeFolder(path);
}

/** A process that ends must not be kept from it by a file that somebody still has open. */
function removeFolder(path: string): void {
  try {
    rmSync(path, { recursive: true, force: true, maxRetries: 3 });
  } catch {
    // It lies in the system's temporary folder, which the system empties.
  }
}
