/**
 * Starts and controls a thread that exports or hashes a whole backend. The thread produces a chunk only on request, so
 * at most `WINDOW` chunks are in memory, however slow the consumer is.
 */

import { assert, RingQueue, unreachable } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import type { Thread } from "../../node-start-thread.ts";
import { lmdbFailure } from "../lmdb/node-lmdb-file.ts";
import { startLmdbThread } from "../lmdb/node-lmdb-thread.ts";
import type { BackendThread } from "../writer/node-backend-thread.ts";
import type { ImageExport, ImageFormat, ImageJobInit, ImageReply, ImageRequest } from "./image-protocol.ts";

/** How many chunks the thread may produce ahead of the consumer. */
const WINDOW = 8;

/** An export is aborted if no chunk is read for this long, because it keeps LMDB from reusing free pages. */
const MAX_IDLE_MS = 120_000;

type Pinned = ImageReply & { readonly kind: "pinned" };

/**
 * The bbolt image of a closed backend, which is not modified.
 * @throws StorageError
 */
export function exportClosedBackend(file: string): Promise<ImageExport> {
  return new ImageJob({ file, mapSizeBytes: undefined, work: "image" }).image();
}

export class ImageJob {
  readonly #file: string;
  readonly #worker: Thread;
  readonly #chunks = new RingQueue<Uint8Array>(WINDOW);
  /** Resolves when the thread has closed the file. Never rejects. */
  readonly whenEnded: Promise<void>;
  #pinned: Pinned | undefined;
  #byteLength: number | undefined;
  #hash: number | undefined;
  #isWhole = false;
  #failure: StorageError | undefined;
  #hasEnded = false;
  /** Aborts the job if the consumer reads no chunk for `#maxIdleMs`. */
  #idleTimer: NodeJS.Timeout | undefined;
  readonly #maxIdleMs: number;
  /** Wakes the single caller that waits for the thread's next reply. Callers of `pinned` wait in `#wakePinned`. */
  #wake: (() => void) | undefined;
  readonly #wakePinned: (() => void)[] = [];

  /** @param thread an existing thread for the job. Without it, the job starts its own. */
  constructor(init: ImageJobInit, maxIdleMs: number = MAX_IDLE_MS, thread?: BackendThread) {
    this.#file = init.file;
    this.#maxIdleMs = maxIdleMs;
    this.#worker =
      thread?.run({ kind: "image", init }) ??
      startLmdbThread(new URL("./node-image-worker-main.ts", import.meta.url), init);
    this.#worker.on("message", (reply: ImageReply) => this.#take(reply));
    this.#worker.on("error", (error) => this.#fail(lmdbFailure(init.file, "reading", error)));
    this.whenEnded = new Promise((resolve) => {
      this.#worker.on("exit", () => {
        this.#hasEnded = true;
        clearTimeout(this.#idleTimer);
        resolve();
        this.#notify();
      });
    });
  }

  /** Resolves when the thread has opened the commit that it will read, or has failed to. Never rejects. */
  async pinned(): Promise<void> {
    if (this.#pinned !== undefined || this.#hasEnded || this.#failure !== undefined) return;
    await new Promise<void>((resolve) => {
      this.#wakePinned.push(resolve);
    });
  }

  /**
   * Returns the index and term of the last log entry in the commit that the thread reads.
   * @throws StorageError
   */
  async applied(): Promise<Pinned["applied"]> {
    await this.#until(() => this.#pinned !== undefined);
    return this.#view.applied;
  }

  /**
   * Starts the export in this format. Resolves as soon as the image's size is known.
   * @throws StorageError
   */
  async image(format: ImageFormat = "bbolt"): Promise<ImageExport> {
    this.#ask({ kind: "start", format });
    await this.#until(() => this.#byteLength !== undefined);
    const { applied, confState } = this.#view;
    for (let i = 0; i < WINDOW; i++) this.#ask({ kind: "pull" });
    const reason = `no chunk of the image was read for ${this.#maxIdleMs / 1000} s`;
    this.#idleTimer = setTimeout(
      () => this.stop(new StorageError("SnapshotExpired", `${this.#file}: ${reason}`, this.#where)),
      this.#maxIdleMs,
    ).unref();
    const chunks = this.#iterate();
    return { applied, confState, byteLength: this.#byteLength!, chunks, close: () => this.close() };
  }

  /**
   * Returns the hash, and the applied position of the commit that was hashed.
   * @throws StorageError
   */
  async hash(): Promise<{ readonly hash: number; readonly applied: Pinned["applied"] }> {
    await this.#until(() => this.#hash !== undefined);
    return { hash: this.#hash!, applied: this.#view.applied };
  }

  /** Aborts the job, and fails its waiter with the reason. */
  stop(reason: StorageError): void {
    if (this.#hasEnded) return;
    this.#failure ??= reason;
    this.#ask({ kind: "stop" });
    this.#notify();
  }

  /** Ends the job, and waits until the thread has closed the file. */
  async close(): Promise<void> {
    this.stop(new StorageError("Poisoned", `${this.#file}: the image is closed`, this.#where));
    await this.whenEnded;
  }

  async *#iterate(): AsyncGenerator<Uint8Array, void, void> {
    let sent = 0;
    try {
      for (;;) {
        await this.#until(() => this.#chunks.length > 0 || this.#isWhole);
        const chunk = this.#chunks.shift();
        if (chunk === undefined) break;
        this.#ask({ kind: "pull" });
        if (!this.#hasEnded) this.#idleTimer?.refresh();
        sent += chunk.length;
        yield chunk;
      }
      assert(sent === this.#byteLength, "an image is as long as its plan");
    } finally {
      await this.close();
    }
  }

  async #until(isThere: () => boolean): Promise<void> {
    while (!isThere()) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#hasEnded)
        throw new StorageError("IoFailed", `${this.#file}: the thread that read it has ended`, this.#where);
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
    if (this.#failure !== undefined) throw this.#failure;
  }

  #take(reply: ImageReply): void {
    switch (reply.kind) {
      case "pinned":
        this.#pinned = reply;
        break;
      case "planned":
        this.#byteLength = reply.byteLength;
        break;
      case "chunk":
        assert(this.#chunks.push(reply.bytes), "no more chunks come than were pulled");
        break;
      case "end":
        this.#isWhole = true;
        break;
      case "hash":
        this.#hash = reply.hash;
        break;
      case "failed":
        this.#fail(new StorageError(reply.code, reply.message, this.#where));
        return;
      default:
        unreachable(reply);
    }
    this.#notify();
  }

  #fail(error: StorageError): void {
    this.#failure ??= error;
    this.#notify();
  }

  #notify(): void {
    for (const wake of this.#wakePinned.splice(0)) wake();
    this.#wake?.();
  }

  #ask(request: ImageRequest): void {
    this.#worker.postMessage(request);
  }

  get #view(): Pinned {
    assert(this.#pinned !== undefined, "the view is taken before anything is read from it");
    return this.#pinned;
  }

  get #where(): { readonly path: string } {
    return { path: this.#file };
  }
}
