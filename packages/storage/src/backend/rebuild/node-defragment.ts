/**
 * Defragments the backend while reads and commits continue. A thread copies all rows to a new file, which then replaces
 * the old file. In the diagram, time runs from left to right:
 *
 *     copy thread    scan -> all rows -> new file      replays the commits that the scan missed     becomes the writer
 *     writer         commits ----------------------------------------------> |  held back  |
 *     event loop     reads: old file ----------------------------------------------------> | new file
 *                                                                     rename, sync of the directory
 *
 * For a small file, the copy thread is the writer's own thread, on which the two take turns.
 *
 * The scan may already have seen a commit that is later replayed. That is harmless, because commits are idempotent. The
 * rename switches the backend from the old file to the new file, and both files hold the same rows at that moment.
 * Windows cannot rename open files, so there both files are closed for the rename, while commits are held back.
 */
import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { assert, BUCKETS, messageOf } from "@quorate/base";
import { renameClosed, syncPath } from "@quorate/files";
import { StorageError } from "../../errors.ts";
import type { Chunk } from "../buffer/change-log.ts";
import type { ImageJob } from "../export/node-image-job.ts";
import { lmdbFailure, readRecords, removeLmdbFile } from "../lmdb/node-lmdb-file.ts";
import { LmdbReader } from "../lmdb/node-lmdb-reader.ts";
import type { SnapshotPins } from "../lmdb/node-snapshot-pins.ts";
import { HEADER_AREA_BYTES } from "../pages/lmdb-header.ts";
import type { BackendStats } from "../writer/backend-protocol.ts";
import { WriterThread } from "../writer/node-writer-thread.ts";

/** The limit of changes that wait to be replayed on the copy. If more pile up, the defragmentation is aborted. */
const MAX_KEPT_BYTES = 256 * 1024 * 1024;
/** Once the copy lags by only this much, commits are paused while it catches up. That takes about 10 ms. */
const LAST_REPLAY_BYTES = 1024 * 1024;

/** The operations of the backend that a defragmentation uses. */
export type DefragmentHost = {
  readonly renamesOpenFiles: boolean;
  readonly users: () => FileUsers;
  /**
   * Holds commits back; resolves when none is in progress.
   * @throws StorageError if the backend has failed
   */
  readonly hold: () => Promise<void>;
  readonly release: () => void;
  /** Returns memory for reuse. */
  readonly recycle: (chunks: readonly Chunk[]) => void;
  /** Synchronously switches the backend's reads and writes to the defragmented copy. */
  readonly switchTo: (copy: Copy) => void;
  /** The backend can no longer be trusted. */
  readonly fail: (error: StorageError) => void;
};

/** The opened copy that replaces the backend's file. */
type Copy = {
  readonly writer: WriterThread;
  readonly reader: LmdbReader;
  readonly stats: BackendStats;
  /**
   * An extra handle on the old file, or undefined if the old file is already closed. Closing a file's last handle frees
   * its disk space, which takes half a second for 400 MB. This handle is closed last, so that the slow close runs in
   * the thread pool instead of blocking the event loop.
   */
  readonly oldFile: FileHandle | undefined;
};

/** Everything that has the backend's file open. */
export type FileUsers = {
  readonly writer: WriterThread;
  readonly reader: LmdbReader;
  readonly jobs: readonly ImageJob[];
  readonly snapshots: SnapshotPins;
};

/** Removes what an interrupted defragmentation left. The backend must be closed. */
export function removeUnfinishedCopy(file: string): void {
  const fresh = freshFile(file);
  removeLmdbFile(fresh);
  removeLmdbFile(`${fresh}.tmp`);
}

/**
 * Closes the old file after a defragmentation, once nothing reads it any more. The writer is closed before the reader.
 * The last close destroys LMDB's environment, and that must happen on the reader's thread.
 */
export async function retire(old: FileUsers, file: FileHandle | undefined, isReplaced: () => boolean): Promise<void> {
  await old.writer.close();
  await Promise.all(old.jobs.map((job) => job.whenEnded));
  await old.snapshots.whenUnused(old.reader);
  if (file !== undefined && isReplaced()) await releasePages(file);
  await old.reader.close();
  await file?.close();
}

/**
 * Truncates the old file to its headers, which unmaps its pages in the thread pool. Otherwise closing the file would
 * unmap them on the event loop, and block it. A file that has another hard link is not truncated.
 *
 * The old file must have no readers, and the rename that replaced it must be durable.
 */
async function releasePages(oldFile: FileHandle): Promise<void> {
  try {
    if ((await oldFile.stat()).nlink === 0) await oldFile.truncate(HEADER_AREA_BYTES);
  } catch {
    // The failure is harmless, because closing the file also releases its pages.
  }
}

function freshFile(file: string): string {
  return `${file}.tmp-defragment`;
}

/**
 * Compares the copy's digests with the original's stored digests. If damage has removed rows from the original, the
 * copy lacks them too, but would look intact without this check. No commit may be in progress.
 * @throws StorageError `Corrupt`
 */
function checkSameRows(file: string, fresh: string): void {
  const [original, copy] = [readRecords(file), readRecords(fresh)];
  for (const bucket of BUCKETS) {
    const digest = copy.digest(bucket);
    assert(digest !== undefined, "a copy has digests");
    original.checkDigest(bucket, digest);
  }
}

export class Defragmentation {
  readonly #file: string;
  readonly #fresh: string;
  readonly #mapSizeBytes: number;
  readonly #host: DefragmentHost;
  readonly #thread: WriterThread;
  readonly #kept: Chunk[] = [];
  #keptBytes = 0;
  #failure: StorageError | undefined;
  /** Set once the copy starts to replace the backend's file. From then on the defragmentation cannot be aborted. */
  #isReplacing = false;
  /** The copy's statistics, once it is open. */
  #stats: BackendStats | undefined;
  /** The copy's thread has changes that it has not acknowledged yet. */
  #isReplaying = false;
  #wake: (() => void) | undefined;

  constructor(file: string, { mapSizeBytes, sizeInUseBytes }: BackendStats, host: DefragmentHost) {
    this.#file = file;
    this.#fresh = freshFile(file);
    this.#mapSizeBytes = mapSizeBytes;
    this.#host = host;
    const { jobThread } = host.users().writer;
    this.#thread = new WriterThread(
      { file: this.#fresh, mapSizeBytes, copyOf: { file, sizeInUseBytes, sharesThread: jobThread !== undefined } },
      {
        onCommitted: ({ chunks, stats }) => {
          this.#stats = stats;
          this.#replayed(chunks);
        },
        onFollowed: (chunks) => this.#replayed(chunks),
        onFailure: (error) => this.#fail(error),
      },
      jobThread,
    );
  }

  /** Queues changes that the backend has just committed, to replay them on the copy. Takes ownership of the chunks. */
  keep(chunks: readonly Chunk[]): void {
    if (this.#failure !== undefined) {
      this.#host.recycle(chunks);
      return;
    }
    for (const chunk of chunks) {
      this.#kept.push(chunk);
      this.#keptBytes += chunk.bytes.length;
    }
    if (this.#keptBytes > MAX_KEPT_BYTES) this.abort("commits come faster than it is copied");
    else if (this.#stats === undefined && !this.#isReplaying) this.#sendKept();
  }

  /** Aborts the defragmentation, leaving the backend unchanged. Does nothing once the file is being replaced. */
  abort(why: string): void {
    if (this.#isReplacing) return;
    this.#fail(new StorageError("Aborted", `${this.#file}: defragmentation was aborted: ${why}`, { path: this.#file }));
    void this.#thread.close();
  }

  /**
   * Runs the defragmentation. Resolves when the copy has replaced the backend's file.
   * @throws StorageError if the old file stays in use
   */
  async run(): Promise<void> {
    try {
      this.#stats = await this.#thread.whenOpen;
      // If the file must be closed for the rename, first let the running exports and hashes finish. An export or hash
      // that starts after this point may be aborted.
      if (!this.#host.renamesOpenFiles) await Promise.all(this.#host.users().jobs.map((job) => job.whenEnded));
      await this.#catchUp();
      await this.#host.hold();
      try {
        await this.#replay();
        await this.#replaceFile(this.#stats);
      } finally {
        this.#host.release();
      }
    } catch (error) {
      this.#failure ??= lmdbFailure(this.#fresh, "defragmenting by", error);
      this.#host.recycle(this.#kept);
      await this.#thread.close();
      for (const file of [this.#fresh, `${this.#fresh}-lock`]) await rm(file, { force: true });
      throw this.#failure;
    }
  }

  /**
   * Replays queued changes on the copy while the backend still commits, until the queue is short or stops shrinking.
   */
  async #catchUp(): Promise<void> {
    await this.#whenReplayed();
    let before = Number.POSITIVE_INFINITY;
    while (this.#keptBytes > LAST_REPLAY_BYTES && this.#keptBytes < before) {
      before = this.#keptBytes;
      await this.#replay();
    }
  }

  /** Commits the changes in `#kept` to the copy. */
  async #replay(): Promise<void> {
    if (this.#failure === undefined && this.#kept.length > 0) this.#sendKept();
    await this.#whenReplayed();
  }

  #sendKept(): void {
    this.#isReplaying = true;
    this.#keptBytes = 0;
    this.#thread.commit(this.#kept.splice(0));
  }

  #replayed(chunks: readonly Chunk[]): void {
    this.#isReplaying = false;
    this.#host.recycle(chunks);
    this.#wake?.();
  }

  async #whenReplayed(): Promise<void> {
    if (this.#isReplaying && this.#failure === undefined) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Replaces the backend's file with the copy. The copy must have all commits, and no commit may be in progress. */
  async #replaceFile(stats: BackendStats): Promise<void> {
    if (this.#failure !== undefined) throw this.#failure;
    checkSameRows(this.#file, this.#fresh);
    this.#isReplacing = true;
    if (this.#host.renamesOpenFiles) await this.#renameOpen(stats);
    else await this.#renameClosed();
    if (this.#failure !== undefined) this.#host.fail(this.#failure);
    try {
      await syncPath(dirname(this.#file));
    } catch (error) {
      // A restart could find either the old file or the copy, so neither may be written to.
      const message = `the directory of ${this.#file} could not be synced: ${messageOf(error)}`;
      this.#host.fail(new StorageError("Poisoned", message, { path: this.#file }, error));
    }
  }

  async #renameOpen(stats: BackendStats): Promise<void> {
    const writer = this.#thread;
    const reader = new LmdbReader(this.#fresh, this.#mapSizeBytes);
    let oldFile: FileHandle | undefined;
    try {
      oldFile = await open(this.#file, "r+");
      // Rename the lock file first. That is safe because LMDB does not use its name while the environment is open.
      await rename(`${this.#fresh}-lock`, `${this.#file}-lock`);
      await rename(this.#fresh, this.#file);
    } catch (error) {
      await oldFile?.close();
      await writer.close();
      await reader.close();
      throw error;
    }
    writer.renamed(this.#file);
    reader.renamed(this.#file);
    this.#host.switchTo({ writer, reader, stats, oldFile });
  }

  /**
   * Closes both files in LMDB, renames the copy, and reopens it. Meanwhile reads use the copy through a Node file
   * handle, which does not prevent the rename.
   */
  async #renameClosed(): Promise<void> {
    await this.#thread.close();
    if (this.#failure !== undefined) throw this.#failure;
    const { writer, reader, jobs, snapshots } = this.#host.users();
    const expired = new StorageError("SnapshotExpired", `${this.#file} is being replaced`, { path: this.#file });
    for (const job of jobs) job.stop(expired);
    await Promise.all([writer.close(), ...jobs.map((job) => job.whenEnded)]);
    try {
      snapshots.closeAll();
      await reader.detach(this.#fresh);
      await rm(`${this.#fresh}-lock`, { force: true });
      await renameClosed(this.#fresh, this.#file);
    } finally {
      await this.#reopen();
    }
  }

  /** Opens the copy under its new name, or the old file if the rename has failed. */
  async #reopen(): Promise<void> {
    const init = { file: this.#file, mapSizeBytes: this.#mapSizeBytes };
    const writer = new WriterThread(init, this.#thread.events);
    try {
      const stats = await writer.whenOpen;
      this.#host.switchTo({ writer, reader: new LmdbReader(init.file, init.mapSizeBytes), stats, oldFile: undefined });
    } catch (error) {
      await writer.close();
      const failure = lmdbFailure(this.#file, "reopening", error);
      this.#host.fail(failure);
      throw failure;
    }
  }

  #fail(error: StorageError): void {
    this.#failure ??= error;
    this.#wake?.();
  }
}
