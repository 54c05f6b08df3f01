/**
 * Writes the files that are replaced whole and must last. A rename alone is not enough, because the new name can reach
 * the disk before the content does, and a power cut then leaves an empty file.
 */
import { mkdir, open, rm, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { nearestExisting, renameClosed, syncPath } from "./node-files.ts";

type Content = string | Uint8Array | AsyncIterable<Uint8Array>;

/**
 * Creates or replaces a file. After a crash it has the old or the new content, and the new one once this has resolved.
 * Missing directories are created for the owner alone. Calls for one path must not overlap, as they share `PATH.tmp`.
 * @param mode the permissions, less the umask, which the file has from its creation on.
 */
export async function replaceFile(path: string, content: Content, mode: number): Promise<void> {
  const dir = dirname(resolve(path));
  const temporary = temporaryOf(path);
  await makeDirectory(dir);
  // A file that a crash has left could have a wider mode, be open in another process, or be a link.
  await removeUnfinished(path);
  try {
    await createSynced(temporary, content, mode);
    await renameClosed(temporary, path);
  } catch (error) {
    await removeUnfinished(path).catch(() => {});
    throw error;
  }
  await syncPath(dir);
}

/** Removes what an interrupted `replaceFile` has left, as the next one for that path would. */
export function removeUnfinished(path: string): Promise<void> {
  return rm(temporaryOf(path), { force: true });
}

function temporaryOf(path: string): string {
  return `${path}.tmp`;
}

async function createSynced(path: string, content: Content, mode: number): Promise<void> {
  const file = await open(path, "wx", mode);
  try {
    await writeFile(file, content);
    await file.sync();
  } finally {
    await file.close();
  }
}

/** The name of a new directory is durable once its parent is synced. */
async function makeDirectory(dir: string): Promise<void> {
  const existing = nearestExisting(dir);
  if (existing === dir) return;
  await mkdir(dir, { recursive: true, mode: 0o700 });
  for (let made = dir; made !== existing; made = dirname(made)) await syncPath(dirname(made));
}
