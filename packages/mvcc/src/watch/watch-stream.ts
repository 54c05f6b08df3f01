/**
 * Holds the watchers of one client stream, and one ordered queue for all responses to that client. The stream never
 * waits for the client. If events do not fit in the queue, the WatchableStore delivers them later.
 *
 * The server calls `take` while the client can accept responses. It stops reading the client's requests while
 * `congested` is true.
 */
import { RingQueue } from "@quorate/base";
import { isEmptyRange, type KeyRange, keyRange } from "../key-range.ts";
import type { EventBatch } from "./event.ts";
import type { Watcher, WatcherQueue } from "./watcher.ts";

/** The watch id of a response that belongs to no watcher: a refused create request, or progress of the whole stream. */
export const NO_WATCH_ID = -1;

export type WatchCreate = {
  readonly key: Uint8Array;
  /** The end of the watched range, or undefined to watch only `key`. */
  readonly rangeEnd: Uint8Array | undefined;
  /** The first revision to report. With 0, the watch starts after the current revision. */
  readonly startRevision: number;
  /** The id that the client chose for the watch. With 0, the stream picks an id. */
  readonly watchId: number;
  readonly noPut: boolean;
  readonly noDelete: boolean;
  readonly prevKv: boolean;
  readonly fragment: boolean;
  readonly progressNotify: boolean;
};

/** The contents of a WatchResponse. The server adds the header, for which only the revision is given here. */
export type WatchReply = {
  readonly watchId: number;
  /** The revision for the response's header. */
  readonly revision: number;
  readonly created: boolean;
  readonly canceled: boolean;
  readonly compactRevision: number;
  /** The revision that a watch needed when it was cancelled as compacted, and otherwise 0. It is not sent. */
  readonly neededRevision: number;
  readonly cancelReason: string;
  /** True if the events were split into fragments and another fragment follows. */
  readonly fragment: boolean;
  readonly batch: EventBatch | undefined;
  /** The watcher whose events are in `batch`. Its watch may have ended since. */
  readonly watcher: Watcher | undefined;
  /**
   * The bytes that this response adds to the queue's size. It is 0 if the previous response has the same `batch` of
   * events.
   */
  readonly ownBytes: number;
};

export type WatchStreamOptions = {
  /** Limit on the number of queued responses that carry events (etcd: 128). */
  readonly maxQueuedEvents: number;
  /**
   * No more events are queued once the queued events reach this encoded size. Events that several watchers share count
   * only once.
   */
  readonly maxQueuedBytes: number;
  /** Limit on queued responses without events. At this limit the server stops reading the client's requests. */
  readonly maxQueuedControls: number;
  /**
   * A response whose events exceed this size is split, if the watcher has set `fragment` (etcd: max-request-bytes + 512
   * KiB).
   */
  readonly fragmentBytes: number;
};

export const DEFAULT_WATCH_STREAM_OPTIONS: WatchStreamOptions = {
  maxQueuedEvents: 8_192,
  maxQueuedBytes: 2 * 1024 * 1024,
  maxQueuedControls: 1024,
  fragmentBytes: 2 * 1024 * 1024,
};

/** A stream may queue this many responses with events, plus a few for each watcher, up to `maxQueuedEvents`. */
const BASE_QUEUED_EVENTS = 512;
const QUEUED_EVENTS_PER_WATCHER = 8;
/**
 * Past events have lower queue limits than live events, because they can be read again from the backend. The queue only
 * needs to keep the client busy until more past events are read.
 */
const MAX_HISTORY_EVENTS = 512;
const MAX_HISTORY_BYTES = 128 * 1024;

const DUPLICATE_ID = "mvcc: duplicate watch ID provided on the WatchStream";
const EMPTY_RANGE = "mvcc: watcher range is empty";
const NEGATIVE_START = "etcdserver: mvcc: required revision has been compacted";
const FIRST_KEY = Uint8Array.of(0);

/** The store that the watchers of a stream watch. */
export interface WatchedStore {
  readonly currentRev: number;
  /** Queues the events of all changes that were committed since the last call. */
  publish(): void;
  /** Adds a watcher. If it starts at a past revision, it catches up from history first. */
  add(watcher: Watcher): void;
  /** Removes a watcher whose watch has ended. */
  remove(watcher: Watcher): void;
}

export class WatchStream implements WatcherQueue {
  /**
   * Called when a response is added to an empty queue. That can happen inside a transaction, so the callback must only
   * schedule work for later.
   */
  onReady: (() => void) | undefined = undefined;
  /**
   * Called when the queue is full of events. The callback may `take` responses, but must not close the stream or cancel
   * watches.
   */
  onFull: (() => void) | undefined = undefined;
  /**
   * True if a watcher waits for space in the queue. Once the queue has drained (`isLow`), the server clears this flag
   * and makes the store deliver that watcher's events.
   */
  starved = false;
  /** Called when a response with events has been queued. */
  onQueued: ((batch: EventBatch) => void) | undefined = undefined;
  /** While this returns true, the queue counts as full of events. */
  isFrozen: (() => boolean) | undefined = undefined;
  readonly #store: WatchedStore;
  readonly #options: WatchStreamOptions;
  readonly #watchers: Map<number, Watcher> = new Map<number, Watcher>();
  /** The queue needs no limit of its own: events are queued only if they fit, and `congested` stops new requests. */
  readonly #queue: RingQueue<WatchReply> = new RingQueue<WatchReply>(Number.MAX_SAFE_INTEGER);
  #queuedEvents = 0;
  #queuedBytes = 0;
  /** The events that were queued last. If the next watcher queues the same batch, its bytes are not counted again. */
  #lastBatch: EventBatch | undefined = undefined;
  #nextId = 0;
  #keyBytes = 0;
  /** True if the last response that was taken is a fragment, and so is followed by another. */
  #isMidResponse = false;

  /** Made by `WatchableStore.openStream`. */
  constructor(store: WatchedStore, options: WatchStreamOptions) {
    this.#store = store;
    this.#options = options;
  }

  /** Watchers on this stream. */
  get size(): number {
    return this.#watchers.size;
  }

  /** The length of the keys that bound the watchers' ranges. */
  get keyBytes(): number {
    return this.#keyBytes;
  }

  /** The number of queued responses with events. */
  get queuedEvents(): number {
    return this.#queuedEvents;
  }

  /** Yields the events of the queued responses, oldest first. */
  *batches(): Generator<EventBatch, void> {
    for (let i = 0; i < this.#queue.length; i++) {
      const { batch } = this.#queue.at(i);
      if (batch !== undefined) yield batch;
    }
  }

  /** The number of queued responses. */
  get queued(): number {
    return this.#queue.length;
  }

  /** True while too many responses without events are queued. The server then stops reading this client's requests. */
  get congested(): boolean {
    return this.#queue.length - this.#queuedEvents >= this.#options.maxQueuedControls;
  }

  /** True if the queue has space for another response to a watcher that is up to date. */
  get hasRoom(): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#options;
    const most = BASE_QUEUED_EVENTS + QUEUED_EVENTS_PER_WATCHER * this.#watchers.size;
    return (
      !this.isFrozen?.() && this.#queuedEvents < Math.min(maxQueuedEvents, most) && this.#queuedBytes < maxQueuedBytes
    );
  }

  /** True if the queue has space for another response to a watcher that is catching up on past events. */
  get hasRoomForHistory(): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#options;
    return (
      !this.isFrozen?.() &&
      this.#queuedEvents < Math.min(maxQueuedEvents, MAX_HISTORY_EVENTS) &&
      this.#queuedBytes < Math.min(maxQueuedBytes, MAX_HISTORY_BYTES)
    );
  }

  /**
   * True if the queue has drained enough to retry a watcher whose events did not fit. Waiting until then lets one retry
   * queue many responses.
   */
  get isLow(): boolean {
    const { maxQueuedEvents, maxQueuedBytes } = this.#options;
    return (
      2 * this.#queuedEvents <= Math.min(maxQueuedEvents, MAX_HISTORY_EVENTS) &&
      2 * this.#queuedBytes <= Math.min(maxQueuedBytes, MAX_HISTORY_BYTES)
    );
  }

  /** The keys of the next response, if it has events. */
  get nextRange(): KeyRange | undefined {
    return this.#queue.peek()?.watcher?.range;
  }

  /** Removes and returns the next response to send, or undefined if there is none. */
  take(): WatchReply | undefined {
    if (this.#queue.length === 0) this.#store.publish();
    const reply = this.#queue.shift();
    if (reply?.batch !== undefined) {
      reply.watcher!.sentRev = reply.batch.lastRev;
      this.#isMidResponse = reply.fragment;
      this.#queuedEvents--;
      this.#queuedBytes -= reply.ownBytes;
      if (this.#queuedEvents === 0) this.#lastBatch = undefined;
    }
    return reply;
  }

  /**
   * Creates a watch, and queues its `created` response before any event. If the request is invalid, that response also
   * has `canceled` set.
   */
  create(request: WatchCreate): void {
    this.#store.publish();
    const revision = this.#store.currentRev;
    const range = watchedRange(request);
    const refusal = this.#refusal(request, isEmptyRange(range));
    if (refusal !== undefined) return this.refuse(refusal);
    const minRev = request.startRevision === 0 ? revision + 1 : request.startRevision;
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
      minRev,
      sentRev: minRev - 1,
      state: "synced",
      waiting: undefined,
      quiet: true,
    };
    this.#watchers.set(watcher.id, watcher);
    this.#keyBytes += range.from.length + range.to.length;
    this.#put({ watchId: watcher.id, revision, created: true });
    this.#store.add(watcher);
  }

  /** Refuses a create request. The client receives `reason` as the cancel reason. */
  refuse(reason: string): void {
    const revision = this.#store.currentRev;
    this.#put({ watchId: NO_WATCH_ID, revision, created: true, canceled: true, cancelReason: reason });
  }

  /** Yields the keys of all watches, after those of the next response, whose watch may have ended. */
  *ranges(): Generator<KeyRange, void> {
    const { nextRange } = this;
    if (nextRange !== undefined) yield nextRange;
    for (const { range } of this.#watchers.values()) yield range;
  }

  /** Yields how far each watcher is behind: the revisions from its first unsent event up to the current revision. */
  *lags(): Generator<{ readonly range: KeyRange; readonly revisionsBehind: number }, void> {
    const nextRev = this.#store.currentRev + 1;
    for (const [{ range }, unsentRev] of this.#unsentRevisions())
      yield { range, revisionsBehind: Math.max(0, nextRev - unsentRev) };
  }

  /** Cancels a watch. An unknown id gets no response. */
  cancel(watchId: number): void {
    const watcher = this.#watchers.get(watchId);
    if (watcher === undefined) return;
    this.#store.publish();
    this.#forget(watcher);
    this.#put({ watchId, revision: this.#store.currentRev, canceled: true });
  }

  /**
   * Responds to a progress request if all watchers are up to date. Otherwise drops it silently; the client asks again.
   */
  requestProgress(): void {
    this.#store.publish();
    const revision = this.#store.currentRev;
    if (this.#watchers.size === 0 || !this.hasRoom) return;
    for (const watcher of this.#watchers.values()) if (!hasAll(watcher, revision)) return;
    this.#put({ watchId: NO_WATCH_ID, revision });
  }

  /**
   * Call this when the progress timer fires. It sends a progress notification to each up-to-date watcher that has set
   * `progressNotify` and has had no event since the previous call.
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

  /**
   * Ends all watches so that the client can resume them on another stream, and queues the last responses for that. All
   * other events are discarded.
   *
   * A client resumes a watch after the last event that it has received. If the watch has been idle, that revision may
   * have been compacted. Only such a watch gets a progress notification, because its client may not expect one.
   */
  interrupt(compactRev: number): void {
    this.#store.publish();
    const fragments = this.#remainingFragments();
    const notifications = [...this.#unsentRevisions()].filter(
      ([{ sentRev }, unsentRev]) => sentRev < compactRev && unsentRev > sentRev + 1,
    );
    this.close();
    for (const reply of fragments) this.#putBatch(reply.watcher!, reply.revision, reply.batch!, reply.fragment);
    for (const [{ id }, unsentRev] of notifications) this.#put({ watchId: id, revision: unsentRev - 1 });
  }

  /** Ends all watches, and discards the queued responses. */
  close(): void {
    for (const watcher of [...this.#watchers.values()]) this.#forget(watcher);
    this.#queue.drain();
    this.#queuedEvents = 0;
    this.#queuedBytes = 0;
    this.#lastBatch = undefined;
    this.#isMidResponse = false;
  }

  /**
   * Queues newly committed events for a watcher of this stream. Returns false, and queues nothing, if they do not fit.
   */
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

  /** Cancels a watch whose next revision was compacted. The response's header has revision 0, as in etcd. */
  pushCompacted(watcher: Watcher, compactRevision: number): void {
    this.#delete(watcher);
    this.#put({ watchId: watcher.id, revision: 0, canceled: true, compactRevision, neededRevision: watcher.minRev });
  }

  /** Takes the rest of a response whose first fragments were sent. Any other response would make a client lose it. */
  #remainingFragments(): WatchReply[] {
    const fragments: WatchReply[] = [];
    while (this.#isMidResponse) fragments.push(this.take()!);
    return fragments;
  }

  /** Yields each watcher with the first revision of which the client may lack an event. */
  *#unsentRevisions(): Generator<readonly [Watcher, number], void> {
    const oldest = new Map<Watcher, EventBatch>();
    for (let i = this.#queue.length - 1; i >= 0; i--) {
      const { watcher, batch } = this.#queue.at(i);
      if (batch !== undefined) oldest.set(watcher!, batch);
    }
    const nextRev = this.#store.currentRev + 1;
    for (const watcher of this.#watchers.values()) {
      const first = (oldest.get(watcher) ?? watcher.waiting?.batches[0])?.events[0]?.change.main;
      yield [watcher, first ?? (watcher.state === "synced" ? nextRev : watcher.minRev)];
    }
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
    this.#delete(watcher);
    this.#store.remove(watcher);
  }

  #delete({ id, range }: Watcher): void {
    if (this.#watchers.delete(id)) this.#keyBytes -= range.from.length + range.to.length;
  }

  #putEvents(watcher: Watcher, batch: EventBatch, revision: number): void {
    watcher.quiet = false;
    if (!watcher.fragment) {
      this.#putBatch(watcher, revision, batch, false);
      return;
    }
    const parts = batch.split(this.#options.fragmentBytes);
    for (let i = 0; i < parts.length; i++) this.#putBatch(watcher, revision, parts[i]!, i < parts.length - 1);
  }

  #putBatch(watcher: Watcher, revision: number, batch: EventBatch, fragment: boolean): void {
    const ownBytes = batch === this.#lastBatch ? 0 : batch.encoded().length;
    this.#lastBatch = batch;
    this.#queuedEvents++;
    this.#queuedBytes += ownBytes;
    this.#enqueue({
      watchId: watcher.id,
      revision,
      created: false,
      canceled: false,
      compactRevision: 0,
      neededRevision: 0,
      cancelReason: "",
      fragment,
      batch,
      watcher,
      ownBytes,
    });
    this.onQueued?.(batch);
  }

  #put(reply: Partial<WatchReply> & { readonly watchId: number; readonly revision: number }): void {
    this.#enqueue({
      watchId: reply.watchId,
      revision: reply.revision,
      created: reply.created ?? false,
      canceled: reply.canceled ?? false,
      compactRevision: reply.compactRevision ?? 0,
      neededRevision: reply.neededRevision ?? 0,
      cancelReason: reply.cancelReason ?? "",
      fragment: false,
      batch: undefined,
      watcher: undefined,
      ownBytes: 0,
    });
  }

  #enqueue(reply: WatchReply): void {
    this.#queue.push(reply);
    if (this.#queue.length === 1) this.onReady?.();
  }
}

/** Returns the key range that a request watches. An empty key stands for "\0", the smallest possible key. */
export function watchedRange({ key, rangeEnd }: Pick<WatchCreate, "key" | "rangeEnd">): KeyRange {
  return keyRange(key.length === 0 ? FIRST_KEY : key, rangeEnd);
}

/** Returns true if the watcher is up to date, and its start revision is not after the current `revision`. */
function hasAll(watcher: Watcher, revision: number): boolean {
  return watcher.state === "synced" && revision >= watcher.startRev;
}
