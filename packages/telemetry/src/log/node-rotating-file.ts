/**
 * A log file that is rotated when it is full. Writing always continues: if rotation fails the file keeps growing, and
 * rotation is retried after another `maxBytes`. Backups are compressed and removed in the background.
 */
import {
  chownSync,
  closeSync,
  createReadStream,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  renameSync,
  writeSync,
} from "node:fs";
import { chmod, readdir, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import { messageOf } from "@quorate/base";
import { removeUnfinished, replaceFile } from "@quorate/files";
import { BackupNames, compressedName, type LogRotation, planCleanup } from "./rotation.ts";

/** The mode of a new log file, as with etcd's rotation library, lumberjack. An existing file keeps its mode. */
const OWNER_ONLY = 0o600;

export type RotatingFileDeps = {
  readonly wallMs: () => number;
  /** Receives failures of rotation and cleanup. */
  readonly onFailure: (why: string) => void;
};

export class RotatingFile {
  readonly #path: string;
  readonly #rotation: LogRotation;
  readonly #deps: RotatingFileDeps;
  readonly #names: BackupNames;
  #fd: number;
  /** Bytes written since the last rotation attempt. */
  #size: number;
  #cleaning: Promise<void> | undefined;
  #isDirty = false;

  /** @throws if the file cannot be opened. */
  constructor(path: string, rotation: LogRotation, deps: RotatingFileDeps) {
    this.#path = path;
    this.#rotation = rotation;
    this.#deps = deps;
    this.#names = new BackupNames(basename(path), rotation.isLocalTime);
    mkdirSync(dirname(path), { recursive: true });
    this.#fd = openSync(path, "a", OWNER_ONLY);
    this.#size = fstatSync(this.#fd).size;
    this.#clean();
  }

  /** Returns the descriptor of the current file. */
  get fd(): number {
    return this.#fd;
  }

  get size(): number {
    return this.#size;
  }

  /**
   * Returns the number of bytes written.
   * @throws as `writeSync` does.
   */
  write(bytes: Uint8Array): number {
    if (this.#size > 0 && this.#size + bytes.length > this.#rotation.maxBytes) this.#rotate();
    const written = writeSync(this.#fd, bytes);
    this.#size += written;
    return written;
  }

  close(): void {
    closeSync(this.#fd);
  }

  /** Resolves once no old file is being compressed or removed. */
  async cleaned(): Promise<void> {
    while (this.#cleaning !== undefined) await this.#cleaning;
  }

  #rotate(): void {
    this.#size = 0;
    try {
      const { mode, uid, gid } = fstatSync(this.#fd);
      if (existsSync(this.#path)) renameSync(this.#path, this.#freeName());
      const next = openSync(this.#path, "a", mode & 0o777);
      closeSync(this.#fd);
      this.#fd = next;
      const made = fstatSync(next);
      if (made.uid !== uid || made.gid !== gid) keepOwner(this.#path, uid, gid);
    } catch (error) {
      this.#deps.onFailure(`the log file could not be rotated: ${messageOf(error)}`);
    }
    this.#clean();
  }

  /** Returns an unused name for a rotated file. If the current time's name is taken, it tries the next millisecond. */
  #freeName(): string {
    for (let ms = this.#deps.wallMs(); ; ms++) {
      const path = join(dirname(this.#path), this.#names.nameAt(ms));
      if (!existsSync(path) && !existsSync(compressedName(path))) return path;
    }
  }

  /** Starts a cleanup of old files. If a cleanup is already running, another cleanup follows it. */
  #clean(): void {
    this.#isDirty = true;
    this.#cleaning ??= this.#cleanAll().finally(() => {
      this.#cleaning = undefined;
    });
  }

  async #cleanAll(): Promise<void> {
    while (this.#isDirty) {
      this.#isDirty = false;
      try {
        await this.#cleanOnce();
      } catch (error) {
        this.#deps.onFailure(`old log files could not be cleaned up: ${messageOf(error)}`);
      }
    }
  }

  async #cleanOnce(): Promise<void> {
    const folder = dirname(this.#path);
    const backups = this.#names.among(await readdir(folder));
    const { remove, compress } = planCleanup(backups, this.#rotation, this.#deps.wallMs());
    for (const name of remove) {
      await removeUnfinished(join(folder, compressedName(name)));
      await rm(join(folder, name), { force: true });
    }
    for (const name of compress) await compressFile(join(folder, name));
  }
}

/** Gives the new file the old file's owner. Only root may do that, so for other users the failure is ignored. */
function keepOwner(path: string, uid: number, gid: number): void {
  try {
    chownSync(path, uid, gid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EPERM") throw error;
  }
}

/** Gzips a rotated file. It may hold audit records, so it is removed only once the compressed copy is durable. */
async function compressFile(path: string): Promise<void> {
  const target = compressedName(path);
  const { mode } = await stat(path);
  await pipeline(createReadStream(path), createGzip(), (gzipped) => replaceFile(target, gzipped, mode & 0o777));
  // The umask may have narrowed the mode.
  await chmod(target, mode & 0o777);
  await rm(path);
}
