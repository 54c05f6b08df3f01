/**
 * Creates a member's data directory under a temporary name, and renames it to `member` once everything is on disk. An
 * interrupted run is therefore never mistaken for a member, and the next run starts over.
 */
import { readdirSync, rmdirSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { pathExists } from "@quorate/files";
import { lockMemberDir } from "@quorate/server";
import { createNodeDisk, type DataDir, dataDir, LOCK_NAME } from "@quorate/storage";
import { withCleanUpOnExit } from "../launch/node-termination.ts";
import { removeTree } from "./node-temp-file.ts";

export type MemberDirs = {
  readonly root: string;
  /** The name of the staging directory inside `root`. */
  readonly unfinished: string;
  /** A separate WAL directory, which must not exist yet. */
  readonly walDir: string | undefined;
};

/** True if the directory is missing, or has only a lock file, lost+found or the remains of an earlier attempt. */
export function isUnusedDir(root: string, unfinished: string): boolean {
  if (!pathExists(root)) return true;
  const nothing = [LOCK_NAME, "lost+found", unfinished];
  return statSync(root).isDirectory() && readdirSync(root).every((name) => nothing.includes(name));
}

/**
 * Creates a member's data directory. `fill` must write and sync its files. If `fill` throws, or a signal stops the
 * process, the partial directory is removed.
 */
export async function createMemberDir<T>(
  { root, unfinished, walDir }: MemberDirs,
  fill: (dir: DataDir) => Promise<T>,
): Promise<T> {
  const removals = [root, ...(walDir === undefined ? [] : [walDir])].map(prepareUndo);
  const lock = await lockMemberDir(root, "command", walDir);
  const staging = dataDir(`${root}/${unfinished}`);
  const undo = (): void => {
    removeTree(staging.root);
    for (const remove of removals) remove();
  };
  try {
    removeTree(staging.root);
    const made = await withCleanUpOnExit(undo, () =>
      fill(walDir === undefined ? staging : { ...staging, wal: walDir }),
    );
    const disk = createNodeDisk();
    disk.syncDir(`${staging.root}/member`);
    disk.rename(`${staging.root}/member`, `${root}/member`);
    disk.syncDir(root);
    rmdirSync(staging.root);
    await lock.release();
    return made;
  } catch (error) {
    removeTree(staging.root);
    await lock.release();
    for (const remove of removals) remove();
    throw error;
  }
}

/** Call before creating a directory. Returns a function that removes it, and the parents created for it. */
function prepareUndo(path: string): () => void {
  const missing: string[] = [];
  for (let at = resolve(path); !pathExists(at) && at !== dirname(at); at = dirname(at)) missing.push(at);
  return () => {
    const [own, ...parents] = missing;
    if (own !== undefined) removeTree(own);
    // Remove a parent only if it is empty, because another process may have put files there meanwhile.
    for (const parent of parents) if (pathExists(parent) && readdirSync(parent).length === 0) rmdirSync(parent);
  };
}
