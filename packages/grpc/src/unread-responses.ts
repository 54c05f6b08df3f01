/**
 * Counts the responses of one connection that its client has not read, and makes a read wait while its response would
 * be too much. There are two bounds: the connection's own limit, and the budget that all clients share, which may also
 * drop a stalled call.
 */
import type { BacklogState, ConnectionBudget } from "@quorate/base";
import { type Limits, newSharedUsage, type SharedUsage } from "./http2/limits.ts";
import type { Stream, Unread } from "./http2/stream.ts";

/** A response up to this size is never deferred, however much is queued for the client. */
export const SMALL_RESPONSE_BYTES: number = 4 * 1024;
/**
 * A response above this size is large. It counts even while it is being built, and its read is deferred as soon as half
 * of the connection's limit is used. That leaves capacity for smaller ones.
 */
const LARGE_RESPONSE_BYTES = 64 * 1024;
/** What a call has not yet queued counts towards the limit only up to this size, so that it cannot block all others. */
const MAX_UNQUEUED_BYTES = 4 * 1024 * 1024;
/** A connection may always hold this many response bytes, however much the other connections hold. */
const MIN_RESPONSE_BYTES = 4 * 1024 * 1024;
/** One event loop turn resumes at most this many reads. */
const READS_PER_TURN = 4;

export type UnreadResponsesOptions = {
  readonly limits: Limits;
  readonly holdings: SharedUsage;
  readonly budget: ConnectionBudget | undefined;
  /** Requests a call of `admit` at the end of this event loop turn. */
  readonly wake: () => void;
};

export interface Responder {
  /** The memory of its responses beyond the stream's queue. It is negative for queued bytes that others count. */
  readonly extraBytes: number;
  /** Ends it at once, and frees the responses that its client has not read. */
  drop(): void;
}

type CallStream = Stream<Responder>;

export class UnreadResponses {
  readonly #options: UnreadResponsesOptions;
  #holdings: SharedUsage;
  /** The sum of `limitedBytes` of all streams. */
  #limitedBytes = 0;
  /** The reads that wait. Each belongs to an open stream. */
  readonly #reads = new Map<CallStream, { readonly byteLength: number; readonly again: () => void }>();

  constructor(options: UnreadResponsesOptions) {
    this.#options = options;
    this.#holdings = options.holdings;
  }

  /** Whether so much is unread that new calls must wait. */
  get isFull(): boolean {
    return this.#limitedBytes > this.#options.limits.maxAnswerBytes;
  }

  /**
   * Returns true if a read whose response takes `byteLength` bytes must wait. `again` is then called when the memory
   * has been reserved. A reservation lasts until `unreserve`.
   */
  defersRead(stream: CallStream, byteLength: number, again: () => void): boolean {
    if (byteLength <= SMALL_RESPONSE_BYTES || stream.isClosed || stream.unread?.reservedBytes) return false;
    const isLarge = byteLength > LARGE_RESPONSE_BYTES;
    if (this.#isAdmitted(byteLength, isLarge)) {
      if (isLarge) this.#reserve(stream, byteLength);
      return false;
    }
    this.#reads.set(stream, { byteLength, again });
    this.#options.wake();
    return true;
  }

  /** Call it when the response for which memory may have been reserved is queued, or counted by its call. */
  unreserve(stream: CallStream): void {
    if (stream.unread?.reservedBytes) this.#reserve(stream, 0);
  }

  /** Returns true if the stream had a read that waited, which is then never repeated. */
  dropRead(stream: CallStream): boolean {
    return this.#reads.size > 0 && this.#reads.delete(stream);
  }

  /** Call it when the stream's queue or its owner's `extraBytes` have changed, and when it has closed. */
  update(stream: CallStream, hasProgressed = false): void {
    const { queuedBytes, isClosed } = stream;
    const extraBytes = isClosed ? 0 : (stream.owner?.extraBytes ?? 0) + (stream.unread?.reservedBytes ?? 0);
    if (isClosed || (queuedBytes === 0 && extraBytes <= 0)) return this.#release(stream);
    const unread = this.#unreadOf(stream);
    // A stream that is held up by its own window says nothing about its connection, which may be a proxy's.
    const isLeftToBudget = stream.sendWindow <= 0 && this.#options.budget?.isBounded === true;
    this.#limit(unread, isLeftToBudget ? 0 : Math.max(0, queuedBytes + Math.min(extraBytes, MAX_UNQUEUED_BYTES)));
    // A chunk stays in memory whole while any part of it is unsent.
    const bytes = Math.max(0, queuedBytes + stream.queueOffset + extraBytes);
    unread.backlog?.update(bytes, stateOf(stream, hasProgressed));
  }

  /** Resumes the reads for which there is capacity, a limited number in each event loop turn. */
  admit(): void {
    if (this.#reads.size === 0) return;
    const { budget, wake } = this.#options;
    let resumed = 0;
    for (const [stream, { byteLength, again }] of this.#reads) {
      if (!this.#fitsLimit(true)) return;
      if (budget?.admitsResponse(byteLength) === false) return budget.onceAdmitted(byteLength, wake);
      if (resumed++ === READS_PER_TURN) return wake();
      this.#reads.delete(stream);
      this.#reserve(stream, byteLength);
      again();
    }
  }

  /** Removes the response bytes of a closed connection from the shared total. */
  close(): void {
    this.#holdings.responseBytes -= this.#limitedBytes;
    this.#holdings = newSharedUsage();
  }

  #isAdmitted(byteLength: number, isLarge: boolean): boolean {
    return this.#fitsLimit(isLarge) && this.#options.budget?.admitsResponse(byteLength) !== false;
  }

  #fitsLimit(isLarge: boolean): boolean {
    const { maxAnswerBytes, maxAnswerTogetherBytes } = this.#options.limits;
    const isShort = this.#holdings.responseBytes > maxAnswerTogetherBytes;
    const maxBytes = isShort ? Math.min(maxAnswerBytes, MIN_RESPONSE_BYTES) : maxAnswerBytes;
    return this.#limitedBytes * (isLarge ? 2 : 1) <= maxBytes;
  }

  #reserve(stream: CallStream, byteLength: number): void {
    this.#unreadOf(stream).reservedBytes = byteLength;
    this.update(stream);
  }

  #unreadOf(stream: CallStream): Unread {
    stream.unread ??= {
      reservedBytes: 0,
      limitedBytes: 0,
      backlog: this.#options.budget?.openBacklog(() => stream.owner?.drop()),
    };
    return stream.unread;
  }

  #release(stream: CallStream): void {
    const { unread } = stream;
    if (unread === undefined) return;
    stream.unread = undefined;
    this.#limit(unread, 0);
    unread.backlog?.release();
  }

  #limit(unread: Unread, bytes: number): void {
    const change = bytes - unread.limitedBytes;
    unread.limitedBytes = bytes;
    this.#limitedBytes += change;
    this.#holdings.responseBytes += change;
    if (change < 0 && this.#reads.size > 0) this.#options.wake();
  }
}

function stateOf({ queuedBytes }: CallStream, hasProgressed: boolean): BacklogState {
  if (queuedBytes === 0) return "working";
  return hasProgressed ? "progressed" : "waiting";
}
