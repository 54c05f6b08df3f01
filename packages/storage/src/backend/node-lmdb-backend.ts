/**
 * The LMDB backend, as used from the event loop. This class buffers changes, and the writer thread commits them. Reads
 * check the buffers before the file. After a failed commit, every call throws and the process must exit. The next start
 * restores the uncommitted changes from the WAL.
 *
 *     put, delete -> open buffer --startCommit--> sealed buffer --writer: one transaction--> file
 *     get, range  <- open buffer, then            sealed buffer, then                        file
 */
import { dirname, join } from "node:path";
import {
  type AppliedPosition,
  assert,
  type BackendReader,
  type BackendSnapshot,
  type BucketName,
  type CopiedRows,
  compareBytes,
  type HostBackend,
  platformOf,
  type RowCopy,
} from "@quorate/base";
import { pathExists } from "@quorate/files";
import { LOCK_NAME } from "../data-dir.ts";
import { StorageError } from "../errors.ts";
import { type DataDirLock, lockDataDir } from "../node-lock.ts";
import type { LmdbBackendOptions } from "./backend-options.ts";
import { ChangeBuffer } from "./buffer/change-buffer.ts";
import { CommitGate } from "./buffer/commit-gate.ts";
import { PoolTrimmer } from "./buffer/node-pool-trimmer.ts";
import type { ImageExport, PinnedImage } from "./export/image-protocol.ts";
import { BackendExports } from "./export/node-backend-exports.ts";
import type { JobOptions } from "./export/node-image-jobs.ts";
import { minMapBytes } from "./lmdb/map-size.ts";
import { checkAddressSpace, fileBytesOf } from "./lmdb/node-address-space.ts";
import { lmdbFailure, MAX_KEY_BYTES, readHeader, unusable } from "./lmdb/node-lmdb-file.ts";
import { LmdbReader } from "./lmdb/node-lmdb-reader.ts";
import { SnapshotPins } from "./lmdb/node-snapshot-pins.ts";
import { appliedOf } from "./meta-rows.ts";
import { RowThread } from "./node-row-thread.ts";
import { nativeFormatOf } from "./pages/lmdb-header.ts";
import {
  Defragmentation,
  type DefragmentHost,
  type FileUsers,
  removeUnfinishedCopy,
  retire,
} from "./rebuild/node-defragment.ts";
import { overlaid, visitRows } from "./row-cursor.ts";
import type { BackendStats } from "./writer/backend-protocol.ts";
import { type Committed, type WriterEvents, WriterThread } from "./writer/node-writer-thread.ts";

/** Open snapshots keep free pages from being reused, so they expire once the file exceeds this fraction of its map. */
const MAX_PINNED_SHARE = 0.75;
/**
 * The ratio of pause time to work time in the background verification. The ratio is lower after a crash, because reads
 * are then slow until the verification finishes.
 */
const REST_FACTOR = { afterStop: 9, afterCrash: 1 } as const;

/**
 * Opens the backend, creating it if it does not exist.
 * @throws StorageError `Locked`, `Corrupt`, `IoFailed`
 */
export async function openLmdbBackend(options: LmdbBackendOptions): Promise<LmdbBackend> {
  checkAddressSpace(options.file, minMapBytes(fileBytesOf(options.file)));
  // A clean close removes the lock file, so a leftover lock file means a crash.
  const hasCrashed = pathExists(join(dirname(options.file), LOCK_NAME));
  const lock = await lockDataDir(dirname(options.file));
  removeUnfinishedCopy(options.file);
  const backend = new LmdbBackend(options, lock, hasCrashed);
  try {
    return await backend.opened();
  } catch (error) {
    await backend.close();
    throw lmdbFailure(options.file, "opening", error);
  }
}

/** What defragmentation did. */
export type Defragmented = { readonly sizeBytesBefore: number; readonly sizeBytesAfter: number };

class LmdbBackend implements HostBackend {
  onCommitUrgent: (() => void) | undefined = undefined;
  readonly #options: LmdbBackendOptions;
  readonly #lock: DataDirLock;
  readonly #hasCrashed: boolean;
  #writer: WriterThread;
  readonly #buffer = new ChangeBuffer();
  readonly #trimmer = new PoolTrimmer(this.#buffer.pool);
  readonly #snapshots: SnapshotPins;
  readonly #exports: BackendExports;
  #reader: LmdbReader | undefined;
  readonly #rowThread = new RowThread(() => ({ file: this.file, mapSizeBytes: this.#stats.mapSizeBytes }));
  /** Resolves when the files that defragmentation has replaced are closed. Snapshots may keep them open. */
  #retired: Promise<void> = Promise.resolve();
  #stats: BackendStats = { sizeBytes: 0, sizeInUseBytes: 0, mapSizeBytes: 0 };
  #committed: AppliedPosition = { index: 0, term: 0 };
  #committing: AppliedPosition | undefined;
  readonly #gate = new CommitGate((chunks) => this.#writer.commit(chunks));
  /** Commits that were started. */
  #commits = 0;
  /** Notified when the writer has no commit in progress. */
  #wakeIdle: (() => void)[] = [];
  #defragmentation: { readonly work: Defragmentation; readonly finished: Promise<void> } | undefined;
  #failure: StorageError | undefined;
  #closed: Promise<void> | undefined;

  constructor(options: LmdbBackendOptions, lock: DataDirLock, hasCrashed: boolean) {
    this.#hasCrashed = hasCrashed;
    this.#options = options;
    this.#lock = lock;
    const { file, mapSizeBytes, isDisposable, isInline } = options;
    this.#snapshots = new SnapshotPins(file);
    this.#writer = new WriterThread({ file, mapSizeBytes, isDisposable, isInline }, this.#events);
    this.#exports = new BackendExports(options, this.#gate, {
      check: () => this.#check(),
      hold: () => this.#hold(),
      snapshot: () => this.snapshot(),
      nativeFormat: () => this.nativeFormat,
      jobThread: () => this.#writer.jobThread,
    });
  }

  async opened(): Promise<this> {
    this.#stats = await this.#writer.whenOpen;
    this.#reader = new LmdbReader(this.#options.file, this.#options.mapSizeBytes);
    if (!this.#writer.isVerified) this.#reader.bypassLibrary();
    this.#committed = this.#positionIn(this.#reader);
    return this;
  }

  /**
   * Starts to verify the pages that were not checked at opening, and reports damage to `onFailure`.
   *
   * LMDB can crash on a damaged page, so reads initially use a slower reader that validates each page. After a clean
   * shutdown, this call switches reads to LMDB at once. After a crash, they switch when the verification finishes.
   * @returns false if the backend fails or closes first.
   */
  async verify(): Promise<boolean> {
    const reader = this.#reader;
    if (!this.#hasCrashed) reader?.useLibrary();
    await this.#writer.verify(REST_FACTOR[this.#hasCrashed ? "afterCrash" : "afterStop"]);
    reader?.useLibrary();
    return this.#failure === undefined && this.#closed === undefined;
  }

  get file(): string {
    return this.#options.file;
  }

  /** The name of this file's LMDB format. Members with the same format exchange snapshots without converting them. */
  get nativeFormat(): string {
    return nativeFormatOf(readHeader(this.file));
  }

  get bufferedChanges(): number {
    return this.#buffer.count;
  }

  /** The size of the buffered changes. The member limits it only between entries, as an entry must commit whole. */
  get bufferedBytes(): number {
    return this.#buffer.log.sizeBytes;
  }

  get isCommitRequested(): boolean {
    return this.#buffer.isCommitRequested;
  }

  requestCommit(): void {
    this.#buffer.isCommitRequested = true;
  }

  get isCommitUrgent(): boolean {
    return this.#buffer.isCommitUrgent;
  }

  expediteCommit(): void {
    this.#buffer.isCommitUrgent = true;
    if (this.#committing === undefined) this.onCommitUrgent?.();
  }

  get committed(): AppliedPosition {
    return this.#committed;
  }

  get startedCommits(): number {
    return this.#commits;
  }

  get finishedCommits(): number {
    return this.#commits - (this.#committing === undefined ? 0 : 1);
  }

  /** The file's statistics after the last commit. */
  get stats(): BackendStats {
    return this.#stats;
  }

  get(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    const reader = this.#check();
    const change = this.#buffer.overlay.get(bucket, key);
    return change === undefined ? reader.get(bucket, key) : change.value;
  }

  borrow(bucket: BucketName, key: Uint8Array): Uint8Array | undefined {
    const reader = this.#check();
    const change = this.#buffer.overlay.get(bucket, key);
    return change === undefined ? reader.borrow(bucket, key) : change.value;
  }

  /** Declines while LMDB must not read the file, or the file may be replaced. */
  copyRows(request: RowCopy, done: (copied: CopiedRows | undefined) => void): boolean {
    const isOpen = this.#failure === undefined && this.#closed === undefined && this.#reader?.usesLibrary === true;
    return isOpen && this.#defragmentation === undefined && this.#rowThread.copy(request, done);
  }

  range(
    bucket: BucketName,
    from: Uint8Array,
    to: Uint8Array | undefined,
    visit: (key: Uint8Array, value: Uint8Array) => boolean,
    borrows = false,
  ): void {
    const reader = this.#check();
    if (to !== undefined && compareBytes(from, to) >= 0) return;
    const changes = this.#buffer.overlay.changes(bucket, from, to);
    const rows = reader.rows(bucket, from, to, { borrows });
    visitRows(changes === undefined ? rows : overlaid(rows, changes), visit);
  }

  put(bucket: BucketName, key: Uint8Array, value: Uint8Array): void {
    this.#check();
    this.#checkKey(bucket, key);
    this.#buffer.add(bucket, key, value);
  }

  delete(bucket: BucketName, key: Uint8Array): void {
    this.#check();
    this.#checkKey(bucket, key);
    this.#buffer.add(bucket, key, undefined);
  }

  startCommit(applied: AppliedPosition): boolean {
    this.#check();
    if (this.#committing !== undefined) return false;
    assert(applied.index >= this.#committed.index, "the applied index does not go back");
    const chunks = this.#buffer.seal(applied);
    this.#committing = applied;
    this.#commits++;
    this.#gate.commit(chunks);
    return true;
  }

  /** Resolves once the host has committed every change made so far. Rejects if the backend fails or is closed. */
  async flushed(): Promise<void> {
    this.#check();
    if (this.#buffer.count > 0) this.expediteCommit();
    await this.commitsFinished(this.#commits + (this.#buffer.count > 0 ? 1 : 0));
    if (this.#failure !== undefined) throw this.#failure;
  }

  /** Resolves when `count` commits have finished in total, or the backend has failed. */
  async commitsFinished(count: number = this.#commits): Promise<void> {
    while (this.#failure === undefined && this.finishedCommits < count) await this.#nextIdle();
  }

  #nextIdle(): Promise<void> {
    return new Promise((resolve) => void this.#wakeIdle.push(resolve));
  }

  /** @throws StorageError `SnapshotExpired` where too many are open. */
  snapshot(): BackendSnapshot {
    const rows = this.#snapshots.open(this.#check(), () => this.#check());
    // Read the position from the rows, because they may be from a commit that the writer has not reported yet.
    return { ...rows, applied: this.#positionIn(rows) };
  }

  /**
   * Exports a bbolt image on another thread. New commits wait up to about 50 ms, until that thread has chosen its
   * commit. So the image holds either the last finished commit or the commit that was already running. The
   * result's `applied` field identifies the commit.
   * @throws StorageError `SnapshotExpired` if too many jobs are running. The image can also expire later.
   */
  exportImage(options: JobOptions = {}): Promise<ImageExport> {
    return this.#exports.exportImage(options);
  }

  /**
   * Like `exportImage`, but also returns a snapshot for reading the rows of the same commit. The caller closes both.
   * @throws StorageError like `exportImage`
   */
  exportSnapshot(): Promise<{ readonly snapshot: BackendSnapshot; readonly image: ImageExport }> {
    return this.#exports.exportSnapshot();
  }

  /** Like `exportSnapshot`, but the image's format is chosen later. */
  pinSnapshot(): Promise<{ readonly snapshot: BackendSnapshot; readonly image: PinnedImage }> {
    return this.#exports.pinSnapshot();
  }

  /** Computes etcd's Maintenance.Hash of the committed rows, on another thread. */
  hash(): Promise<{ readonly hash: number; readonly applied: AppliedPosition }> {
    return this.#exports.hash();
  }

  /**
   * Returns free pages to the file system. Reads continue throughout, and commits pause only briefly at the end.
   * @throws StorageError `Busy` if one is in progress, or `Aborted`. After any error the backend is unchanged.
   */
  async defragment(): Promise<Defragmented> {
    this.#check();
    if (this.#defragmentation !== undefined) throw this.#error("Busy", "a defragmentation is already in progress");
    const before = this.#stats;
    const work = new Defragmentation(this.#options.file, before, this.#defragmentHost());
    const run = work.run();
    // `close` waits for this promise. Errors go only to the caller of `defragment`.
    const finished = run.catch(() => {});
    this.#defragmentation = { work, finished };
    try {
      await run;
    } finally {
      this.#defragmentation = undefined;
    }
    return { sizeBytesBefore: before.sizeBytes, sizeBytesAfter: this.#stats.sizeBytes };
  }

  /** Settles when the exports and hashes now in progress have ended. */
  async whenRead(): Promise<void> {
    await Promise.all(this.#exports.jobs.all.map((job) => job.whenEnded));
  }

  /** Waits for a commit in progress, then closes the file. Buffered changes are dropped. */
  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    this.#defragmentation?.work.abort("the backend is closed");
    this.#snapshots.closeAll();
    await Promise.all(this.#exports.jobs.all.map((job) => job.close()));
    await this.#rowThread.close();
    await this.#defragmentation?.finished;
    this.#gate.flush();
    // Close the writer first. The last close destroys LMDB's environment, and must happen on the reader's thread.
    await this.#writer.close();
    this.#failure ??= this.#error("Poisoned", "the backend is closed");
    for (const wake of this.#wakeIdle.splice(0)) wake();
    await this.#retired;
    await this.#reader?.close();
    await this.#lock.release();
  }

  #finish({ chunks, stats, seconds }: Committed): void {
    const position = this.#committing;
    assert(position !== undefined, "a finished commit was started");
    // Let reads see the new commit in the file before its changes are dropped from memory.
    this.#reader?.renew();
    this.#buffer.overlay.dropSealed();
    if (this.#defragmentation === undefined) this.#buffer.log.recycle(chunks);
    else this.#defragmentation.work.keep(chunks);
    this.#trimmer.trimLater();
    this.#stats = stats;
    this.#options.observer?.committed(seconds);
    this.#committed = position;
    this.#committing = undefined;
    for (const wake of this.#wakeIdle.splice(0)) wake();
    if (stats.sizeBytes > MAX_PINNED_SHARE * stats.mapSizeBytes) this.#expireReaders();
    this.#options.onCommitted?.(position);
    if (this.isCommitUrgent) this.onCommitUrgent?.();
  }

  /** Holds commits back until `#gate.release`. Resolves when the writer is idle, and rejects after a failure. */
  async #hold(): Promise<void> {
    this.#gate.hold();
    while (this.#failure === undefined && this.#committing !== undefined && !this.#gate.hasHeldCommit)
      await this.#nextIdle();
    if (this.#failure === undefined) return;
    this.#gate.release();
    throw this.#failure;
  }

  #positionIn(reader: Pick<BackendReader, "get">): AppliedPosition {
    const position = appliedOf(reader);
    if (position === undefined) throw unusable(this.#options.file, "its applied position is not a number");
    return position;
  }

  /** Expires the oldest snapshot and stops all image jobs, because they keep free pages from being reused. */
  #expireReaders(): void {
    this.#snapshots.expireOldest();
    for (const job of this.#exports.jobs.all)
      job.stop(this.#error("SnapshotExpired", "the image kept too much of the file alive"));
  }

  #defragmentHost(): DefragmentHost {
    return {
      renamesOpenFiles: platformOf(process.platform).renamesOpenFiles,
      users: () => this.#users(),
      hold: async () => {
        await this.#rowThread.close();
        await this.#hold();
        await this.#exports.pause();
      },
      release: () => {
        this.#exports.resume();
        this.#gate.release();
      },
      recycle: (chunks) => {
        this.#buffer.log.recycle(chunks);
        this.#trimmer.trimLater();
      },
      switchTo: ({ writer, reader, stats, oldFile }) => {
        const old = this.#users();
        writer.events = this.#events;
        this.#writer = writer;
        this.#reader = reader;
        this.#stats = stats;
        // Without `oldFile`, the copy was closed for the rename and reopened, so it needs the usual verification.
        if (oldFile === undefined) void writer.verify(REST_FACTOR.afterStop);
        // Retire the old file only after the defragmentation has made the rename durable, or has failed the backend.
        const retired = this.#defragmentation?.finished.then(() => retire(old, oldFile, () => !this.#failure));
        this.#retired = Promise.all([this.#retired, retired]).then(() => {});
      },
      fail: (error) => this.#fail(error),
    };
  }

  #users(): FileUsers {
    assert(this.#reader !== undefined, "what is defragmented is open");
    return {
      writer: this.#writer,
      reader: this.#reader,
      jobs: this.#exports.jobs.on(this.#reader),
      snapshots: this.#snapshots,
    };
  }

  get #events(): WriterEvents {
    return { onCommitted: (reply) => this.#finish(reply), onFailure: (error) => this.#fail(error) };
  }

  #check(): LmdbReader {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closed !== undefined) throw this.#error("Poisoned", "the backend is closed");
    assert(this.#reader !== undefined, "the backend is open");
    return this.#reader;
  }

  #checkKey(bucket: BucketName, key: Uint8Array): void {
    if (key.length > 0 && key.length <= MAX_KEY_BYTES) return;
    const problem = `a key of bucket "${bucket}" has ${key.length} bytes; 1 to ${MAX_KEY_BYTES} are possible`;
    throw this.#error("IoFailed", problem);
  }

  #fail(error: StorageError): void {
    if (this.#failure !== undefined) return;
    this.#failure = error;
    for (const wake of this.#wakeIdle.splice(0)) wake();
    if (this.#reader !== undefined) this.#options.onFailure(error);
  }

  #error(code: StorageError["code"], message: string): StorageError {
    return new StorageError(code, `${this.#options.file}: ${message}`, { path: this.#options.file });
  }
}

export type { LmdbBackend };
