/**
 * A protocol-level watcher, for what the product's client never does: several watches on one stream, chosen watch ids,
 * cancellations, and streams without `hasleader`. It watches at the member that it is given. After a lost stream it
 * continues at the next revision, and after a compaction at the oldest one.
 */
import type { Prng } from "@quorate/base";
import { newWatchCreateRequest, type WatchCreateRequest } from "@quorate/proto";
import type { ClientWorld } from "./client-world.ts";
import { RecordedStream, type WatchEnd, type WatchPosition } from "./watch-stream.ts";

/** Pauses before a lost stream is opened again: they double. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 1_000;
/** A server that has not answered a create request by then is given up. */
const PATIENCE_MS = 4_000;
/** Streams of one client have numbers that begin with its own. */
export const STREAM_STRIDE = 100_000;

/** One thing to watch, through all the watches that it takes. */
export type Interest = {
  readonly request: WatchCreateRequest;
  readonly position: WatchPosition;
  /** The last record of it that holds a delivery; undefined where it begins anew. */
  last: number | undefined;
  /** Its id on the stream that is open. */
  watchId: number | undefined;
};

export type WatchClientOptions = {
  readonly home: number;
  readonly random: Prng;
  /** The member for the next stream; undefined for none at the moment. */
  readonly pick: () => bigint | undefined;
  /** What is watched anew after it was canceled by the server for another reason than a compaction; undefined for nothing. */
  readonly replace: () => Interest | undefined;
};

export function newInterest(request: WatchCreateRequest): Interest {
  return { request, position: { next: request.startRevision }, last: undefined, watchId: undefined };
}

export class WatchClient {
  readonly #world: ClientWorld;
  readonly #options: WatchClientOptions;
  readonly #interests = new Set<Interest>();
  #stream: RecordedStream | undefined;
  #streams = 0;
  #failures = 0;
  #isWaiting = false;
  #isClosed = false;

  constructor(world: ClientWorld, options: WatchClientOptions) {
    this.#world = world;
    this.#options = options;
  }

  get interests(): readonly Interest[] {
    return [...this.#interests];
  }

  /** Begins to watch something, on the stream that is open or on one that is opened for it. */
  add(interest: Interest): void {
    if (this.#isClosed) return;
    this.#interests.add(interest);
    if (this.#stream !== undefined) this.#create(this.#stream, interest);
    else if (!this.#isWaiting) this.#open();
  }

  /** Asks the server to end one watch, which then is replaced. */
  cancel(interest: Interest): void {
    if (interest.watchId !== undefined) this.#stream?.cancel(interest.watchId);
  }

  requestProgress(): void {
    this.#stream?.requestProgress();
  }

  /** Leaves the stream and goes on with everything on another one. */
  move(): void {
    if (this.#stream === undefined) return;
    this.#stream.close();
    this.#stream = undefined;
    this.#reopen();
  }

  /** Leaves for good. */
  close(): void {
    this.#isClosed = true;
    this.#stream?.close();
    this.#stream = undefined;
    this.#interests.clear();
  }

  #open(): void {
    const member = this.#options.pick();
    if (member === undefined) return this.#reopen();
    const { home } = this.#options;
    const stream = home * STREAM_STRIDE + this.#streams++;
    const place = { client: home, lane: `c${home}`, stream };
    const opened = new RecordedStream(this.#world, this.#world.connect(member), place);
    this.#stream = opened;
    for (const interest of this.#interests) this.#create(opened, interest);
    this.#world.after(PATIENCE_MS, () => {
      if (this.#stream === opened && opened.pending > 0) this.move();
    });
  }

  #reopen(): void {
    if (this.#isWaiting || this.#isClosed) return;
    this.#isWaiting = true;
    for (const interest of this.#interests) interest.watchId = undefined;
    const pauseMs = Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** Math.min(this.#failures++, 10));
    this.#world.after(pauseMs + this.#options.random.below(FIRST_PAUSE_MS), () => {
      this.#isWaiting = false;
      if (!this.#isClosed && this.#interests.size > 0) this.#open();
    });
  }

  #create(stream: RecordedStream, interest: Interest): void {
    const { request, position, last } = interest;
    const startRevision = last === undefined ? request.startRevision : position.next;
    stream.create(
      newWatchCreateRequest({ ...request, startRevision, watchId: last === undefined ? request.watchId : 0 }),
      { resumes: last, position },
      {
        onCreated: (index, watchId) => {
          this.#failures = 0;
          interest.last = index;
          interest.watchId = watchId;
        },
        onEnd: (end) => this.#ended(stream, interest, end),
      },
    );
  }

  #ended(stream: RecordedStream, interest: Interest, end: WatchEnd): void {
    if (this.#isClosed || this.#stream !== stream) return;
    if (end.why === "lost") {
      this.#stream = undefined;
      return this.#reopen();
    }
    this.#interests.delete(interest);
    const { compactRevision } = end;
    const next =
      compactRevision > 0
        ? newInterest({ ...interest.request, startRevision: compactRevision, watchId: 0 })
        : this.#options.replace();
    if (next !== undefined) this.add(next);
  }
}
