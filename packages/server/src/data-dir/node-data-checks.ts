/**
 * Checks a data directory before anything is written to it. The contents of the WAL and the backend are checked when
 * they are opened.
 */
import { readdirSync, statSync } from "node:fs";
import { platformOf, StartError } from "@quorate/base";
import { nearestExisting, pathExists } from "@quorate/files";
import { OWN_CERTIFICATES } from "@quorate/flags";
import { type DataDir, freeBytes, LOCK_NAME, SEGMENT_SIZE_BYTES } from "@quorate/storage";

/** A new member needs one WAL segment. */
const NEW_MEMBER_BYTES = SEGMENT_SIZE_BYTES;
/**
 * The free space that an existing member needs to start. The amount is small, so that an operator can start the member
 * on a nearly full disk and delete data. It cannot be zero: without space for LMDB's lock file, the process would die
 * of a bus error and print no message.
 */
const OLD_MEMBER_BYTES = 1024 * 1024;

/** Exists in a data directory while `quorate snapshot restore` builds its `member` directory. */
export const UNFINISHED_RESTORE = "restore.tmp";
/** This name exists in the target directory until `quorate export` has finished writing it. */
export const UNFINISHED_EXPORT = "export.tmp";

/** @throws StartError `DiskFull` */
export async function checkFreeSpace({ root, wal }: DataDir, hasLog: boolean): Promise<void> {
  const needed = hasLog ? OLD_MEMBER_BYTES : NEW_MEMBER_BYTES;
  for (const path of new Set([root, wal])) {
    const free = await freeBytes(nearestExisting(path));
    if (free >= needed) continue;
    const problem = `no space left for ${path}: ${free} bytes are free, a start needs ${needed}`;
    throw new StartError("DiskFull", `${problem}; free some space or enlarge the volume`);
  }
}

/** Lists the entries of the data directory that the member did not create, such as a volume's lost+found. */
export function foreignFilesIn({ root }: DataDir): string[] {
  return readdirSync(root).filter((name) => !["member", OWN_CERTIFICATES, LOCK_NAME].includes(name));
}

/**
 * Returns a warning if anybody but the owner can access the directory. That is common if the directory is the root of a
 * volume.
 */
export function permissionProblem({ root }: DataDir): string | undefined {
  const mode = statSync(root).mode & 0o777;
  if ((mode & 0o077) === 0 || !platformOf(process.platform).hasFileModes) return undefined;
  return `directory "${root}" exists with the permission ${mode.toString(8)}; 700 is recommended, so that nobody else can read the data`;
}

/** Returns true if the directory has raft snapshot files, in which case the WAL may not start at the first entry. */
export function hasSnapshots({ snap }: DataDir): boolean {
  return pathExists(snap) && readdirSync(snap).some((name) => name.endsWith(".snap"));
}
