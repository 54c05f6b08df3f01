/**
 * A log file that is put aside when it is full. Writing goes on whatever happens: a file that cannot be put aside grows on, and is tried again when
 * as much has come again. Old files are compressed and removed beside it.
 */
import {
  chownSync,
  closeSync,
  createReadStream,
  createWriteStream,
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
import { BackupNames, cleaningOf, compressedName, type LogRotation } from "./rotation.ts";

/** Whom lumberjack lets read a log that it makes; one that is there keeps its mode. */
const OWNER_ONLY = 0o600;

export type RotatingFileDeps = {
  readonly wallMs: () => number;
  /** Told what went wrong beside the writing. */
  readonly onFailure: (why: string) => void;
};

export class RotatingFile {
  readonly #path: string;
  readonly #rotation: LogRotation;
  readonly #deps: RotatingFileDeps;
  readonly #names: BackupNames;
  #fd: number;
  /** Bytes since the last try to put it aside. */
  #size: number;
  #cleaning: Promise<void> | undefined;
  #isDirty = false;

  /** @throws where the file cannot be opened. */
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

  /** Writes what it can, and says how much that was. @throws as `writeSync` does. */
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

  /** Two files of one millisecond have two names. */
  #freeName(): string {
    for (let ms = this.#deps.wallMs(); ; ms++) {
      const path = join(dirname(this.#path), this.#names.nameAt(ms));
      if (!existsSync(path) && !existsSync(compressedName(path))) return path;
    }
  }

  /** One at a time; what comes meanwhile is looked at by one more. */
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
    const { remove, compress } = cleaningOf(backups, this.#rotation, this.#deps.wallMs());
    for (const name of remove) await rm(join(folder, name), { force: true });
    for (const name of compress) await compressFile(join(folder, name));
  }
}

/** Only root can give a file away. Anyone else may have written to the old file through its group, and owns the new one. */
function keepOwner(path: string, uid: number, gid: number): void {
  try {
    chownSync(path, uid, gid);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EPERM") throw error;
  }
}

/** What an earlier try has left is replaced: it may have another owner. */
async function compressFile(path: string): Promise<void> {
  const target = compressedName(path);
  const { mode } = await stat(path);
  await rm(target, { force: true });
  await pipeline(createReadStream(path), createGzip(), createWriteStream(target, { mode: OWNER_ONLY }));
  await chmod(target, mode & 0o777);
  await rm(path);
}
