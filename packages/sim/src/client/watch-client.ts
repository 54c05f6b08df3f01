/**
 * A protocol-level watcher, for what the product's client never does: several watches on one stream, chosen watch ids,
 * cancellations, and streams without `hasleader`. It watches at the member that it is given. After a lost stream it
 * continues at the next revision, and after a compaction at the oldest one.
 */
import type { Prng } from "@quorate/base";
import { newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import type { ClientWorld } from "./client-world.ts";
import { RecordedStream, type WatchEnd, type WatchPosition } from "./watch-stream.ts";

/** The exponential backoff before a lost stream is reopened. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1_000;
/** A stream is abandoned if a create request has no response after this time. */
const GIVE_UP_AFTER_MS = 4_000;
/** A client's stream numbers start at its own number times this. */
export const STREAM_STRIDE = 100_000;

/** One subscription, which continues across as many watches as it needs. */
export type Subscription = {
  readonly request: WatchCreateRequest;
  readonly position: WatchPosition;
  /** The index of its latest watch record; undefined if it starts afresh. */
  last: number | undefined;
  /** Its id on the current stream. */
  watchId: number | undefined;
};

export type WatchClientOptions = {
  readonly clientId: number;
  readonly random: Prng;
  /** Picks the member for the next stream; undefined if none is available now. */
  readonly pick: () => bigint | undefined;
  /** The replacement, if any, for a watch that the server has canceled for a reason other than compaction. */
  readonly replace: () => Subscription | undefined;
};

export function newSubscription(request: WatchCreateRequest): Subscription {
  return { request, position: { next: request.startRevision }, last: undefined, watchId: undefined };
}

export class WatchClient {
  readonly #world: ClientWorld;
  readonly #options: WatchClientOptions;
  readonly #subscriptions = new Set<Subscription>();
  #stream: RecordedStream | undefined;
  #streams = 0;
  #failures = 0;
  #isWaiting = false;
  #isClosed = false;

  constructor(world: ClientWorld, options: WatchClientOptions) {
    this.#world = world;
    this.#options = options;
  }

  get subscriptions(): readonly Subscription[] {
    return [...this.#subscriptions];
  }

  /** Starts a watch on the current stream, and opens one if necessary. */
  add(subscription: Subscription): void {
    if (this.#isClosed) return;
    this.#subscriptions.add(subscription);
    if (this.#stream !== undefined) this.#create(this.#stream, subscription);
    else if (!this.#isWaiting) this.#open();
  }

  /** Asks the server to cancel one watch, which is then replaced. */
  cancel(subscription: Subscription): void {
    if (subscription.watchId !== undefined) this.#stream?.cancel(subscription.watchId);
  }

  requestProgress(): void {
    this.#stream?.requestProgress();
  }

  /** Closes the stream, and resumes all watches on a new one. */
  move(): void {
    if (this.#stream === undefined) return;
    this.#stream.close();
    this.#stream = undefined;
    this.#reopen();
  }

  /** Closes permanently. */
  close(): void {
    this.#isClosed = true;
    this.#stream?.close();
    this.#stream = undefined;
    this.#subscriptions.clear();
  }

  #open(): void {
    const member = this.#options.pick();
    if (member === undefined) return this.#reopen();
    const { clientId } = this.#options;
    const stream = clientId * STREAM_STRIDE + this.#streams++;
    const place = { client: clientId, lane: `c${clientId}`, stream };
    const opened = new RecordedStream(this.#world, this.#world.connect(member), place);
    this.#stream = opened;
    for (const subscription of this.#subscriptions) this.#create(opened, subscription);
    this.#world.after(GIVE_UP_AFTER_MS, () => {
      if (this.#stream === opened && opened.pending > 0) this.move();
    });
  }

  #reopen(): void {
    if (this.#isWaiting || this.#isClosed) return;
    this.#isWaiting = true;
    for (const subscription of this.#subscriptions) subscription.watchId = undefined;
    const pauseMs = Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** Math.min(this.#failures++, 10));
    this.#world.after(pauseMs + this.#options.random.below(FIRST_PAUSE_MS), () => {
      this.#isWaiting = false;
      if (!this.#isClosed && this.#subscriptions.size > 0) this.#open();
    });
  }

  #create(stream: RecordedStream, subscription: Subscription): void {
    const { request, position, last } = subscription;
    const startRevision = last === undefined ? request.startRevision : position.next;
    stream.create(
      newWatchCreateRequest({ ...request, startRevision, watchId: last === undefined ? request.watchId : 0 }),
      { resumes: last, position },
      {
        onCreated: (index, watchId) => {
          this.#failures = 0;
          subscription.last = index;
          subscription.watchId = watchId;
        },
        onEnd: (end) => this.#ended(stream, subscription, end),
      },
    );
  }

  #ended(stream: RecordedStream, subscription: Subscription, end: WatchEnd): void {
    if (this.#isClosed || this.#stream !== stream) return;
    if (end.why === "lost") {
      this.#stream = undefined;
      return this.#reopen();
    }
    this.#subscriptions.delete(subscription);
    const { compactRevision } = end;
    const next =
      compactRevision > 0
        ? newSubscription({ ...subscription.request, startRevision: compactRevision, watchId: 0 })
        : this.#options.replace();
    if (next !== undefined) this.add(next);
  }
}
