/** Tracks the running exports and hashes of a backend, limits their number, and chooses the thread of each. */
import { StorageError } from "../errors.ts";
import type { ImageJobInit } from "./image-protocol.ts";
import type { BackendThread } from "./node-backend-thread.ts";
import { ImageJob } from "./node-image-job.ts";
import type { LmdbReader } from "./node-lmdb-reader.ts";

/** The limit of concurrent jobs. Each holds a read transaction, and may have its own thread. */
const MAX_JOBS = 4;

export class ImageJobs {
  /** Each job with the reader of its file. A job continues on the old file after a defragmentation. */
  readonly #running = new Map<ImageJob, LmdbReader>();

  get all(): ImageJob[] {
    return [...this.#running.keys()];
  }

  /** Returns the jobs that read the same file as `reader`. */
  on(reader: LmdbReader): ImageJob[] {
    return this.all.filter((job) => this.#running.get(job) === reader);
  }

  /**
   * Starts a job on the file of `reader`.
   * @param thread the writer's thread, if jobs may use it.
   * @throws StorageError `SnapshotExpired` at the limit
   */
  start(init: ImageJobInit, reader: LmdbReader, thread: BackendThread | undefined): ImageJob {
    const { file: path, isBackground } = init;
    if (this.#running.size >= MAX_JOBS)
      throw new StorageError("SnapshotExpired", `${path}: ${MAX_JOBS} images are already in progress`, { path });
    // A background job needs its own thread, because a thread cannot raise its priority again.
    const job = thread === undefined || isBackground === true ? new ImageJob(init) : startOn(thread, init, reader);
    this.#running.set(job, reader);
    void job.whenEnded.then(() => this.#running.delete(job));
    return job;
  }
}

/** The existing reader holds the job's read transaction, so that the job opens no LMDB handle on a lasting thread. */
function startOn(thread: BackendThread, init: ImageJobInit, reader: LmdbReader): ImageJob {
  const transaction = reader.pin();
  const job = new ImageJob({ ...init, mapSizeBytes: undefined }, undefined, thread);
  void job.whenEnded.then(() => reader.unpin(transaction));
  return job;
}
