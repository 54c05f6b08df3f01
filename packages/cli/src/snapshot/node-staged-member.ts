/**
 * Makes the data directory of a member that has not run here: under another name, which becomes `member` once all of it is on the disk. So what a
 * run that was cut short leaves is never taken for a member, and the next run begins again.
 */
import { existsSync, readdirSync, rmdirSync, rmSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { createNodeDisk, type DataDir, dataDir, LOCK_NAME, lockDataDir } from "@quorate/storage";

export type MemberPlace = {
  readonly root: string;
  /** Name, in the directory, of what is not whole yet. */
  readonly unfinished: string;
  /** Where the log goes, if that is not in the directory; it does not exist. */
  readonly walDir: string | undefined;
};

/** True where there is nothing: no directory, or one with a hold that nobody has, what a file system puts there, and what an earlier try left. */
export function isFreePlace(root: string, unfinished: string): boolean {
  if (!existsSync(root)) return true;
  const nothing = [LOCK_NAME, "lost+found", unfinished];
  return statSync(root).isDirectory() && readdirSync(root).every((name) => nothing.includes(name));
}

/** @param fill writes everything below `member`, durably. Where it throws, nothing is left behind. */
export async function makeMember<T>(
  { root, unfinished, walDir }: MemberPlace,
  fill: (dir: DataDir) => Promise<T>,
): Promise<T> {
  const undo = [root, ...(walDir === undefined ? [] : [walDir])].map(undoMaking);
  const lock = await lockDataDir(root);
  const staging = dataDir(`${root}/${unfinished}`);
  try {
    rmSync(staging.root, { recursive: true, force: true });
    const made = await fill(walDir === undefined ? staging : { ...staging, wal: walDir });
    const disk = createNodeDisk();
    disk.syncDir(`${staging.root}/member`);
    disk.rename(`${staging.root}/member`, `${root}/member`);
    disk.syncDir(root);
    rmdirSync(staging.root);
    await lock.release();
    return made;
  } catch (error) {
    rmSync(staging.root, { recursive: true, force: true });
    await lock.release();
    for (const remove of undo) remove();
    throw error;
  }
}

/** To be asked before a directory is made. What it returns removes the directory again, and those above it that were made for it. */
function undoMaking(path: string): () => void {
  const missing: string[] = [];
  for (let at = resolve(path); !existsSync(at); at = dirname(at)) missing.push(at);
  return () => {
    const [own, ...parents] = missing;
    if (own !== undefined) rmSync(own, { recursive: true, force: true });
    // Somebody else may have put something there meanwhile.
    for (const parent of parents) if (existsSync(parent) && readdirSync(parent).length === 0) rmdirSync(parent);
  };
}
