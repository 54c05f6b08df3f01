/**
 * Takes locks on open files. etcd uses the same kind of lock, so Quorate and etcd exclude each other. A lock
 * is released when its file is closed or the process exits.
 *
 * Node has no API for file locks, so this file uses the native addon of `fs-native-extensions`. The addon is loaded
 * directly by its path, because the package's search for the addon takes longer than opening the WAL does.
 */
import { spawnSync } from "node:child_process";
import { createRequire } from "node:module";
import { constants } from "node:os";
import { join } from "node:path";

/** Locks a file that is open for writing. False if it is locked already; undefined if this method is unavailable. */
export type FileLock = (fd: number) => boolean | undefined;

type Addon = { readonly tryLock: (fd: number, offset: number, length: number, isExclusive: boolean) => void };

/** What the addon and `flock -n` report for a file that is locked. */
const TAKEN_CODES: readonly (string | undefined)[] = ["EAGAIN", "EACCES", "EBUSY"];
const TAKEN = 1;

let addon: Addon | null | undefined;

export const lockByAddon: FileLock = (fd) => tryLock(fd, true);

/** Takes a shared lock, which conflicts only with exclusive ones. The file need only be open for reading. */
export const shareByAddon: FileLock = (fd) => tryLock(fd, false);

function tryLock(fd: number, isExclusive: boolean): boolean | undefined {
  addon ??= loadAddon() ?? null;
  if (addon === null) return undefined;
  try {
    // Offset 0 and length 0 lock the whole file.
    addon.tryLock(fd, 0, 0, isExclusive);
    return true;
  } catch (error) {
    // Any other error means that the file system does not support these locks.
    return TAKEN_CODES.includes((error as NodeJS.ErrnoException).code) ? false : undefined;
  }
}

/**
 * The fallback for systems that cannot load the addon: the command `flock` locks the open file that it inherits,
 * and the lock stays after the command exits.
 */
export const lockByCommand: FileLock = (fd) => {
  const { status } = spawnSync("flock", ["-x", "-n", "3"], { stdio: ["ignore", "ignore", "ignore", fd] });
  return status === 0 ? true : status === TAKEN ? false : undefined;
};

function loadAddon(): Addon | undefined {
  const require = createRequire(import.meta.url);
  const path = `../prebuilds/${process.platform}-${process.arch}/fs-native-extensions.node`;
  try {
    // The package exports its manifest, but not its addons.
    const file = join(require.resolve("fs-native-extensions/package"), path);
    const loaded = { exports: {} };
    // The addon is built for glibc. With lazy binding, musl would load it and crash at a missing function.
    process.dlopen(loaded, file, constants.dlopen.RTLD_NOW);
    return loaded.exports as Addon;
  } catch {
    return undefined;
  }
}
