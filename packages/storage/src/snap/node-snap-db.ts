/**
 * Stores the backends that arrive with snapshots, as `<index>.snap.db` or `.snap.lmdb` in the snapshot directory. A
 * file has its name only when it is complete and durable. Chunks are written through the thread pool.
 */
import { open, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { messageOf } from "@quorate/base";
import { renameClosed, syncPath } from "@quorate/files";
import { INTACT_IMAGE_CRC } from "../backend/export/node-native-image.ts";
import { inspectLmdbFile } from "../backend/lmdb/node-lmdb-file.ts";
import { PinnedPages } from "../backend/pages/node-pinned-pages.ts";
import { openFileSource } from "../bbolt/node-file-source.ts";
import { BboltImage } from "../bbolt/reader.ts";
import { StorageError } from "../errors.ts";
import { crc32 } from "../node-crc32.ts";
import { nativeImageName, parseReceivedCheckpointName, parseSnapDbName, snapDbName } from "./snap-file.ts";

/** The prefix of unfinished images. etcd uses it too, so each program removes the other's leftovers at startup. */
const TEMPORARY = "tmp";
const FILE_MODE = 0o600;
/** The limits of one write, in bytes and in chunks. */
const BATCH_BYTES = 1024 * 1024;
const BATCH_CHUNKS = 256;
/** Bytes written between two background syncs, which keep the last sync short. */
const UNSYNCED_BYTES = 16 * 1024 * 1024;

/** Writes a file as its bytes arrive. rafthttp passes it the database that comes with a snapshot. */
export type SnapDbSink = {
  /** Await each call before making the next. The sink keeps the chunk for a while, so do not modify it. */
  readonly write: (chunk: Uint8Array) => Promise<void>;
  /**
   * Makes the file durable under its name.
   * @param modified its modification time; by default the real one.
   * @throws StorageError `Corrupt` if the image is incomplete; the file is then removed
   */
  readonly commit: (modified?: Date) => Promise<void>;
  /** Removes the temporary file. It is safe to call at any time, even after `commit`. */
  readonly abort: () => Promise<void>;
};

type SinkFile = {
  readonly writev: (chunks: Uint8Array[], position: number) => Promise<{ readonly bytesWritten: number }>;
  readonly utimes: (accessed: Date, modified: Date) => Promise<void>;
  readonly datasync: () => Promise<void>;
  readonly sync: () => Promise<void>;
  readonly close: () => Promise<void>;
};

/** The operations that a sink makes. A simulation supplies its own, and can crash between any two. */
export type SinkFiles = {
  readonly create: (path: string) => Promise<SinkFile>;
  readonly rename: (from: string, to: string) => Promise<void>;
  readonly syncDir: (dir: string) => Promise<void>;
  readonly remove: (path: string) => Promise<void>;
};

export const nodeSinkFiles: SinkFiles = {
  create: (path) => open(path, "wx", FILE_MODE),
  rename: renameClosed,
  syncDir: syncPath,
  remove: (path) => rm(path, { force: true }),
};

/** Sinks for received images, in the form in which rafthttp asks for them. */
export function snapDbSink(dir: string): { readonly openSink: (index: number) => Promise<SnapDbSink> } {
  return { openSink: (index) => openImageSink(dir, snapDbName(index)) };
}

/** Counts the sinks, so that temporary names are unique even if several members share a process. */
let opened = 0;

/** Opens a sink for a bbolt file. The file has a unique temporary name until `commit` renames it to `dir/name`. */
export function openImageSink(dir: string, name: string): Promise<SnapDbSink> {
  return openSink(dir, name, checkBbolt);
}

/** Called with each chunk that has been written, whose memory may then be freed. */
type Release = (chunk: Uint8Array) => void;

/** A sink for any file that must appear atomically. */
export function openFileSink(dir: string, name: string, release?: Release): Promise<SnapDbSink> {
  return openSink(dir, name, () => {}, release);
}

export function openFileSinkOn(files: SinkFiles, dir: string, name: string): Promise<SnapDbSink> {
  return openSink(dir, name, () => {}, undefined, files);
}

/** Opens a sink for the LMDB file that comes with the snapshot at `index`. */
export async function openNativeSink(dir: string, index: number, release?: Release): Promise<SnapDbSink> {
  let crc = 0;
  const sink = await openSink(dir, nativeImageName(index), (path) => checkNative(path, crc, index), release);
  return {
    write: (chunk) => {
      if (chunk.length > 0) crc = crc32(chunk, crc);
      return sink.write(chunk);
    },
    commit: (modified) => sink.commit(modified),
    abort: () => sink.abort(),
  };
}

/** Throws if a fully received file is unusable. It runs before the transfer ends, so the sender sees the failure. */
type ImageCheck = (path: string) => void | Promise<void>;

async function openSink(
  dir: string,
  name: string,
  check: ImageCheck,
  release?: Release,
  files = nodeSinkFiles,
): Promise<SnapDbSink> {
  const temporary = join(dir, `${TEMPORARY}${process.pid}-${++opened}-${name}`);
  const file = await attempt(temporary, () => files.create(temporary));
  return new Sink({ dir, path: join(dir, name), temporary }, file, check, release, files);
}

class Sink implements SnapDbSink {
  readonly #names: { readonly dir: string; readonly path: string; readonly temporary: string };
  readonly #files: SinkFiles;
  readonly #check: ImageCheck;
  readonly #release: Release | undefined;
  #file: SinkFile | undefined;
  #written = 0;
  #unsynced = 0;
  /** The chunks that are buffered for the next write. */
  #batch: Uint8Array[] = [];
  #batchBytes = 0;
  /** The write and the sync in progress. The next write or sync awaits its predecessor, and so receives its error. */
  #writing: Promise<void> = Promise.resolve();
  #syncing: Promise<void> = Promise.resolve();

  constructor(
    names: { readonly dir: string; readonly path: string; readonly temporary: string },
    file: SinkFile,
    check: ImageCheck,
    release: Release | undefined,
    files: SinkFiles,
  ) {
    this.#files = files;
    this.#release = release;
    this.#names = names;
    this.#check = check;
    this.#file = file;
  }

  /** Buffers a chunk. It waits only if a batch is full while the previous batch is still being written. */
  async write(chunk: Uint8Array): Promise<void> {
    const file = this.#open();
    this.#batch.push(chunk);
    this.#batchBytes += chunk.length;
    if (this.#batchBytes < BATCH_BYTES && this.#batch.length < BATCH_CHUNKS) return;
    await this.#writing;
    this.#writing = this.#writeBatch(file);
    this.#writing.catch(() => {});
  }

  async commit(modified?: Date): Promise<void> {
    const file = this.#open();
    const { dir, path, temporary } = this.#names;
    try {
      await this.#writing;
      await this.#writeBatch(file);
      await this.#syncing;
      if (modified !== undefined) await attempt(temporary, () => file.utimes(modified, modified));
      await attempt(temporary, () => file.sync());
      await checkImage(temporary, this.#check);
      await this.#close();
      await attempt(path, () => this.#files.rename(temporary, path));
      await attempt(dir, () => this.#files.syncDir(dir));
    } catch (error) {
      await this.abort();
      throw error;
    }
  }

  async abort(): Promise<void> {
    await this.#close();
    await this.#files.remove(this.#names.temporary);
  }

  async #writeBatch(file: SinkFile): Promise<void> {
    const batch = this.#batch;
    const bytes = this.#batchBytes;
    this.#batch = [];
    this.#batchBytes = 0;
    await attempt(this.#names.temporary, () => writeFully(file, batch, this.#written));
    for (const chunk of batch) this.#release?.(chunk);
    this.#written += bytes;
    this.#unsynced += bytes;
    if (this.#unsynced < UNSYNCED_BYTES) return;
    this.#unsynced = 0;
    await this.#syncing;
    this.#syncing = attempt(this.#names.temporary, () => file.datasync());
    this.#syncing.catch(() => {});
  }

  #open(): SinkFile {
    if (this.#file === undefined)
      throw new StorageError("Poisoned", `${this.#names.path}: the sink is closed`, { path: this.#names.path });
    return this.#file;
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await Promise.allSettled([this.#writing, this.#syncing]);
    await file?.close();
  }
}

async function writeFully(file: SinkFile, chunks: readonly Uint8Array[], position: number): Promise<void> {
  let rest = chunks.filter(({ length }) => length > 0);
  for (let at = position; rest.length > 0;) {
    const { bytesWritten } = await file.writev(rest, at);
    at += bytesWritten;
    let done = bytesWritten;
    while (rest.length > 0 && done >= rest[0]!.length) {
      done -= rest[0]!.length;
      rest = rest.slice(1);
    }
    if (done > 0) rest = [rest[0]!.subarray(done), ...rest.slice(1)];
  }
}

async function checkImage(path: string, check: ImageCheck): Promise<void> {
  try {
    await check(path);
  } catch (error) {
    throw new StorageError(
      "Corrupt",
      `the received ${path} is not an image: ${messageOf(error)}; it is discarded, and if the next one fails too, check this disk and the sender's log`,
      { path },
      error,
    );
  }
}

/** Throws if a bbolt image is truncated. It reads only the two meta pages. */
function checkBbolt(path: string): void {
  const source = openFileSource(path);
  try {
    new BboltImage(source);
  } finally {
    source.close();
  }
}

async function checkNative(path: string, crc: number, index: number): Promise<void> {
  if (crc !== INTACT_IMAGE_CRC) throw new Error("its checksum does not match");
  inspectLmdbFile(path);
  const view = new PinnedPages(path, undefined);
  await view.close();
  if (view.applied.index !== index) throw new Error(`it is at index ${view.applied.index}, its snapshot at ${index}`);
}

export type CleanOptions = {
  /** The images of snapshots below this index are removed. */
  readonly belowIndex: number;
  /**
   * The name of the backend's file. If it is given, all temporary files are removed too, including images that are
   * still being received. So pass it only at startup.
   */
  readonly backendName?: string;
};

/** Removes obsolete files from the snapshot directory. Returns their names. */
export async function cleanSnapDir(dir: string, { belowIndex, backendName }: CleanOptions): Promise<string[]> {
  const removed: string[] = [];
  for (const name of await attempt(dir, () => readdir(dir))) {
    const index = parseSnapDbName(name) ?? parseReceivedCheckpointName(name);
    const isOld = index !== undefined && index < belowIndex;
    const isTemporary =
      backendName !== undefined && (name.startsWith(TEMPORARY) || name.startsWith(`${backendName}.tmp`));
    if (!isOld && !isTemporary) continue;
    await attempt(join(dir, name), () => rm(join(dir, name), { force: true }));
    removed.push(name);
  }
  if (removed.length > 0) await attempt(dir, () => syncPath(dir));
  return removed.sort();
}

async function attempt<T>(path: string, operation: () => Promise<T>): Promise<T> {
  try {
    return await operation();
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    const kind = code === "ENOSPC" ? "NoSpace" : "IoFailed";
    throw new StorageError(kind, `${path}: writing an image failed: ${messageOf(cause)}`, { path }, cause);
  }
}
