/**
 * Tracks the requests to the storage thread: numbers them, and notifies their callers when they are durable. A save
 * that changes only the commit index is deferred until the next write. `LogRequestsDeps.post` delivers the requests.
 */

import { type Cancel, RingQueue, type Timers } from "@quorate/base";
import { type Entry, type EntryBatch, encodeSnapshot, type HardState, type Snapshot } from "@quorate/proto";
import type { DurableStorage } from "./durable-storage.ts";
import type { LogWorkReply } from "./log-work.ts";
import type { StorageRequest } from "./storage-protocol.ts";
import { encodeBatch } from "./wal/batch.ts";

/** The limit of requests in flight; raft has one or two. */
const MAX_PENDING_REQUESTS = 1_024;
/**
 * A new commit index is normally saved with the next write. A timer checks at this interval. If no request was made
 * during a whole interval, the commit index is written by itself.
 */
const DEFERRED_STATE_MS = 100;

type Done = () => void;
type Failed = (error: unknown) => void;
type Pending = { readonly id: number; readonly done: Done; readonly failed: Failed };
/** A request before it gets its number. */
type Work = StorageRequest extends infer R ? (R extends { readonly id: number } ? Omit<R, "id"> : never) : never;

export type LogRequestsDeps = {
  readonly post: (request: StorageRequest) => void;
  readonly timers: Pick<Timers, "after">;
  /**
   * Called when too many requests are pending. It must call `fail`, because the refused request leaves a gap in the
   * WAL.
   */
  readonly onFull: () => void;
};

const ignore = (): void => {};

export class LogRequests {
  readonly #deps: LogRequestsDeps;
  readonly #pending = new RingQueue<Pending>(MAX_PENDING_REQUESTS);
  /** Snapshots in progress. Later requests may complete before them. */
  readonly #snapshots = new Map<number, Pending>();
  /** The results of reads that are not reported as done yet. */
  readonly #reads = new Map<number, EntryBatch | undefined>();
  #lastId = 0;
  /** A HardState that needs no sync. It is kept until it can be written together with another request. */
  #deferredState: HardState | undefined;
  /**
   * Cancels the timer that writes `#deferredState`. An append does not cancel the timer, because setting a new timer
   * for each put would cost more than letting the timer fire needlessly.
   */
  #cancelTimer: Cancel | undefined;
  #failure: { readonly error: unknown } | undefined;

  constructor(deps: LogRequestsDeps) {
    this.#deps = deps;
  }

  /** The requests that have not completed. */
  get pending(): number {
    return this.#pending.length + this.#snapshots.size;
  }

  /** Calls `done` once saved, on stable storage if `mustSync`. */
  save(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    mustSync: boolean,
    done: Done,
    failed: Failed = ignore,
  ): void {
    if (mustSync || entries.length > 0)
      this.#append(hardState ?? this.#deferredState, entries, mustSync, { done, failed });
    else if (this.#failure !== undefined) failed(this.#failure.error);
    else {
      this.#defer(hardState);
      done();
    }
  }

  saveSnapshot(snapshot: Snapshot, done: Done, failed: Failed = ignore): void {
    // Write the commit index first, because a restart ignores a snapshot that is beyond the stored commit index.
    this.#flushDeferred();
    const head = encodeSnapshot({ ...snapshot, data: undefined });
    this.#request({ kind: "saveSnapshot", snapshot: head, data: snapshot.data }, { done, failed });
  }

  /** Reads a prefix of the entries in [lo, hi). The result is undefined if they cannot be read. */
  read(lo: number, hi: number, use: (batch: EntryBatch | undefined) => void, failed: Failed = ignore): void {
    const id = this.#lastId + 1;
    const done = (): void => {
      const batch = this.#reads.get(id);
      this.#reads.delete(id);
      use(batch);
    };
    this.#request({ kind: "read", lo, hi }, { done, failed });
  }

  release(index: number, done: Done = ignore, failed: Failed = ignore): void {
    this.#request({ kind: "release", index }, { done, failed });
  }

  close(done: Done, failed: Failed = ignore): void {
    this.#flushDeferred();
    this.#cancelTimer?.();
    this.#request({ kind: "close" }, { done, failed });
  }

  /** Returns the same requests with promises instead of callbacks. */
  promised(): Pick<DurableStorage, "save" | "saveSnapshot" | "read" | "release" | "close"> {
    return {
      save: (hardState, entries, mustSync) =>
        new Promise((resolve, reject) => this.save(hardState, entries, mustSync, resolve, reject)),
      saveSnapshot: (snapshot) => new Promise((resolve, reject) => this.saveSnapshot(snapshot, resolve, reject)),
      read: (lo, hi) => new Promise((resolve, reject) => this.read(lo, hi, resolve, reject)),
      release: (index, options) =>
        new Promise((done, failed) => this.#request({ kind: "release", index, ...options }, { done, failed })),
      close: () => new Promise((resolve, reject) => this.close(resolve, reject)),
    };
  }

  /** Handles a reply of the thread. */
  take(reply: LogWorkReply): void {
    const { id } = reply;
    if (reply.kind === "read") return void this.#reads.set(id, reply.batch);
    if (reply.kind === "done") {
      while ((this.#pending.peek()?.id ?? Number.POSITIVE_INFINITY) <= id) this.#pending.shift()?.done();
      return;
    }
    const save = this.#snapshots.get(id);
    this.#snapshots.delete(id);
    save?.done();
  }

  /** Fails all pending and future requests. */
  fail(error: unknown): void {
    this.#failure ??= { error };
    this.#deferredState = undefined;
    this.#cancelTimer?.();
    const waiting = [...this.#pending.drain(), ...this.#snapshots.values()];
    this.#snapshots.clear();
    for (const { failed } of waiting) failed(this.#failure.error);
  }

  #append(
    hardState: HardState | undefined,
    entries: readonly Entry[],
    mustSync: boolean,
    who: Omit<Pending, "id">,
  ): void {
    this.#deferredState = undefined;
    this.#request({ kind: "append", batch: encodeBatch(hardState, entries, mustSync) }, who);
  }

  /**
   * Keeps a HardState for the next write, when only its commit index has changed. The commit index need not be durable,
   * because raft learns it again after a crash. Half of all saves are of this kind, and deferring them avoids waking
   * the storage thread.
   */
  #defer(hardState: HardState | undefined): void {
    if (hardState === undefined) return;
    this.#deferredState = hardState;
    if (this.#cancelTimer === undefined) this.#flushLater();
  }

  #flushLater(): void {
    const id = this.#lastId;
    this.#cancelTimer = this.#deps.timers.after(DEFERRED_STATE_MS, () => {
      this.#cancelTimer = undefined;
      if (id === this.#lastId) this.#flushDeferred();
      else if (this.#deferredState !== undefined) this.#flushLater();
    });
  }

  /** Writes the HardState that was waiting for the next write, if any. If that fails, all later requests fail. */
  #flushDeferred(): void {
    if (this.#deferredState === undefined) return;
    this.#append(this.#deferredState, [], false, { done: ignore, failed: ignore });
  }

  #request(work: Work, who: Omit<Pending, "id">): void {
    if (this.#failure !== undefined) return who.failed(this.#failure.error);
    const id = ++this.#lastId;
    const pending = { id, done: who.done, failed: who.failed };
    if (work.kind === "saveSnapshot") this.#snapshots.set(id, pending);
    else if (!this.#pending.push(pending)) {
      // `onFull` fails all pending requests. The repeated call then fails this request too.
      this.#deps.onFull();
      return this.#request(work, who);
    }
    this.#deps.post(work.kind === "append" ? { kind: "append", id, batch: work.batch } : { ...work, id });
  }
}
