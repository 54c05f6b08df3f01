/**
 * Makes files and their names durable. Windows syncs only files that are open for writing, and no directories: its file
 * systems journal names themselves.
 */
import { closeSync, fsyncSync, openSync, statSync } from "node:fs";
import { open, rename, stat } from "node:fs/promises";

/** Renames a complete, closed file over another. After a crash it is the old or the new one. */
export async function renameDurably(from: string, to: string, dir: string): Promise<void> {
  await syncPath(from);
  await rename(from, to);
  await syncPath(dir);
}

/** Makes a file, or the names in a directory, durable. Runs in the thread pool, because it is slow. */
export async function syncPath(path: string, system: NodeJS.Platform = process.platform): Promise<void> {
  if (system === "win32" && (await stat(path)).isDirectory()) return;
  const handle = await open(path, modeFor(system));
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** The same for a thread that may block. */
export function syncPathNow(path: string, system: NodeJS.Platform = process.platform): void {
  if (system === "win32" && statSync(path).isDirectory()) return;
  const fd = openSync(path, modeFor(system));
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

function modeFor(system: NodeJS.Platform): string {
  return system === "win32" ? "r+" : "r";
}
