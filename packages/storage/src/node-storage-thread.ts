/** Starts the storage thread, which writes the WAL, and wraps its requests and replies in promises. */

import type { Cancel, Logger } from "@quorate/base";
import { AppendSlot } from "./append-slot.ts";
import type { DataDir } from "./data-dir.ts";
import type { DurableStorage } from "./durable-storage.ts";
import { StorageError, type StorageErrorCode } from "./errors.ts";
import { LogRequests } from "./log-requests.ts";
import type { Restored } from "./member-storage.ts";
import { useNativeCrc32c } from "./node-crc32c.ts";
import { serveLogUnsynced } from "./node-log-server.ts";
import { startInline, startThread, type Thread } from "./node-start-thread.ts";
import type { LogObserver } from "./observer.ts";
import type { DoneReply, StorageReply, StorageRequest, StorageThreadInit } from "./storage-protocol.ts";
import { SEGMENT_SIZE_BYTES } from "./wal/segment.ts";
import type { WalOptions, WalStats } from "./wal/wal.ts";

const KEEP_SEGMENTS = 5;
const KEEP_SNAPSHOTS = 5;

export type StorageThreadOptions = WalOptions & {
  readonly dir: DataDir;
  readonly metadata: Uint8Array;
  readonly logger: Logger;
  /** Snapshot files that are kept; Infinity for all. etcd's --max-snapshots. */
  readonly keepSnapshots?: number;
  /** If true, a write to a full disk waits for space instead of failing, until `endWaits` is called. */
  readonly waitsForRoom?: boolean;
  /** Only a snapshot below this index is used. */
  readonly snapshotBefore?: number | undefined;
  /** See `MemberStorageOptions`. */
  readonly hasBackend?: boolean;
  readonly observer?: LogObserver;
  /** The data is thrown away with the process. It is written on the calling thread, and never synced. */
  readonly isDisposable?: boolean | undefined;
};

/**
 * Opens or starts a member's storage on a thread of its own.
 * @throws StorageError as MemberStorage does.
 */
export function startStorageThread(options: StorageThreadOptions): Promise<DurableStorage> {
  return newThread(options, false).opened();
}

/**
 * Reads a stopped member's storage on a thread of its own, and changes nothing on disk.
 * @throws StorageError as MemberStorage does.
 */
export async function readStorageOnThread(
  options: Pick<StorageThreadOptions, "dir" | "logger" | "snapshotBefore">,
): Promise<Restored> {
  return (await newThread({ ...options, metadata: new Uint8Array(0) }, true).opened()).restored;
}

function newThread(options: StorageThreadOptions, isReadOnly: boolean): StorageThread {
  // This speeds up the checksums that the calling thread computes, such as those of HashKV.
  useNativeCrc32c();
  const signal = new Int32Array(new SharedArrayBuffer(2 * Int32Array.BYTES_PER_ELEMENT));
  const init: StorageThreadInit = {
    dir: options.dir,
    metadata: options.metadata,
    segmentSizeBytes: options.segmentSizeBytes ?? SEGMENT_SIZE_BYTES,
    keepSegments: options.keepSegments ?? KEEP_SEGMENTS,
    keepSnapshots: options.keepSnapshots ?? KEEP_SNAPSHOTS,
    waitsForRoom: options.waitsForRoom ?? false,
    snapshotBefore: options.snapshotBefore,
    hasBackend: options.hasBackend ?? false,
    isReadOnly,
    signal,
    slot: new AppendSlot().memory,
  };
  const worker = options.isDisposable
    ? startInline((port) => serveLogUnsynced(port, init))
    : startThread(new URL("./node-storage-worker-main.ts", import.meta.url), { workerData: init });
  return new StorageThread(worker, init, options);
}

class StorageThread {
  readonly #worker: Thread;
  readonly #signal: Int32Array<SharedArrayBuffer>;
  /** Undefined if the storage runs on the calling thread, where all requests are passed as messages. */
  readonly #slot: AppendSlot | undefined;
  readonly #wake = (): void => void Atomics.notify(this.#signal, 0);
  readonly #logger: Logger;
  readonly #observer: LogObserver | undefined;
  readonly #requests: LogRequests;
  readonly #opened: Promise<Restored>;
  /** Resolves when the thread has exited after a close, and so has released its file descriptors. */
  readonly #exited: Promise<unknown>;
  #settleOpened: { resolve: (restored: Restored) => void; reject: (error: StorageError) => void } | undefined;
  #stats: WalStats = { fsyncs: 0, bytes: 0, entries: 0, saves: 0 };

  constructor(worker: Thread, { signal, slot }: StorageThreadInit, options: StorageThreadOptions) {
    const { logger, dir, observer, isDisposable } = options;
    this.#worker = worker;
    this.#signal = signal;
    this.#slot = isDisposable ? undefined : new AppendSlot(slot);
    this.#logger = logger;
    this.#observer = observer;
    const failure = (code: StorageErrorCode, message: string, cause?: Error): StorageError =>
      new StorageError(code, message, { path: dir.root }, cause);
    this.#requests = new LogRequests({
      post: (request) => this.#post(request),
      timers,
      onFull: () => this.#fail(failure("IoFailed", "too many storage requests are waiting")),
    });
    this.#opened = new Promise((resolve, reject) => {
      this.#settleOpened = { resolve, reject };
    });
    // Avoid an unhandled rejection if opening fails before it is awaited. A later await still gets the error.
    this.#opened.catch(() => {});
    worker.on("message", (reply: StorageReply) => this.#take(reply));
    worker.on("error", (error: Error) =>
      this.#fail(failure("IoFailed", `the storage thread failed: ${error.message}`, error)),
    );
    this.#exited = new Promise((resolve) => worker.once("exit", resolve));
    worker.on("exit", () => this.#fail(failure("Poisoned", "the storage thread has ended")));
  }

  async opened(): Promise<DurableStorage> {
    const restored = await this.#opened;
    const requests = this.#requests.promised();
    return {
      ...requests,
      restored,
      dropRestoredEntries: () => void Object.assign(restored, { entries: [] }),
      endWaits: () => {
        Atomics.store(this.#signal, 1, 1);
        Atomics.notify(this.#signal, 1);
      },
      stats: () => this.#stats,
      close: async () => {
        await requests.close();
        await this.#exited;
      },
    };
  }

  #post(request: StorageRequest): void {
    if (request.kind === "append") {
      if (!this.#slot?.offer(request)) {
        const bytes = transferable(request.batch.bytes);
        this.#worker.postMessage({ ...request, batch: { ...request.batch, bytes } }, [bytes.buffer as ArrayBuffer]);
      }
    } else if (request.kind === "saveSnapshot" && request.data !== undefined) {
      const data = transferable(request.data);
      this.#worker.postMessage({ ...request, data }, [data.buffer as ArrayBuffer]);
    } else this.#worker.postMessage(request);
    Atomics.add(this.#signal, 0, 1);
    // Wake the storage thread in a microtask, so that the caller can send its raft messages first. The woken thread may
    // preempt this thread on the same CPU core, which would delay those messages.
    void Promise.resolve().then(this.#wake);
  }

  #take(reply: StorageReply): void {
    if (Array.isArray(reply)) return this.#done(reply);
    switch (reply.kind) {
      case "opened":
        this.#settleOpened?.resolve(reply.restored);
        return;
      case "read":
        this.#requests.take(reply);
        return;
      case "snapshotSaved":
        this.#stats = reply.stats;
        this.#observer?.snapshotSaved(reply.seconds);
        this.#requests.take(reply);
        return;
      case "failed":
        this.#fail(new StorageError(reply.code, reply.message, { path: reply.path }));
        return;
      case "log":
        this.#logger[reply.level](reply.line);
    }
  }

  #done([id, write, sync, fsyncs, bytes, entries, saves]: DoneReply): void {
    this.#stats = { fsyncs, bytes, entries, saves };
    if (write !== undefined) this.#observer?.written(write);
    if (sync !== undefined) this.#observer?.synced(sync);
    this.#requests.take({ kind: "done", id });
  }

  #fail(error: StorageError): void {
    this.#settleOpened?.reject(error);
    this.#requests.fail(error);
  }
}

const timers = {
  after: (ms: number, wake: () => void): Cancel => {
    const timer = setTimeout(wake, ms).unref();
    return () => clearTimeout(timer);
  },
};

/** Copies `bytes` if they are only part of a buffer, because a transfer to a thread moves the whole buffer. */
function transferable(bytes: Uint8Array): Uint8Array {
  return bytes.length > 0 && bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
}
