/**
 * Implements `Disk` with Node's synchronous file calls, so use it on a thread that may block. A file that is open for
 * writing is locked in the same way as in etcd. That keeps an etcd process from writing to a WAL that is in use here.
 */
import * as fs from "node:fs";
import type { Disk, DiskFile, OpenMode } from "@quorate/base";
import { messageOf } from "@quorate/base";
import { isDenied, pathExists, syncPathNow } from "@quorate/files";
import { StorageError, type StorageErrorCode } from "./errors.ts";
import { lockByAddon } from "./node-file-lock.ts";

const DIRECTORY_MODE = 0o700;
/** etcd gives `.snap` files the mode 0644, but nobody else reads them. */
const FILE_MODE = 0o600;
/**
 * Long writes are split. On Linux a long write creates a large folio (a unit of the page cache), which makes later
 * small writes and syncs in that part of the file slower.
 */
const MAX_WRITE_BYTES = 32 * 1024;
const FLAGS: Readonly<Record<OpenMode, string>> = { read: "r", readwrite: "r+", create: "wx+" };
const NO_SPACE: ReadonlySet<string> = new Set(["ENOSPC", "EDQUOT"]);
const CODES: Readonly<Record<string, StorageErrorCode>> = { ENOENT: "NotFound", EEXIST: "Exists" };

/** Called on a full disk. It waits for a while, and returns true to retry. */
export type WaitForSpace = () => boolean;

/**
 * The file system. Failures are StorageErrors: `NotFound`, `Exists`, `BadDataDir` if `exists` is denied, otherwise
 * `IoFailed`. A write that failed on a full disk may be retried; a failed sync must never be.
 */
export function createNodeDisk(waitForSpace: WaitForSpace = () => false): Disk {
  return {
    open: (path, mode) => {
      const fd = attempt(path, () => retryIfFull(waitForSpace, () => fs.openSync(path, FLAGS[mode], FILE_MODE)));
      if (mode === "read" || lockByAddon(fd) !== false) return openFile(path, fd, waitForSpace);
      fs.closeSync(fd);
      throw new StorageError("Locked", `${path} is in use by another process`, { path });
    },
    exists,
    list: (dir) => attempt(dir, () => fs.readdirSync(dir).sort()),
    makeDir: (dir) => attempt(dir, () => void fs.mkdirSync(dir, { recursive: true, mode: DIRECTORY_MODE })),
    rename: (from, to) => attempt(from, () => retryIfFull(waitForSpace, () => fs.renameSync(from, to))),
    remove: (path) => attempt(path, () => fs.unlinkSync(path)),
    syncDir: (dir) => attempt(dir, () => syncPathNow(dir)),
  };
}

/** The file system without syncs, for data that need not survive a crash of the machine. */
export function createUnsyncedDisk(): Disk {
  const disk = createNodeDisk();
  const skip = (): void => {};
  return { ...disk, open: (path, mode) => ({ ...disk.open(path, mode), sync: skip, datasync: skip }), syncDir: skip };
}

function openFile(path: string, fd: number, waitForSpace: WaitForSpace): DiskFile {
  return {
    path,
    read: (target, position) => attempt(path, () => readFully(fd, target, position)),
    write: (bytes, position) => attempt(path, () => writeFully({ fd, waitForSpace }, bytes, position)),
    size: () => attempt(path, () => fs.fstatSync(fd).size),
    truncate: (size) => attempt(path, () => fs.ftruncateSync(fd, size)),
    datasync: () => attempt(path, () => fs.fdatasyncSync(fd)),
    sync: () => attempt(path, () => fs.fsyncSync(fd)),
    close: () => attempt(path, () => fs.closeSync(fd)),
  };
}

function readFully(fd: number, target: Uint8Array, position: number): number {
  let done = 0;
  while (done < target.length) {
    const count = fs.readSync(fd, target, done, target.length - done, position + done);
    if (count === 0) break;
    done += count;
  }
  return done;
}

/** Writes all of `bytes`. A short write reports no error, so the loop tries again to write the remaining bytes. */
function writeFully(
  { fd, waitForSpace }: { readonly fd: number; readonly waitForSpace: WaitForSpace },
  bytes: Uint8Array,
  position: number,
): void {
  for (let done = 0; done < bytes.length;) {
    const from = done;
    const length = Math.min(MAX_WRITE_BYTES, bytes.length - from);
    done += retryIfFull(waitForSpace, () => fs.writeSync(fd, bytes, from, length, position + from));
  }
}

/** Runs an operation, and retries it on a full disk for as long as that is allowed. */
function retryIfFull<T>(waitForSpace: WaitForSpace, operation: () => T): T {
  for (;;) {
    try {
      return operation();
    } catch (error) {
      if (!NO_SPACE.has((error as NodeJS.ErrnoException).code ?? "") || !waitForSpace()) throw error;
    }
  }
}

function attempt<T>(path: string, operation: () => T): T {
  try {
    return operation();
  } catch (cause) {
    const { code, syscall } = cause as NodeJS.ErrnoException;
    const kind = CODES[code ?? ""] ?? "IoFailed";
    throw new StorageError(
      kind,
      `${path}: ${syscall ?? "file operation"} failed with ${code ?? String(cause)}`,
      { path },
      cause,
    );
  }
}

function exists(path: string): boolean {
  try {
    return pathExists(path);
  } catch (cause) {
    const code = isDenied(cause) ? "BadDataDir" : "IoFailed";
    throw new StorageError(code, `cannot read ${path}: ${messageOf(cause)}`, { path }, cause);
  }
}
