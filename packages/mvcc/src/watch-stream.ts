/**
 * The watchers of one client stream, and its single ordered queue of control and event responses. It never waits for
 * the client: what does not fit is left to the watchable store, which delivers it later. The host takes responses while
 * the client has capacity, and reads no further requests while `congested`.
 */
import { RingQueue } from "@quorate/base";
import type { EventBatch } from "./event.ts";
import { isEmptyRange, type KeyRange, keyRange } from "./key-range.ts";
import type { Watcher, WatcherQueue } from "./watcher.ts";

/** In place of a watcher's id: refusals, and progress of the whole stream. */
export const NO_WATCH_ID = -1;

export type WatchCreate = {
  readonly key: Uint8Array;
  /** Undefined for the key alone. */
  readonly rangeEnd: Uint8Array | undefined;
  /** 0: from now on. */
  readonly startRevision: number;
  /** 0: the stream picks one. */
  readonly watchId: number;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly prevKv: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
};

/** A WatchResponse with only the revision of its header. */
export type WatchReply = {
  readonly watchId: number;
  /** For the header. */
  readonly revision: number;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  readonly cancelReason: string;
  /** Another part of the same events follows. */
  readonly fragment: boolean;
  readonly batch: EventBatch | undefined;
  /** Encoded events that only this response keeps in memory; 0 where the one before has the same. */
  readonly ownBytes: number;
};

export type WatchStreamOptions = {
  /** Responses with events that may wait (etcd: 128). */
  readonly maxQueuedEvents: number;
  /** Encoded events in them, what watchers share counted once: with more than that no response with events is added. */
  readonly maxQueuedBytes: number;
  /** Responses to requests that may wait; beyond it the host reads no request. */
  readonly maxQueuedControls: number;
  /** Responses with more encoded events are split where the watcher allows it (etcd: max-request-bytes + 512 KiB). */
  readonly fragmentBytes: number;
};

export const DEFAULT_WATCH_STREAM_OPTIONS: WatchStreamOptions = {
  maxQueuedEvents: 8_192,
  maxQueuedBytes: 2 * 1024 * 1024,
  maxQueuedControls: 1024,
  fragmentBytes: 2 * 1024 * 1024,
};

/** Responses with events that may wait for a stream of few watchers, and for each watcher more. */
const LEAST_QUEUED_EVENTS = 512;
const QUEUED_EVENTS_A_WATCHER = 8;
/** History is queued only up to this size, since it can be read again: enough for a client until the next slice. */
const MAX_HISTORY_EVENTS = 512;
const MAX_HISTORY_BYTES = 128 * 1024;

const DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
const EMPTY_RANGE = "mvcc: watcher range is empty";
const NEGATIVE_START = "etcdserver: mvcc: required revision has been compacted";
const FIRST_KEY = Uint8Array.of(0);

/** The store that the watchers of a stream watch. */
export interface WatchedStore {
  readonly currentRev: number;
  /** Queues what was committed since the last time. */
  publish(): void;
  /** A new watcher: one that begins in the past reads history first. */
  add(watcher: Watcher): void;
  /** A watcher ends. */
  remove(watcher: Watcher): void;
}

export class WatchStream implements WatcherQueue {
  /** The queue is no longer empty. Called inside the transaction, so it must only take note. */
  onReady: (() => void) | undefined = undefined;
  /** The queue is full of events. It may take responses to make space, but must not end or cancel watches. */
  onFull: (() => void) | undefined = undefined;
  /** A watcher waits for capacity. The host clears this once the stream `isLow`, and makes the store retry. */
  starved = false;
  readonly #store: WatchedStore;
  readonly #options: WatchStreamOptions;
  readonly #watchers: Map<number, Watcher> = new Map<number, Watcher>();
  /** Bounded by what `push` and `congested` admit. */
  readonly #queue: RingQueue<WatchReply> = new RingQueue<WatchReply>(Number.MAX_SAFE_INTEGER);
  #queuedEvents = 0;
  #queuedBytes = 0;
  /** The batch that was queued last: watchers of one stream get the same one after the other. */
  #lastBatch: EventBatch | undefined = undefined;
  #nextId = 0;

  /** Made by `WatchableStore.openStream`. */
  constructor(store: WatchedStore, options: WatchStreamOptions) {
    this.#store = store;
    this.#options = options;
  }

  /** Watchers on this stream. */
  get size(): number {
    return this.#watchers.size;
  }

  /** Responses that wait. */
  get queued(): number {
    return this.#queue.length;
  }

  /** True while the host must not read further requests from this client. */
  get congested(): boolean {
    return this.#queue.length - this.#queuedEvents >= this.#options.maxQueuedControls;
  }

  /** True while another response with live events fits. */
  get hasRoom(): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#options;
    const most = LEAST_QUEUED_EVENTS + QUEUED_EVENTS_A_WATCHER * this.#watchers.size;
    return this.#queuedEvents < Math.min(maxQueuedEvents, most) && this.#queuedBytes < maxQueuedBytes;
  }

  /** True while another response with past events fits. */
  get hasRoomForHistory(): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#options;
    return (
      this.#queuedEvents < Math.min(maxQueuedEvents, MAX_HISTORY_EVENTS) &&
      this.#queuedBytes < Math.min(maxQueuedBytes, MAX_HISTORY_BYTES)
    );
  }

  /** True while little is queued: time to serve a starved watcher. No sooner, so a retry brings many responses. */
  get isLow(): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#options;
    return (
      2 * this.#queuedEvents <= Math.min(maxQueuedEvents, MAX_HISTORY_EVENTS) &&
      2 * this.#queuedBytes <= Math.min(maxQueuedBytes, MAX_HISTORY_BYTES)
    );
  }

  /** The oldest response, for sending. */
  take(): WatchReply | undefined {
    if (this.#queue.length === 0) this.#store.publish();
    const reply = this.#queue.shift();
    if (reply?.batch !== undefined) {
      this.#queuedEvents--;
      this.#queuedBytes -= reply.ownBytes;
      if (this.#queuedEvents === 0) this.#lastBatch = undefined;
    }
    return reply;
  }

  /** Responds to a create request with `created`, before any event; to a refused one also with `canceled`. */
  create(request: WatchCreate): void {
    this.#store.publish();
    const revision = this.#store.currentRev;
    const range = watchedRange(request);
    const refusal = this.#refusal(request, isEmptyRange(range));
    if (refusal !== undefined) return this.refuse(refusal);
    const watcher: Watcher = {
      id: request.watchId === 0 ? this.#freeId() : request.watchId,
      stream: this,
      range,
      startRev: request.startRevision,
      noPut: request.noPut,
      noDelete: request.noDelete,
      prevKv: request.prevKv,
      fragment: request.fragment,
      progressNotify: request.progressNotify,
      minRev: request.startRevision === 0 ? revision + 1 : request.startRevision,
      state: "synced",
      waiting: undefined,
      quiet: true,
    };
    this.#watchers.set(watcher.id, watcher);
    this.#put({ watchId: watcher.id, revision, created: true });
    this.#store.add(watcher);
  }

  /** Refuses a create request. @param reason for the client. */
  refuse(reason: string): void {
    const revision = this.#store.currentRev;
    this.#put({ watchId: NO_WATCH_ID, revision, created: true, canceled: true, cancelReason: reason });
  }

  /** The keys of a watch; undefined once it has ended. */
  rangeOf(watchId: number): KeyRange | undefined {
    return this.#watchers.get(watchId)?.range;
  }

  /** For each watcher, the revisions from the first one that has not been taken up to the current one. */
  *lags(): Generator<{ readonly range: KeyRange; readonly revisionsBehind: number }, void> {
    const oldest = new Map<number, EventBatch>();
    for (let i = this.#queue.length - 1; i >= 0; i--) {
      const { watchId, batch } = this.#queue.at(i);
      if (batch !== undefined) oldest.set(watchId, batch);
    }
    const nextRev = this.#store.currentRev + 1;
    for (const { id, range, state, waiting, minRev } of this.#watchers.values()) {
      const first = (oldest.get(id) ?? waiting?.batches[0])?.events[0]?.change.main;
      yield { range, revisionsBehind: Math.max(0, nextRev - (first ?? (state === "synced" ? nextRev : minRev))) };
    }
  }

  /** Cancels a watch. An unknown id gets no response. */
  cancel(watchId: number): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    this.#store.publish();
    this.#forget(watcher);
    this.#put({ watchId, revision: this.#store.currentRev, canceled: true });
  }

  /** Responds to a progress request if all watchers are synced. Otherwise drops it silently; the client asks again. */
  requestProgress(): void {
    this.#store.publish();
    const revision = this.#store.currentRev;
    if (this.#watchers.size === 0 || !this.hasRoom) return;
    for (const watcher of this.#watchers.values()) if (!hasAll(watcher, revision)) return;
    this.#put({ watchId: NO_WATCH_ID, revision });
  }

  /**
   * The progress timer has fired: notifies the watchers that asked for it and have received nothing since the last
   * time.
   */
  tickProgress(): void {
    this.#store.publish();
    const revision = this.#store.currentRev;
    for (const watcher of this.#watchers.values()) {
      if (!watcher.progressNotify) continue;
      if (watcher.quiet && this.hasRoom && hasAll(watcher, revision)) this.#put({ watchId: watcher.id, revision });
      watcher.quiet = true;
    }
  }

  /** Ends all watches; nothing more comes. */
  close(): void {
    for (const watcher of [...this.#watchers.values()]) this.#forget(watcher);
    this.#queue.drain();
    this.#queuedEvents = 0;
    this.#queuedBytes = 0;
    this.#lastBatch = undefined;
  }

  /** Queues live events for a watcher of this stream. Returns false, and queues nothing, if they do not fit. */
  pushEvents(watcher: Watcher, batch: EventBatch, revision: number): boolean {
    if (!this.hasRoom) this.onFull?.();
    if (this.hasRoom) {
      this.#putEvents(watcher, batch, revision);
      return true;
    }
    this.starved = true;
    return false;
  }

  /** Queues past events for a watcher that is catching up. Returns false if they do not fit. */
  pushHistory(watcher: Watcher, batch: EventBatch, revision: number): boolean {
    if (!this.hasRoomForHistory) return false;
    this.#putEvents(watcher, batch, revision);
    return true;
  }

  /** Ends a watch whose history is gone. The revision of its header is 0, as in etcd. */
  pushCompacted(watcher: Watcher, compactRevision: number): void {
    this.#watchers.delete(watcher.id);
    this.#put({ watchId: watcher.id, revision: 0, canceled: true, compactRevision });
  }

  #refusal(request: WatchCreate, emptyRange: boolean): string | undefined {
    if (request.startRevision < 0) return NEGATIVE_START;
    if (emptyRange) return EMPTY_RANGE;
    return request.watchId !== 0 && this.#watchers.has(request.watchId) ? DUPLICATE_ID : undefined;
  }

  #freeId(): number {
    while (this.#watchers.has(this.#nextId)) this.#nextId++;
    return this.#nextId++;
  }

  #forget(watcher: Watcher): void {
    this.#watchers.delete(watcher.id);
    this.#store.remove(watcher);
  }

  #putEvents(watcher: Watcher, batch: EventBatch, revision: number): void {
    watcher.quiet = false;
    if (!watcher.fragment) {
      this.#putBatch(watcher.id, revision, batch, false);
      return;
    }
    const parts = batch.split(this.#options.fragmentBytes);
    for (let i = 0; i < parts.length; i++) this.#putBatch(watcher.id, revision, parts[i]!, i < parts.length - 1);
  }

  #putBatch(watchId: number, revision: number, batch: EventBatch, fragment: boolean): void {
    const ownBytes = batch === this.#lastBatch ? 0 : batch.encoded().length;
    this.#lastBatch = batch;
    this.#queuedEvents++;
    this.#queuedBytes += ownBytes;
    this.#enqueue({
      watchId,
      revision,
      created: false,
      canceled: false,
      compactRevision: 0,
      cancelReason: "",
      fragment,
      batch,
      ownBytes,
    });
  }

  #put(reply: Partial<WatchReply> & { readonly watchId: number; readonly revision: number }): void {
    this.#enqueue({
      watchId: reply.watchId,
      revision: reply.revision,
      created: reply.created ?? false,
      canceled: reply.canceled ?? false,
      compactRevision: reply.compactRevision ?? 0,
      cancelReason: reply.cancelReason ?? "",
      fragment: false,
      batch: undefined,
      ownBytes: 0,
    });
  }

  #enqueue(reply: WatchReply): void {
    this.#queue.push(reply);
    if (this.#queue.length === 1) this.onReady?.();
  }
}

/** The keys that a request wants to watch: without a key all from the first one on. */
export function watchedRange({ key, rangeEnd }: Pick<WatchCreate, "key" | "rangeEnd">): KeyRange {
  return keyRange(key.length === 0 ? FIRST_KEY : key, rangeEnd);
}

/** True if the watcher has started and received everything up to `revision`. */
function hasAll(watcher: Watcher, revision: number): boolean {
  return watcher.state === "synced" && revision >= watcher.startRev;
}
