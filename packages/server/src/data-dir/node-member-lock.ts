/**
 * Locks a member's data or WAL directory, for the member or for a command, and prepares the directory for the member's
 * next start, however this process ends. That start must find no files of root (node-owner.ts), and must not mistake a
 * requested stop for a crash.
 */
import { type DataDirLock, lockDataDir } from "@quorate/storage";
import { giveToOwner, otherOwnerOf } from "./node-owner.ts";

/** Several threads and LMDB create files, and SIGKILL comes without notice. So root looks for new files this often. */
const GIVE_EVERY_MS = 1_000;

type Held = { readonly markRequestedStop: () => void; readonly giveFiles: () => void };

/** The locks of the whole process, because a signal is for the whole process. */
const held = new Set<Held>();

/**
 * @param holder If a command dies with the lock, that is no unclean stop of the member.
 * @param walDir the member's WAL directory, which root may be about to create inside `dir`.
 * @throws StorageError like `lockDataDir`.
 */
export async function lockMemberDir(dir: string, holder: "member" | "command", walDir?: string): Promise<DataDirLock> {
  const { release, markRequestedStop } = await lockDataDir(dir);
  if (holder === "command") markRequestedStop();
  const owner = otherOwnerOf(dir);
  const giveFiles = (): void => owner && giveToOwner(dir, owner, walDir);
  const own = { markRequestedStop, giveFiles };
  const timer = owner && setInterval(giveFiles, GIVE_EVERY_MS).unref();
  if (owner !== undefined) process.on("exit", giveFiles);
  held.add(own);
  return {
    release: () => {
      clearInterval(timer);
      process.off("exit", giveFiles);
      if (held.delete(own)) giveFiles();
      return release();
    },
  };
}

/** Call it on each signal that asks the process to stop, because the process may end before it releases its locks. */
export function noteRequestedStop(): void {
  for (const { markRequestedStop } of held) markRequestedStop();
  giveFilesNow();
}

/** Gives root's new files to the owners of the locked directories, without waiting for the timer. */
export function giveFilesNow(): void {
  for (const { giveFiles } of held) giveFiles();
}
