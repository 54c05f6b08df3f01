/**
 * The exclusive lock on a data directory: a lock on a file in it, which works between containers and on every system.
 * Programs without that file are detected by what they do lock: Go's etcd and older releases the log's segments, LMDB
 * its own file. On Linux older releases also hold a socket name that is derived from the directory's identity.
 */
import {
  accessSync,
  closeSync,
  constants,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from "node:fs";
import { createServer, type Server } from "node:net";
import { dirname, join, resolve } from "node:path";
import { messageOf, platformOf } from "@quorate/base";
import { nearestExisting, syncPathNow } from "@quorate/files";
import { LOCK_NAME } from "./data-dir.ts";
import { StorageError } from "./errors.ts";
import { type FileLock, lockByAddon, lockByCommand } from "./node-file-lock.ts";

/** A lock that was acquired. */
export type DataDirLock = { readonly release: () => Promise<void> };

/** The file is created each time; a process that opened it just before its holder removed it retries. */
const MAX_TRIES = 100;
const FILE_MODE = 0o600;

/**
 * Locks the directory, creating it if needed. @param ways to lock a file, tried in turn. @param system the platform.
 * @throws StorageError `Locked` if another process, or a Go etcd, uses it; `BadDataDir` if it is not writable.
 */
export async function lockDataDir(
  root: string,
  ways: readonly FileLock[] = [lockByAddon, lockByCommand],
  system: NodeJS.Platform = process.platform,
): Promise<DataDirLock> {
  makeDurably(root);
  const name = platformOf(system).isLinux ? await holdName(root) : undefined;
  let fd: number | undefined;
  const release = async (): Promise<void> => {
    if (fd !== undefined) {
      // Removed while it is still locked, so that no other process can have created a new one.
      rmSync(join(root, LOCK_NAME), { force: true });
      closeSync(fd);
      fd = undefined;
    }
    if (name !== undefined) await new Promise<void>((done) => name.close(() => done()));
  };
  try {
    fd = holdFile(root, ways);
    // If files cannot be locked, the socket name must suffice, where there is one.
    if (fd === undefined && name === undefined) throw unlockable(root);
    if (isUsedByOthers(root)) throw inUse(root);
  } catch (error) {
    await release();
    throw error;
  }
  return { release };
}

/** The locked file, open; undefined where there is no way to lock one. */
function holdFile(root: string, ways: readonly FileLock[]): number | undefined {
  const path = join(root, LOCK_NAME);
  for (let tries = 0; tries < MAX_TRIES; tries++) {
    const fd = openForLock(root, path);
    const isHeld = firstOf(ways, fd);
    if (isHeld === true && isStill(path, fd)) return fd;
    closeSync(fd);
    if (isHeld === undefined) {
      rmSync(path, { force: true });
      return undefined;
    }
    if (!isHeld) throw inUse(root);
  }
  throw inUse(root);
}

function openForLock(root: string, path: string): number {
  try {
    // Windows cannot lock a file that is open only for appending.
    return openSync(path, constants.O_RDWR | constants.O_CREAT, FILE_MODE);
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
function isStill(path: string, fd: number): boolean {
  return existsSync(path) && statSync(path).ino === fstatSync(fd).ino;
}

/** What older releases hold and check. Such names exist only on Linux, and are not shared between containers. */
async function holdName(root: string): Promise<Server> {
  const { dev, ino } = statSync(root);
  const server = createServer((socket) => socket.destroy());
  await new Promise<void>((done, reject) => {
    server.once("error", (error: NodeJS.ErrnoException) => reject(error.code === "EADDRINUSE" ? inUse(root) : error));
    server.listen({ path: `\0quorate-data-${dev}-${ino}`, exclusive: true }, done);
  });
  return server.unref();
}

/**
 * True if a program that does not use our lock has locked a file in the directory. Each file is locked and released at
 * once. That drops this process's other locks on the file, but it has none in a directory that it has just locked.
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
    // Not there, or no directory.
    return [];
  }
}

function isLocked(path: string): boolean {
  let fd: number;
  try {
    fd = openSync(path, "r+");
  } catch {
    // It cannot be written: opening the log says so, and why.
    return false;
  }
  try {
    const isFree = lockByAddon(fd);
    return isFree === undefined ? isInTable(fd) : !isFree;
  } finally {
    closeSync(fd);
  }
}

/** What the kernel's table of locks says; nothing where there is none. */
function isInTable(fd: number): boolean {
  const { dev, ino } = fstatSync(fd);
  const [major, minor] = [(dev >> 8) & 0xfff, (dev & 0xff) | ((dev >> 12) & 0xfff00)];
  const entry = [major, minor].map((part) => part.toString(16).padStart(2, "0")).join(":");
  try {
    return readFileSync("/proc/locks", "utf8").includes(` ${entry}:${ino} `);
  } catch {
    return false;
  }
}

/** Makes the directory where it is missing, and its name durable. */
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
    // On a file system that is read-only Node says that there is no such directory.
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
