/** Makes files and their names durable, on every platform. */
import { closeSync, existsSync, fsyncSync, openSync, statSync } from "node:fs";
import { open, rename, stat } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode, platformOf } from "@quorate/base";

/** The pauses between attempts to rename a file that is in use: 2.5 s in all. */
const RENAME_PAUSES_MS = [10, 30, 100, 360, 1_000, 1_000];
const IN_USE = ["EPERM", "EACCES", "EBUSY"];

/** Durably renames a complete, closed file. After a crash, `to` has either its old or its new content. */
export async function renameDurably(from: string, to: string, dir: string): Promise<void> {
  await syncPath(from);
  await renameClosed(from, to);
  await syncPath(dir);
}

/**
 * Renames a file that this process has closed. On Windows the rename fails while another program, such as a virus
 * scanner, has the file open. So on Windows this function retries for a while.
 */
export async function renameClosed(from: string, to: string): Promise<void> {
  for (const pauseMs of platformOf(process.platform).renamesOpenFiles ? [] : RENAME_PAUSES_MS) {
    try {
      return await rename(from, to);
    } catch (error) {
      if (!IN_USE.some((code) => hasCode(error, code))) throw error;
    }
    await sleep(pauseMs);
  }
  await rename(from, to);
}

/** Makes a file, or the names in a directory, durable. Runs in the thread pool, because it is slow. */
export async function syncPath(path: string, system: NodeJS.Platform = process.platform): Promise<void> {
  const { syncsReadHandles } = platformOf(system);
  if (!syncsReadHandles && (await stat(path)).isDirectory()) return;
  const handle = await open(path, syncsReadHandles ? "r" : "r+");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Syncs a file or directory synchronously, so only a thread that may block should call it. */
export function syncPathNow(path: string, system: NodeJS.Platform = process.platform): void {
  const { syncsReadHandles } = platformOf(system);
  if (!syncsReadHandles && statSync(path).isDirectory()) return;
  const fd = openSync(path, syncsReadHandles ? "r" : "r+");
  try {
    fsyncSync(fd);
  } finally {
    closeSync(fd);
  }
}

/** Returns `path` if it exists, or else its nearest existing ancestor. On a missing drive it returns the root. */
export function nearestExisting(path: string): string {
  let at = resolve(path);
  while (!existsSync(at) && at !== dirname(at)) at = dirname(at);
  return at;
}
