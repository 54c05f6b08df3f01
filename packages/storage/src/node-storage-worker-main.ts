/**
 * The storage thread, which is the only writer of a member's WAL and snapshot files. It waits for requests with
 * `Atomics.wait` instead of an event loop, so a request costs only one wake-up. log-work.ts decides the order of its
 * work.
 */
import { type MessagePort, parentPort, receiveMessageOnPort, workerData } from "node:worker_threads";
import { assert } from "@quorate/base";
import { AppendSlot } from "./append-slot.ts";
import { useNativeCrc32c } from "./node-crc32c.ts";
import { createNodeDisk } from "./node-disk.ts";
import { isRoomFor } from "./node-disk-room.ts";
import { endWithContent, endWithFailure, LogServer, portLogger } from "./node-log-server.ts";
import { collectStartGarbage, startGarbageDelayMs } from "./node-thread-garbage.ts";
import type { StorageRequest, StorageThreadInit } from "./storage-protocol.ts";

/** How often a write is retried on a full disk. */
const SPACE_POLL_MS = 100;
const LOG_AGAIN_MS = 60_000;
/** Space is preallocated only while this much stays free. */
const SPARE_BYTES = 64 * 1024 * 1024;

function main(port: MessagePort, init: StorageThreadInit): void {
  const logger = portLogger(port);
  let isOpen = false;
  let loggedMs = Number.NEGATIVE_INFINITY;
  // At startup, a full disk is an error. After startup, a write waits for space and stays unacknowledged meanwhile. To
  // raft, that looks like a slow disk.
  const waitForSpace = (): boolean => {
    if (!isOpen || !init.waitsForRoom || Atomics.load(init.signal, 1) !== 0) return false;
    if (performance.now() - loggedMs > LOG_AGAIN_MS) {
      logger.error(`no space is left in ${init.dir.root}: writes wait until there is`);
      loggedMs = performance.now();
    }
    Atomics.wait(init.signal, 1, 0, SPACE_POLL_MS);
    return true;
  };
  try {
    if (init.isReadOnly) return endWithContent(port, createNodeDisk(), init);
    const server = new LogServer(port, createNodeDisk(waitForSpace), init);
    isOpen = true;
    serve(port, init, server);
    port.close();
  } catch (error) {
    endWithFailure(port, init, error);
  }
}

function serve(port: MessagePort, { signal, slot, dir }: StorageThreadInit, server: LogServer): void {
  const { storage } = server;
  const inbox = new Inbox(port, new AppendSlot(slot));
  let hasIdleWork = true;
  let collectAfterMs = startGarbageDelayMs();
  for (;;) {
    const seen = Atomics.load(signal, 0);
    if (server.step(() => inbox.takeUpTo(seen))) hasIdleWork = true;
    else if (server.isClosed) return;
    else if (hasIdleWork) hasIdleWork = storage.hasIdleWork && isRoomFor(0, dir.wal, SPARE_BYTES) && storage.idle();
    else if (Atomics.wait(signal, 0, seen, collectAfterMs) === "timed-out") {
      // Collect garbage only while idle, because the collection would delay a write.
      collectStartGarbage();
      collectAfterMs = Number.POSITIVE_INFINITY;
    }
  }
}

/** Merges the requests that arrive through shared memory and through the message port, in the order of their ids. */
class Inbox {
  readonly #port: MessagePort;
  readonly #slot: AppendSlot;
  #lastId = 0;

  constructor(port: MessagePort, slot: AppendSlot) {
    this.#port = port;
    this.#slot = slot;
  }

  /** @param posted the total number of requests that were posted, as a 32-bit counter that wraps around. */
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

assert(parentPort !== null, "this file runs as a worker");
useNativeCrc32c();
main(parentPort, workerData as StorageThreadInit);
