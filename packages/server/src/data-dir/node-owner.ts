/**
 * Gives what root has written into a member's directory to that directory's owner, who could otherwise not start the
 * member again. Only the member's own files change their owner, and nothing that is behind a link.
 *
 * The owner can replace a folder with a link during the walk. So on Linux each folder is opened first, and its entries
 * are reached through its descriptor. Files are never opened, because closing one would drop our locks on it.
 */
import { accessSync, closeSync, constants, lchownSync, lstatSync, openSync, readdirSync, statSync } from "node:fs";
import { join, relative, sep } from "node:path";
import { platformOf } from "@quorate/base";
import { OWN_CERTIFICATES } from "@quorate/flags";
import { LOCK_NAME } from "@quorate/storage";

export type Owner = { readonly uid: number; readonly gid: number };

/** Says whether an entry of a folder is given, by returning the selection for what is inside that entry. */
type Selection = (name: string) => Selection | undefined;

const ALL: Selection = () => ALL;
const ROOT = 0;
const FOLDER = constants.O_RDONLY | constants.O_DIRECTORY;
/** What we write into a data directory or a separate WAL directory, which may also hold files of other programs. */
const OWN_NAMES = ["member", OWN_CERTIFICATES, LOCK_NAME, "history.json", "history.json.tmp"];
const OWN_PATTERN = /^(?:0|export|restore|restore-from)\.tmp$|^[\da-f]{16}-[\da-f]{16}\.wal/;

/**
 * Returns the owner of a directory that this process has locked, if the process runs as root and the owner is another
 * user. The top of a volume often belongs to root, so the owner of its folder `member` counts too.
 */
export function otherOwnerOf(dir: string): Owner | undefined {
  if (process.geteuid?.() !== ROOT) return undefined;
  const owner = [attempt(() => statSync(dir)), attempt(() => lstatSync(join(dir, "member")))].find(
    (stats) => stats !== undefined && stats.uid !== ROOT,
  );
  return owner !== undefined && canGiveAway(join(dir, LOCK_NAME), owner) ? owner : undefined;
}

/**
 * Never throws. A file that stays root's is reported by the start that cannot open it.
 * @param walDir a separate WAL directory. If it is inside `dir`, it is given too, with the folders that lead to it.
 */
export function giveToOwner(dir: string, owner: Owner, walDir: string = dir): void {
  // A path that leads outside begins with "..", which is the name of no entry.
  attempt(() => giveEntries(dir, FOLDER, owner, ownEntries(relative(dir, walDir).split(sep))));
}

function ownEntries([next, ...rest]: readonly string[]): Selection {
  return (name) => {
    if (OWN_NAMES.includes(name) || OWN_PATTERN.test(name)) return ALL;
    return name === next ? ownEntries(rest) : undefined;
  };
}

/**
 * Tries it with the lock file. In a container or on NFS, root may lack the right to give a file away, or to use
 * the file afterwards.
 */
function canGiveAway(lockFile: string, { uid, gid }: Owner): boolean {
  try {
    lchownSync(lockFile, uid, gid);
    accessSync(lockFile, constants.R_OK | constants.W_OK);
    return true;
  } catch {
    attempt(() => lchownSync(lockFile, ROOT, -1));
    return false;
  }
}

function giveEntries(folder: string, flags: number, owner: Owner, select: Selection): void {
  const fd = openSync(folder, flags);
  try {
    const opened = platformOf(process.platform).isLinux ? `/proc/self/fd/${fd}` : folder;
    for (const name of readdirSync(opened)) {
      const inside = select(name);
      if (inside !== undefined) attempt(() => give(join(opened, name), owner, inside));
    }
  } finally {
    closeSync(fd);
  }
}

function give(path: string, owner: Owner, inside: Selection): void {
  const stats = lstatSync(path);
  const isFolder = stats.isDirectory();
  // A file with a second name may be a hard link to any file of root.
  if (stats.uid === ROOT && (isFolder || stats.nlink === 1)) lchownSync(path, owner.uid, owner.gid);
  if (isFolder) giveEntries(path, FOLDER | constants.O_NOFOLLOW, owner, inside);
}

/** Returns undefined if the operation fails, as it does when the running member has just removed the file. */
function attempt<T>(operation: () => T): T | undefined {
  try {
    return operation();
  } catch {
    return undefined;
  }
}
