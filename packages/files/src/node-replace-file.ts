/**
 * Replaces a whole file atomically and durably. A rename alone is not enough, because the new name can reach the disk
 * before the content does, and a power cut then leaves an empty file.
 */
import { mkdir, open, rm, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { nearestExisting, renameClosed, syncPath } from "./node-files.ts";

type Content = string | Uint8Array | AsyncIterable<Uint8Array>;

/**
 * Creates or replaces a file. After a crash the file has either the old or the new content. Once the promise resolves,
 * the new content is durable. Missing directories are created with mode 0700. Calls for the same path must not overlap,
 * because they share `PATH.tmp`.
 * @param mode the permissions with which the file is created, subject to the umask.
 */
export async function replaceFile(path: string, content: Content, mode: number): Promise<void> {
  const dir = dirname(resolve(path));
  const temporary = temporaryOf(path);
  await makeDirectory(dir);
  // Never reuse a leftover temporary file. It could have wider permissions, be open elsewhere, or be a link.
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

/** Removes the temporary file that an interrupted `replaceFile` has left for `path`. */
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

/** Creates `dir` and its missing parents. Syncs the parent of each new directory, to make its name durable. */
async function makeDirectory(dir: string): Promise<void> {
  const existing = nearestExisting(dir);
  if (existing === dir) return;
  await mkdir(dir, { recursive: true, mode: 0o700 });
  for (let made = dir; made !== existing; made = dirname(made)) await syncPath(dirname(made));
}
