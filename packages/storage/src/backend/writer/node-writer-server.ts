/**
 * Serves a backend's writer on a message port. The server commits batches of changes in order, and replies when each
 * batch is durable. It verifies the file between commits, and stops at the first failure. For a defragmentation, the
 * server starts by copying the original backend, including any commits that the original receives during the copy.
 */
import { dirname } from "node:path";
import type { MessagePort } from "node:worker_threads";
import { assert, unreachable } from "@quorate/base";
import { isRoomFor } from "../../node-disk-room.ts";
import type { Chunk } from "../buffer/change-log.ts";
import { lmdbFailure } from "../lmdb/node-lmdb-file.ts";
import { BackendCopy } from "../rebuild/node-backend-copy.ts";
import type { BackendReply, BackendRequest, BackendWriterInit } from "./backend-protocol.ts";
import { BackendWriter } from "./node-backend-writer.ts";
import { markSuspect } from "./node-verification.ts";

const MS = 1_000;
/** How often a commit is retried on a full disk. */
const SPACE_POLL_MS = 100;
/** A commit starts only if the disk has this much free space in addition to twice the size of its changes. */
const SPARE_BYTES = 4 * 1024 * 1024;
/** How long a step of the verification may delay a commit. */
const VERIFY_STEP_MS = 5;

/** Closes the port when the writer has closed or failed. */
export function serveWriter(port: MessagePort, init: BackendWriterInit): void {
  void new WriterServer(port, init).open();
}

class WriterServer {
  readonly #port: MessagePort;
  readonly #init: BackendWriterInit;
  #file: string;
  #writer: BackendWriter | undefined;
  #copy: BackendCopy | undefined;
  #isClosing = false;
  #hasFailed = false;
  #verifyTimer: NodeJS.Timeout | undefined;

  constructor(port: MessagePort, init: BackendWriterInit) {
    this.#port = port;
    this.#init = init;
    this.#file = init.file;
    port.on("message", (request: BackendRequest) => this.#take(request));
  }

  async open(): Promise<void> {
    const { file, mapSizeBytes, copyOf, isDisposable } = this.#init;
    try {
      if (copyOf !== undefined) this.#copy = new BackendCopy(file, copyOf, mapSizeBytes);
      this.#writer = await (this.#copy?.run() ?? BackendWriter.open(file, mapSizeBytes, isDisposable));
      this.#copy = undefined;
    } catch (error) {
      this.#fail(copyOf === undefined ? "opening" : "copying to", error);
      return;
    }
    if (this.#isClosing) this.#close(this.#writer);
    else this.#reply({ kind: "opened", stats: this.#writer.stats, isVerified: this.#writer.isVerified });
  }

  #take(request: BackendRequest): void {
    if (this.#hasFailed) return;
    const writer = this.#writer;
    if (request.kind === "close") {
      this.#isClosing = true;
      clearTimeout(this.#verifyTimer);
      this.#copy?.stop();
      if (writer !== undefined) this.#close(writer);
      return;
    }
    if (request.kind === "commit" && writer === undefined) {
      this.#copy?.follow(request.chunks);
      this.#reply({ kind: "followed", chunks: request.chunks });
      return;
    }
    assert(writer !== undefined, "nothing else is asked of a writer before it is open");
    switch (request.kind) {
      case "commit":
        this.#commit(writer, request.chunks);
        return;
      case "renamed":
        this.#file = request.file;
        writer.renamed(request.file);
        return;
      case "verify":
        this.#verify(writer, request.restFactor);
        return;
      default:
        unreachable(request);
    }
  }

  #commit(writer: BackendWriter, chunks: Chunk[]): void {
    const bytes = chunks.reduce((sum, { length }) => sum + length, 0);
    // A failed commit is fatal, so wait until the disk has space. If the writer is closed meanwhile, the commit is
    // abandoned. That is safe because the WAL can restore the changes.
    if (!isRoomFor(2 * bytes, dirname(this.#file), SPARE_BYTES)) {
      setTimeout(() => this.#isClosing || this.#hasFailed || this.#commit(writer, chunks), SPACE_POLL_MS);
      return;
    }
    const startedMs = performance.now();
    try {
      writer.commit(chunks);
    } catch (error) {
      this.#fail("a commit to", error);
      return;
    }
    this.#reply({ kind: "committed", chunks, stats: writer.stats, seconds: (performance.now() - startedMs) / MS });
  }

  #verify(writer: BackendWriter, restFactor: number): void {
    const untilMs = performance.now() + VERIFY_STEP_MS;
    try {
      writer.verify(() => performance.now() >= untilMs);
    } catch (error) {
      this.#fail("verifying", error);
      return;
    }
    if (writer.isVerified) this.#reply({ kind: "verified" });
    else this.#verifyTimer = setTimeout(() => this.#verify(writer, restFactor), restFactor * VERIFY_STEP_MS);
  }

  #close(writer: BackendWriter): void {
    writer.close().then(
      () => {
        this.#reply({ kind: "closed" });
        this.#port.close();
      },
      (error: unknown) => this.#fail("closing", error),
    );
  }

  #fail(doing: string, error: unknown): void {
    const { code, message } = lmdbFailure(this.#file, doing, error);
    clearTimeout(this.#verifyTimer);
    if (code === "Corrupt" && this.#writer?.isVerified === false) markSuspect(this.#file);
    this.#hasFailed = true;
    this.#reply({ kind: "failed", code, message });
    // LMDB closes a thread's files when the thread exits, but this thread may continue with other tasks.
    const closePort = (): void => this.#port.close();
    Promise.resolve(this.#writer?.close()).then(closePort, closePort);
  }

  #reply(message: BackendReply): void {
    const transfer = "chunks" in message ? message.chunks.map(({ bytes }) => bytes.buffer) : [];
    this.#port.postMessage(message, transfer);
  }
}
