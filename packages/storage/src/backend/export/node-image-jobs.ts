/** Tracks the running exports and hashes of a backend, limits their number, and chooses the thread of each. */
import { StorageError } from "../../errors.ts";
import type { LmdbReader } from "../lmdb/node-lmdb-reader.ts";
import type { BackendThread } from "../writer/node-backend-thread.ts";
import type { ImageJobInit } from "./image-protocol.ts";
import { ImageJob } from "./node-image-job.ts";

/** Clients have a limit of their own, so that slow downloads cannot keep the member from sending a peer a snapshot. */
type JobUser = "client" | "member";

/** The default user is a client. */
export type JobOptions = Pick<ImageJobInit, "isBackground"> & { readonly user?: JobUser };

/** The limit of concurrent jobs for each user. A job holds a read transaction, and may need a thread and 20 MB. */
const MAX_JOBS = 8;

export class ImageJobs {
  /** Each job with the reader of its file. A job continues on the old file after a defragmentation. */
  readonly #running = new Map<ImageJob, { readonly reader: LmdbReader; readonly user: JobUser }>();

  get all(): ImageJob[] {
    return [...this.#running.keys()];
  }

  /** Returns the jobs that read the same file as `reader`. */
  on(reader: LmdbReader): ImageJob[] {
    return this.all.filter((job) => this.#running.get(job)?.reader === reader);
  }

  /**
   * Starts a job on the file of `reader`.
   * @param thread the writer's thread, if jobs may use it.
   * @throws StorageError `SnapshotExpired` at the limit
   */
  start(request: ImageJobInit & JobOptions, reader: LmdbReader, thread: BackendThread | undefined): ImageJob {
    const { user = "client", ...init } = request;
    const { file: path, isBackground } = init;
    if ([...this.#running.values()].filter((job) => job.user === user).length >= MAX_JOBS) {
      const message = `${MAX_JOBS} snapshots or hashes are already in progress; try again later`;
      throw new StorageError("SnapshotExpired", message, { path });
    }
    // A background job needs its own thread, because a thread cannot raise its priority again.
    const job = thread === undefined || isBackground === true ? new ImageJob(init) : startOn(thread, init, reader);
    this.#running.set(job, { reader, user });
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
