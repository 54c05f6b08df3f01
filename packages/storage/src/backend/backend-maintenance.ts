/**
 * Work with the backend that takes its time: images, hashes, defragmentations, and the wait for a commit before them. A received snapshot may
 * put another backend in place meanwhile; who waits goes on over that one, and an image that is being read is read to its end. It owns which
 * backend is the present one, and when the others go.
 */
import { CodedError } from "@quorate/base";
import type { ImageExport } from "./image-protocol.ts";
import type { LmdbBackend } from "./node-lmdb-backend.ts";

/** What is asked of a backend here. */
export type DeskBackend = Pick<
  LmdbBackend,
  "committed" | "flushed" | "defragment" | "exportImage" | "hash" | "whenRead" | "close"
>;

/** What was asked for cannot be done any more: the member has stopped. */
export class StoppedError extends CodedError<{ readonly code: "Stopped" }> {
  override readonly name = "StoppedError";

  constructor(cause?: unknown) {
    super("the backend is closed: the member has stopped", { code: "Stopped" }, cause);
  }
}

type CommitWait = { readonly index: number; readonly settle: () => void };
type Signal = { readonly given: Promise<void>; readonly give: () => void };

export class BackendDesk<B extends DeskBackend> {
  #backend: B;
  #waits: CommitWait[] = [];
  /** Settles when the present backend is no longer that, or closed. */
  #replaced: Signal = signal();
  /** Backends that were replaced, while somebody reads them. */
  readonly #retired = new Map<B, Promise<void>>();
  #isClosed = false;

  constructor(backend: B) {
    this.#backend = backend;
  }

  get backend(): B {
    return this.#backend;
  }

  /** The present backend finished a commit. */
  committed(): void {
    const { index } = this.#backend.committed;
    const reached = this.#waits.filter((wait) => wait.index <= index);
    this.#waits = this.#waits.filter((wait) => wait.index > index);
    for (const { settle } of reached) settle();
  }

  /** Another backend is in place, further on than anybody waits for. The old one is open until `retire`. */
  replace(backend: B): void {
    this.#backend = backend;
    this.committed();
    this.#replaced.give();
    this.#replaced = signal();
  }

  /** Closes a replaced backend once nobody reads an image of it, and then calls `remove`. */
  retire(old: B, remove: () => unknown): void {
    const gone = old
      .whenRead()
      .then(() => old.close())
      .then(async () => void (await remove()))
      .finally(() => this.#retired.delete(old));
    this.#retired.set(old, gone);
  }

  /** The image of everything that is applied up to `index`, and maybe more. @throws StoppedError, StorageError */
  exportImage(index: number): Promise<ImageExport> {
    return this.#run(index, (backend) => backend.exportImage());
  }

  /** @throws StoppedError, StorageError */
  hash(index: number): ReturnType<B["hash"]> {
    return this.#run(index, (backend) => backend.hash()) as ReturnType<B["hash"]>;
  }

  /** What a compaction has removed is still buffered for a moment; without it in the file little would be gained. @throws StoppedError, StorageError */
  async defragment(): Promise<void> {
    await this.#run(0, async (backend) => {
      // Nobody commits to a backend that was replaced.
      await Promise.race([backend.flushed(), this.#replaced.given]);
      if (this.#isClosed) throw new StoppedError();
      await this.#backend.defragment();
    });
  }

  /** Whoever waits is told, whoever reads is cut off, all backends are closed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const { settle } of this.#waits.splice(0)) settle();
    this.#replaced.give();
    await Promise.all([this.#backend, ...this.#retired.keys()].map((backend) => backend.close()));
    await Promise.all(this.#retired.values());
  }

  /** What the replacement of its backend has ended is begun again over the new one. */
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

  /** Commits come within a tenth of a second of what they hold. */
  #whenCommitted(index: number): Promise<void> {
    if (this.#isClosed || this.#backend.committed.index >= index) return Promise.resolve();
    return new Promise((settle) => this.#waits.push({ index, settle }));
  }
}

function signal(): Signal {
  let give = (): void => undefined;
  const given = new Promise<void>((resolve) => {
    give = resolve;
  });
  return { given, give };
}
