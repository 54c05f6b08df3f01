/**
 * The storage thread: it alone touches the files of a member. It sleeps on a shared signal instead of in an event loop,
 * so that a request costs one wake-up. log-work.ts decides what it does, and in which order.
 */
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import { assert, hasCode, type Logger, messageOf } from "@quorate/base";
import { AppendSlot } from "./append-slot.ts";
import { StorageError, type StorageErrorCode } from "./errors.ts";
import { type DiskStep, LogWork } from "./log-work.ts";
import { MemberStorage, type Restored } from "./member-storage.ts";
import { useNativeCrc32c } from "./node-crc32c.ts";
import { createNodeDisk } from "./node-disk.ts";
import { isRoomFor } from "./node-disk-room.ts";
import type { DiskTimes, StorageReply, StorageRequest, StorageThreadInit } from "./storage-protocol.ts";

const MS = 1_000;
/** How often a write is retried on a full disk. */
const SPACE_POLL_MS = 100;
const TELL_AGAIN_MS = 60_000;
/** Space is preallocated only while this much stays free. */
const SPARE_BYTES = 64 * 1024 * 1024;

function main(port: MessagePort, init: StorageThreadInit): void {
  const reply = (message: StorageReply): void => port.postMessage(message);
  const logger = portLogger(reply);
  let isOpen = false;
  let toldMs = Number.NEGATIVE_INFINITY;
  // A start on a full disk fails. Later a full disk acts as a slow one: nothing is acknowledged until it is written.
  const awaitRoom = (): boolean => {
    if (!isOpen || !init.waitsForRoom || Atomics.load(init.signal, 1) !== 0) return false;
    if (performance.now() - toldMs > TELL_AGAIN_MS) {
      logger.error(`no space is left in ${init.dir.root}: writes wait until there is`);
      toldMs = performance.now();
    }
    Atomics.wait(init.signal, 1, 0, SPACE_POLL_MS);
    return true;
  };
  try {
    const storage = new MemberStorage(createNodeDisk(awaitRoom), { ...init, logger });
    isOpen = true;
    const { restored } = storage;
    port.postMessage({ kind: "opened", restored } satisfies StorageReply, buffersOf(restored));
    serve(port, init, storage, reply);
  } catch (error) {
    reply({ kind: "failed", message: messageOf(error), code: codeOf(error), path: init.dir.root });
  }
  port.close();
}

/** The memory of the entries, which is transferred because this thread does not need it. */
function buffersOf({ entries }: Restored): ArrayBuffer[] {
  const buffers = new Set<ArrayBuffer>();
  for (const { data } of entries) if (data !== undefined && data.length > 0) buffers.add(bufferOf(data));
  return [...buffers];
}

function bufferOf(bytes: Uint8Array): ArrayBuffer {
  return bytes.buffer as ArrayBuffer;
}

function serve(
  port: MessagePort,
  { signal, slot, dir }: StorageThreadInit,
  storage: MemberStorage,
  reply: (message: StorageReply) => void,
): void {
  const times = new Times();
  const work = new LogWork(
    storage,
    () => performance.now(),
    (done) => {
      const { stats } = storage;
      if (done.kind === "read") return port.postMessage(done, done.batch?.pieces.map(bufferOf));
      if (done.kind === "snapshotSaved") return reply({ ...done, stats });
      const { write, sync } = times.take();
      reply([done.id, write, sync, stats.fsyncs, stats.bytes, stats.entries, stats.saves]);
    },
  );
  const inbox = new Inbox(port, new AppendSlot(slot));
  let hasIdleWork = true;
  for (;;) {
    const seen = Atomics.load(signal, 0);
    const step = work.next(() => inbox.takeUpTo(seen));
    if (step !== undefined) {
      times.measure(step);
      hasIdleWork = true;
    } else if (work.isClosed) return;
    else if (hasIdleWork) hasIdleWork = storage.hasIdleWork && isRoomFor(0, dir.wal, SPARE_BYTES) && storage.idle();
    else Atomics.wait(signal, 0, seen);
  }
}

/** How long appends took since this was last asked. */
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

/** Requests in the order of their ids, whichever way each came. */
class Inbox {
  readonly #port: MessagePort;
  readonly #slot: AppendSlot;
  #lastId = 0;

  constructor(port: MessagePort, slot: AppendSlot) {
    this.#port = port;
    this.#slot = slot;
  }

  /** @param posted how many there have been, in 32 bits that wrap around. */
  takeUpTo(posted: number): StorageRequest[] {
    const requests: StorageRequest[] = [];
    while ((this.#lastId | 0) !== posted) {
      const id = ++this.#lastId;
      const request = this.#slot.take(id) ?? (receiveMessageOnPort(this.#port)?.message as StorageRequest | undefined);
      assert(request?.id === id, "a request is there before it is counted");
      requests.push(request);
    }
    return requests;
  }
}

/** How long a piece of work took, in seconds. */
function timed(work: () => void): number {
  const startedMs = performance.now();
  work();
  return (performance.now() - startedMs) / MS;
}

function portLogger(reply: (message: StorageReply) => void): Logger {
  const at = (level: "debug" | "info" | "warn" | "error") => (line: string) => reply({ kind: "log", level, line });
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

function codeOf(error: unknown): StorageErrorCode {
  return error instanceof StorageError ? error.code : hasCode(error, "Poisoned") ? "Poisoned" : "IoFailed";
}

assert(parentPort !== null, "this file runs as a worker");
useNativeCrc32c();
main(parentPort, workerData as StorageThreadInit);
