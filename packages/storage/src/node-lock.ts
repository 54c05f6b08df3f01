/**
 * Locks a data directory exclusively, by locking a file in it. That works between containers and on every system.
 *
 * Programs that do not use this lock file are detected by their own locks: etcd and older Quorate releases lock the WAL
 * segments, and LMDB locks its own lock file. On Linux, older releases also bind an abstract socket that is named after
 * the directory's device and inode.
 */
import {
  accessSync,
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { createServer, type Server } from "node:net";
import { dirname, join, resolve } from "node:path";
import { hasCode, messageOf, platformOf } from "@quorate/base";
import { nearestExisting, pathExists, syncPathNow } from "@quorate/files";
import { LOCK_NAME } from "./data-dir.ts";
import { StorageError } from "./errors.ts";
import { type FileLock, lockByAddon, lockByCommand, shareByAddon } from "./node-file-lock.ts";

/** A lock that was acquired. */
export type DataDirLock = { readonly release: () => Promise<void> };

export type HeldLock = DataDirLock & {
  /** Tells `hasDiedWithLock` that it is no fault if this process ends without releasing the lock. It never throws. */
  readonly markRequestedStop: () => void;
};

/**
 * The limit of attempts to take the lock. The previous holder removes the lock file when it releases the lock. If this
 * process opened the file just before that, it locks a deleted file and must try again.
 */
const MAX_TRIES = 100;
const FILE_MODE = 0o600;
/** The lock file is empty, or has this size after a requested stop. A size can be set even on a full disk. */
const MARKED_BYTES = 1;

/**
 * Locks the directory, creating it if needed.
 * @param ways the methods of locking a file, which are tried in order.
 * @throws StorageError `Locked` if another process, or a Go etcd, uses it; `BadDataDir` if it is not writable.
 */
export async function lockDataDir(
  root: string,
  ways: readonly FileLock[] = [lockByAddon, lockByCommand],
  system: NodeJS.Platform = process.platform,
): Promise<HeldLock> {
  makeDurably(root);
  const name = platformOf(system).isLinux ? await bindLockSocket(root) : undefined;
  let fd: number | undefined;
  const release = async (): Promise<void> => {
    if (fd !== undefined) {
      // Remove the file before unlocking it. In the other order, this could remove a file that another process has just
      // locked.
      rmSync(join(root, LOCK_NAME), { force: true });
      closeSync(fd);
      fd = undefined;
    }
    if (name !== undefined) await new Promise<void>((done) => name.close(() => done()));
  };
  try {
    fd = holdFile(root, ways);
    // If files cannot be locked, the abstract socket is the only lock. Fail if there is neither.
    if (fd === undefined && name === undefined) throw unlockable(root);
    if (isUsedByOthers(root)) throw inUse(root);
  } catch (error) {
    await release();
    throw error;
  }
  resize(fd, 0);
  return { release, markRequestedStop: () => resize(fd, MARKED_BYTES) };
}

/** Whether the last holder of the lock was killed or has crashed. Call it before locking. It never throws. */
export function hasDiedWithLock(root: string): boolean {
  try {
    return statSync(join(root, LOCK_NAME)).size !== MARKED_BYTES;
  } catch {
    return false;
  }
}

function resize(fd: number | undefined, bytes: number): void {
  try {
    if (fd !== undefined) ftruncateSync(fd, bytes);
  } catch {
    // The size is only evidence for a report.
  }
}

/**
 * Locks an existing directory like `lockDataDir`. If no lock file can be written, as on a read-only mount, it only
 * checks that no member is using the directory, for example through another mount.
 */
export async function lockDataDirForReading(root: string): Promise<DataDirLock> {
  try {
    return await lockDataDir(root);
  } catch (error) {
    if (!hasCode(error, "BadDataDir")) throw error;
  }
  const path = join(root, LOCK_NAME);
  if (!pathExists(path)) return { release: async () => {} };
  const fd = openForLock(root, path, constants.O_RDONLY);
  if (shareByAddon(fd) ?? !isInProcLocks(fd)) return { release: async () => closeSync(fd) };
  closeSync(fd);
  throw inUse(root);
}

/** Opens and locks the lock file. Returns its descriptor, or undefined if no locking method is available. */
function holdFile(root: string, ways: readonly FileLock[]): number | undefined {
  const path = join(root, LOCK_NAME);
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    // Windows cannot lock a file that is open only for appending. Root must not resize a file behind a link.
    const fd = openForLock(root, path, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW);
    const isHeld = firstOf(ways, fd);
    if (isHeld === true && isSameFile(path, fd)) return fd;
    closeSync(fd);
    if (isHeld === undefined) {
      rmSync(path, { force: true });
      return undefined;
    }
    if (!isHeld) throw inUse(root);
  }
  throw inUse(root);
}

function openForLock(root: string, path: string, flags: number): number {
  try {
    return openSync(path, flags, FILE_MODE);
  } catch (error) {
    throw unusable(root, error);
  }
}

function firstOf(ways: readonly FileLock[], fd: number): boolean | undefined {
  for (const way of ways) {
    const isHeld = way(fd);
    if (isHeld !== undefined) return isHeld;
  }
  return undefined;
}

/** False if the previous holder has removed the file since it was opened. */
function isSameFile(path: string, fd: number): boolean {
  return pathExists(path) && statSync(path).ino === fstatSync(fd).ino;
}

/**
 * Binds the abstract socket that older releases use as their lock. It is Linux-only, and not shared between containers.
 */
async function bindLockSocket(root: string): Promise<Server> {
  const { dev, ino } = statSync(root);
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((done, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => reject(error.code === "EADDRINUSE" ? inUse(root) : error));
    server.listen({ path: `\0quorate-data-${dev}-${ino}`, exclusive: true }, done);
  });
  return server.unref();
}

/**
 * Returns true if another program, such as etcd, has locked a WAL segment or an LMDB lock file in the directory.
 *
 * The check opens, locks and closes each file. Closing a file also drops any other locks that this process has on that
 * file. That is harmless here, because this process has only just locked the directory and uses none of its files yet.
 */
function isUsedByOthers(root: string): boolean {
  const paths = [root, join(root, "member/wal"), ...backendsIn(root)].flatMap((dir) =>
    namesIn(dir)
      .filter((name) => name.endsWith(".wal") || name.endsWith(LMDB_LOCK))
      .map((name) => join(dir, name)),
  );
  return paths.some(isLocked);
}

const LMDB_LOCK = ".lmdb-lock";

function backendsIn(root: string): string[] {
  const folder = join(root, "member/backend");
  return namesIn(folder).map((name) => join(folder, name));
}

function namesIn(dir: string): string[] {
  try {
    return readdirSync(dir);
  } catch {
    // The path does not exist, or is not a directory.
    return [];
  }
}

function isLocked(path: string): boolean {
  let fd: number;
  try {
    fd = openSync(path, "r+");
  } catch {
    // The file is not writable. That error is reported later, when the file is opened for use.
    return false;
  }
  try {
    const isFree = lockByAddon(fd);
    return isFree === undefined ? isInProcLocks(fd) : !isFree;
  } finally {
    closeSync(fd);
  }
}

/** Whether /proc/locks lists a lock on this file. Returns false on a system without /proc/locks. */
function isInProcLocks(fd: number): boolean {
  const { dev, ino } = fstatSync(fd);
  const [major, minor] = [(dev >> 8) & 0xfff, (dev & 0xff) | ((dev >> 12) & 0xfff00)];
  const entry = [major, minor].map((part) => part.toString(16).padStart(2, "0")).join(":");
  try {
    return readFileSync("/proc/locks", "utf8").includes(` ${entry}:${ino} `);
  } catch {
    return false;
  }
}

/** Creates the directory if it is missing, and syncs its parents so that it survives a crash. */
function makeDurably(root: string): void {
  const first = make(root);
  if (first === undefined) return;
  const top = dirname(first);
  for (let at = dirname(resolve(root)); ; at = dirname(at)) {
    syncPathNow(at);
    if (at === top || at === dirname(at)) return;
  }
}

function make(root: string): string | undefined {
  try {
    return mkdirSync(root, { recursive: true, mode: 0o700 });
  } catch (error) {
    // On a read-only file system Node reports a missing directory, so check the parent to find the real cause.
    try {
      accessSync(nearestExisting(dirname(resolve(root))), constants.W_OK);
    } catch (cause) {
      throw unusable(root, cause);
    }
    throw unusable(root, error);
  }
}

function unusable(root: string, cause: unknown): StorageError {
  const message = `${root} cannot be used as a data directory: ${messageOf(cause)}`;
  return new StorageError("BadDataDir", message, { path: root }, cause);
}

function unlockable(root: string): StorageError {
  return new StorageError("BadDataDir", `${root} cannot be locked on this system`, { path: root });
}

function inUse(root: string): StorageError {
  return new StorageError("Locked", `${root} is in use by another process`, { path: root });
}
