/**
 * Serves WAL requests on a message port. The server opens the storage, runs the steps that log-work.ts chooses, and
 * sends the replies. It normally runs on the storage thread. If the data need not outlive the process, the server can
 * run on the member's own thread instead.
 */
import type { MessagePort } from "node:worker_threads";
import { type Disk, hasCode, type Logger, messageOf } from "@quorate/base";
import { StorageError, type StorageErrorCode } from "./errors.ts";
import { type DiskStep, LogWork } from "./log-work.ts";
import { MemberStorage, type Restored, readMemberStorage } from "./member-storage.ts";
import { createUnsyncedDisk } from "./node-disk.ts";
import type { DiskTimes, StorageReply, StorageRequest, StorageThreadInit } from "./storage-protocol.ts";

const MS = 1_000;

export class LogServer {
  readonly storage: MemberStorage;
  readonly #work: LogWork;
  readonly #times = new Times();

  /**
   * Opens the storage, and replies with what it holds.
   * @throws StorageError
   */
  constructor(port: MessagePort, disk: Disk, init: StorageThreadInit) {
    const reply = (message: StorageReply, transfer: ArrayBuffer[] = []): void => port.postMessage(message, transfer);
    this.storage = new MemberStorage(disk, { ...init, logger: portLogger(port) });
    const { restored } = this.storage;
    reply({ kind: "opened", restored }, buffersOf(restored));
    this.#work = new LogWork(
      this.storage,
      () => performance.now(),
      (done) => {
        const { stats } = this.storage;
        if (done.kind === "read") return reply(done, done.batch?.pieces.map(bufferOf));
        if (done.kind === "snapshotSaved") return reply({ ...done, stats });
        const { write, sync } = this.#times.take();
        reply([done.id, write, sync, stats.fsyncs, stats.bytes, stats.entries, stats.saves]);
      },
    );
  }

  get isClosed(): boolean {
    return this.#work.isClosed;
  }

  /**
   * Runs one step, and returns false if there was none.
   * @param take returns all pending requests.
   */
  step(take: () => readonly StorageRequest[]): boolean {
    const step = this.#work.next(take);
    if (step !== undefined) this.#times.measure(step);
    return step !== undefined;
  }
}

/**
 * Serves WAL requests on the calling thread. That thread must not wait for the disk, so nothing is synced, and a write
 * to a full disk fails at once.
 */
export function serveLogUnsynced(port: MessagePort, init: StorageThreadInit): void {
  try {
    const server = new LogServer(port, createUnsyncedDisk(), init);
    port.on("message", (request: StorageRequest) => {
      const pending = [request];
      try {
        while (server.step(() => pending.splice(0)));
        if (server.isClosed) port.close();
      } catch (error) {
        // Close the files explicitly. A worker's files are closed when it exits, but this code has no worker.
        closeQuietly(server.storage);
        endWithFailure(port, init, error);
      }
    });
  } catch (error) {
    endWithFailure(port, init, error);
  }
}

/** Replies with what the storage holds, without opening it for writing. */
export function endWithContent(port: MessagePort, disk: Disk, init: StorageThreadInit): void {
  const restored = readMemberStorage(disk, { ...init, logger: portLogger(port) });
  port.postMessage({ kind: "opened", restored } satisfies StorageReply, buffersOf(restored));
  port.close();
}

export function endWithFailure(port: MessagePort, { dir }: StorageThreadInit, error: unknown): void {
  const failed: StorageReply = { kind: "failed", message: messageOf(error), code: codeOf(error), path: dir.root };
  port.postMessage(failed);
  port.close();
}

export function portLogger(port: MessagePort): Logger {
  const at = (level: "debug" | "info" | "warn" | "error") => (line: string) =>
    port.postMessage({ kind: "log", level, line } satisfies StorageReply);
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

function closeQuietly(storage: MemberStorage): void {
  try {
    storage.close();
  } catch {
    // The first failure is the one to report.
  }
}

/** Returns the buffers of the restored entries, so that they can be transferred to the main thread without a copy. */
function buffersOf({ entries }: Restored): ArrayBuffer[] {
  const buffers = new Set<ArrayBuffer>();
  for (const { data } of entries) if (data !== undefined && data.length > 0) buffers.add(bufferOf(data));
  return [...buffers];
}

function bufferOf(bytes: Uint8Array): ArrayBuffer {
  return bytes.buffer as ArrayBuffer;
}

/** Adds up the time that appends have spent in writes and syncs since the last `take`. */
class Times {
  #write: number | undefined;
  #sync: number | undefined;

  measure({ kind, write, sync, done }: DiskStep): void {
    const writeSeconds = timed(write);
    const syncSeconds = sync === undefined ? undefined : timed(sync);
    if (kind === "append") {
      this.#write = (this.#write ?? 0) + writeSeconds;
      if (syncSeconds !== undefined) this.#sync = (this.#sync ?? 0) + syncSeconds;
    }
    done();
  }

  take(): DiskTimes {
    const times = { write: this.#write, sync: this.#sync };
    this.#write = undefined;
    this.#sync = undefined;
    return times;
  }
}

/** How long a piece of work took, in seconds. */
function timed(work: () => void): number {
  const startedMs = performance.now();
  work();
  return (performance.now() - startedMs) / MS;
}

function codeOf(error: unknown): StorageErrorCode {
  return error instanceof StorageError ? error.code : hasCode(error, "Poisoned") ? "Poisoned" : "IoFailed";
}
