/** Starts and controls a backend's writer. At most one failure is reported, after which the writer closes its file. */

import { unreachable } from "@quorate/base";
import { StorageError } from "../../errors.ts";
import { startInline, type Thread } from "../../node-start-thread.ts";
import type { Chunk } from "../buffer/change-log.ts";
import { lmdbFailure } from "../lmdb/node-lmdb-file.ts";
import {
  type BackendReply,
  type BackendRequest,
  type BackendStats,
  type BackendWriterInit,
  isSmallFile,
} from "./backend-protocol.ts";
import { BackendThread } from "./node-backend-thread.ts";
import { serveWriter } from "./node-writer-server.ts";

export type Committed = BackendReply & { readonly kind: "committed" };

/** The listener of an open writer. */
export type WriterEvents = {
  readonly onCommitted: (reply: Committed) => void;
  /** Called instead of `onCommitted` while the writer is still copying another backend. */
  readonly onFollowed?: (chunks: Chunk[]) => void;
  readonly onFailure: (error: StorageError) => void;
};

export class WriterThread {
  /** The listener. The backend replaces it when it takes over the writer of a defragmented copy. */
  events: WriterEvents;
  /** The file's statistics once it is open. Rejects if it cannot be opened. */
  readonly whenOpen: Promise<BackendStats>;
  /** Resolves when the thread has closed the file. Never rejects. */
  readonly whenClosed: Promise<void>;
  /** Whether all of the file has been verified. */
  isVerified = false;
  readonly #file: string;
  /** Undefined if the writer runs on its owner's thread. */
  readonly #thread: BackendThread | undefined;
  readonly #worker: Thread;
  /** The size of the file, plus the size of the changes that are being committed. */
  #sizeBytes = 0;
  #settleOpen: { resolve: (stats: BackendStats) => void; reject: (error: StorageError) => void } | undefined;
  #verified: Promise<void> | undefined;
  #settleVerified: (() => void) | undefined;
  #hasFailed = false;
  #isClosing = false;

  /** @param thread an existing thread for the writer. Without it, the writer starts its own. */
  constructor(init: BackendWriterInit, events: WriterEvents, thread?: BackendThread) {
    this.events = events;
    this.#file = init.file;
    this.whenOpen = new Promise((resolve, reject) => {
      this.#settleOpen = { resolve, reject };
    });
    this.#thread = init.isDisposable || init.isInline ? undefined : (thread ?? new BackendThread());
    this.#worker = this.#thread?.run({ kind: "writer", init }) ?? startInline((port) => serveWriter(port, init));
    this.#worker.on("message", (reply: BackendReply) => this.#take(reply));
    this.#worker.on("error", (error) => this.#fail(lmdbFailure(init.file, "writing to", error)));
    this.whenClosed = new Promise((resolve) => {
      this.#worker.on("exit", () => {
        const isEarly = !this.#isClosing || this.#settleOpen !== undefined;
        if (isEarly)
          this.#fail(new StorageError("Poisoned", `${init.file}: the backend's writer has ended`, { path: init.file }));
        resolve();
      });
    });
  }

  /** The writer's thread, if the file is so small that a job on all of it delays commits only briefly. */
  get jobThread(): BackendThread | undefined {
    return isSmallFile(this.#sizeBytes) && this.#thread?.isEnding === false ? this.#thread : undefined;
  }

  /** Writes these changes in one transaction. `onCommitted` follows, in order. */
  commit(chunks: Chunk[]): void {
    for (const { length } of chunks) this.#sizeBytes += length;
    this.#ask(
      { kind: "commit", chunks },
      chunks.map(({ bytes }) => bytes.buffer),
    );
  }

  /**
   * Verifies the pages that were not checked at opening, and reports damage to `onFailure`. Resolves when that is done,
   * or when the writer has closed.
   */
  verify(restFactor: number): Promise<void> {
    this.#verified ??= new Promise((resolve) => {
      this.#settleVerified = resolve;
      void this.whenClosed.then(resolve);
      if (!this.#isClosing) this.#ask({ kind: "verify", restFactor });
    });
    return this.#verified;
  }

  renamed(file: string): void {
    this.#ask({ kind: "renamed", file });
  }

  /** Finishes the pending requests and closes the file. A failed writer closes it by itself. */
  close(): Promise<void> {
    if (!this.#isClosing) this.#ask({ kind: "close" });
    this.#isClosing = true;
    return this.whenClosed;
  }

  #take(reply: BackendReply): void {
    if ("stats" in reply) this.#sizeBytes = reply.stats.sizeBytes;
    switch (reply.kind) {
      case "verified":
        this.isVerified = true;
        this.#settleVerified?.();
        return;
      case "opened":
        this.isVerified = reply.isVerified;
        this.#settleOpen?.resolve(reply.stats);
        this.#settleOpen = undefined;
        return;
      case "committed":
        this.events.onCommitted(reply);
        return;
      case "followed":
        this.events.onFollowed?.(reply.chunks);
        return;
      case "failed":
        this.#fail(new StorageError(reply.code, reply.message, { path: this.#file }));
        return;
      case "closed":
        return;
      default:
        unreachable(reply);
    }
  }

  #fail(error: StorageError): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    const open = this.#settleOpen;
    this.#settleOpen = undefined;
    if (open === undefined) this.events.onFailure(error);
    else open.reject(error);
  }

  #ask(request: BackendRequest, transfer: ArrayBuffer[] = []): void {
    this.#worker.postMessage(request, transfer);
  }
}
