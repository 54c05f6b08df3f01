/**
 * Runs long operations on the backend: exporting an image (a full copy), hashing and defragmenting. Each operation
 * first waits until the backend has committed the changes that the operation needs.
 *
 * A received snapshot can replace the backend at any time. Waiting operations then use the new backend, while a running
 * export finishes on the old backend. This class tracks the current backend, and closes each replaced backend.
 */
import { CodedError } from "@quorate/base";
import type { ImageExport } from "./export/image-protocol.ts";
import type { LmdbBackend } from "./node-lmdb-backend.ts";

/** The part of a backend that maintenance uses. */
export type MaintainedBackend = Pick<
  LmdbBackend,
  "committed" | "expediteCommit" | "flushed" | "defragment" | "exportImage" | "hash" | "whenRead" | "close"
>;

/** The member stopped before the work was done. */
export class StoppedError extends CodedError<{ readonly code: "Stopped" }> {
  override readonly name = "StoppedError";

  constructor(cause?: unknown) {
    super("the backend is closed: the member has stopped", { code: "Stopped" }, cause);
  }
}

type CommitWait = { readonly index: number; readonly settle: () => void };

export class BackendMaintenance<B extends MaintainedBackend> {
  #backend: B;
  #waits: CommitWait[] = [];
  /** Resolves when the current backend is replaced or closed. */
  #replaced = Promise.withResolvers<void>();
  /** Replaced backends that still have readers. */
  readonly #retired = new Map<B, Promise<void>>();
  #isClosed = false;

  constructor(backend: B) {
    this.#backend = backend;
  }

  get backend(): B {
    return this.#backend;
  }

  /** Called when the current backend has finished a commit. */
  committed(): void {
    const { index } = this.#backend.committed;
    const reached = this.#waits.filter((wait) => wait.index <= index);
    this.#waits = this.#waits.filter((wait) => wait.index > index);
    for (const { settle } of reached) settle();
    // The expedited commit may have started before the awaited entry was applied.
    if (this.#waits.length > 0) this.#backend.expediteCommit();
  }

  /**
   * Switches to a new backend, which must already include every log index that pending work waits for. The old backend
   * stays open until `retire`.
   */
  replace(backend: B): void {
    this.#backend = backend;
    this.committed();
    this.#replaced.resolve();
    this.#replaced = Promise.withResolvers();
  }

  /** Closes a replaced backend after its last reader is done, and then calls `remove`. */
  retire(old: B, remove: () => unknown): void {
    const gone = old
      .whenRead()
      .then(() => old.close())
      .then(async () => void (await remove()))
      .finally(() => this.#retired.delete(old));
    this.#retired.set(old, gone);
  }

  /**
   * Exports an image (a full copy of the backend) that includes the log entries up to at least `index`.
   * @throws StoppedError, StorageError
   */
  exportImage(index: number): Promise<ImageExport> {
    return this.#run(index, (backend) => backend.exportImage());
  }

  /** @throws StoppedError, StorageError */
  hash(index: number): ReturnType<B["hash"]> {
    return this.#run(index, (backend) => backend.hash()) as ReturnType<B["hash"]>;
  }

  /**
   * Defragments the backend. It first waits for a commit, because the buffered deletions of a compaction free no space
   * until they are committed.
   * @throws StoppedError, StorageError
   */
  async defragment(): Promise<void> {
    await this.#run(0, async (backend) => {
      // Stop waiting if the backend is replaced, because the old backend will never commit again.
      await Promise.race([backend.flushed(), this.#replaced.promise]);
      if (this.#isClosed) throw new StoppedError();
      await this.#backend.defragment();
    });
  }

  /** Fails waiting work, aborts readers and closes all backends. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { settle } of this.#waits.splice(0)) settle();
    this.#replaced.resolve();
    await Promise.all([this.#backend, ...this.#retired.keys()].map((backend) => backend.close()));
    await Promise.all(this.#retired.values());
  }

  /**
   * Runs `work` once the backend has committed entry `index`. If the work fails and a snapshot has replaced the backend
   * meanwhile, it is retried on the new backend.
   */
  async #run<T>(index: number, work: (backend: B) => Promise<T>): Promise<T> {
    for (;;) {
      await this.#whenCommitted(index);
      if (this.#isClosed) throw new StoppedError();
      const backend = this.#backend;
      try {
        return await work(backend);
      } catch (error) {
        if (this.#isClosed) throw new StoppedError(error);
        if (backend === this.#backend) throw error;
      }
    }
  }

  #whenCommitted(index: number): Promise<void> {
    if (this.#isClosed || this.#backend.committed.index >= index) return Promise.resolve();
    this.#backend.expediteCommit();
    return new Promise((settle) => this.#waits.push({ index, settle }));
  }
}
