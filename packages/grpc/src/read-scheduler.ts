/**
 * Limits the processing of client input to a few milliseconds per event loop turn. Busy clients therefore cannot starve
 * the peers, the disk or the timers. When the time is used up, connections with input wait for a later turn.
 * Connections with little input have their own queue, so they do not wait behind clients that flood the server.
 * Other long work for clients shares that time through `Pace`.
 */
import { RingQueue } from "@quorate/base";

/** A connection with bytes to read. It is queued at most once. */
export interface Reader {
  /** Called when a queued reader may process its bytes. */
  resumeRead(): void;
}

/** Lets a loop that a client can make long continue in a later turn of the event loop. */
export type Pace = {
  /** Whether this turn has used up its time for clients. */
  readonly isOverdue: () => boolean;
  readonly later: (work: () => void) => void;
};

export const NO_PACE: Pace = { isOverdue: () => false, later: (work) => work() };

export type ReadSchedulerDeps = {
  /** Monotonic milliseconds. */
  readonly now: () => number;
  /** Calls `turn` once, in the next turn of the event loop. */
  readonly nextTurn: (turn: () => void) => void;
};

/** The time that one event loop turn may spend on client input. It is enough for about two thousand small puts. */
const READ_MS = 10;
/** Input of at most this size (a few requests, or a lease renewal) does not queue behind larger input. */
const SMALL_BYTES = 4 * 1024;
/** The capacity of each queue. It equals the default connection limit. If a queue is full, a new reader skips it. */
const MAX_READERS = 65_536;

export class ReadScheduler implements Pace {
  readonly #deps: ReadSchedulerDeps;
  readonly #small = new RingQueue<Reader>(MAX_READERS);
  readonly #large = new RingQueue<Reader>(MAX_READERS);
  /** The open calls bound this queue. */
  readonly #postponed = new RingQueue<Reader>(Number.MAX_SAFE_INTEGER);
  /** When the current event loop turn must stop processing input. It is undefined until the turn's first read. */
  #untilMs: number | undefined;
  #isScheduled = false;

  constructor(deps: ReadSchedulerDeps) {
    this.#deps = deps;
  }

  /** Returns true if `reader` may process its bytes now. Otherwise queues it, and calls its `resumeRead` later. */
  admits(reader: Reader, byteLength: number): boolean {
    return (!this.isOverdue() && !this.#isScheduled) || !this.enqueue(reader, byteLength);
  }

  /** Queues `reader` for a later turn. Returns false if the queue is full. */
  enqueue(reader: Reader, byteLength: number): boolean {
    if (!(byteLength <= SMALL_BYTES ? this.#small : this.#large).push(reader)) return false;
    this.#schedule();
    return true;
  }

  readonly isOverdue = (): boolean => {
    const now = this.#deps.now();
    this.#untilMs ??= now + READ_MS;
    return now >= this.#untilMs;
  };

  readonly later = (work: () => void): void => {
    this.#postponed.push({ resumeRead: work });
    this.#schedule();
  };

  /** Resets the read budget at the end of an event loop turn. */
  endTurn(): void {
    this.#untilMs = undefined;
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#deps.nextTurn(() => this.#resumeRead());
  }

  /**
   * Resumes queued connections. Those with little input get up to half of READ_MS. Postponed work and the other
   * connections share the rest. At least one entry of each queue is always served.
   */
  #resumeRead(): void {
    const startedMs = this.#deps.now();
    this.#readFrom(this.#small, startedMs + READ_MS / 2);
    this.#readFrom(this.#postponed, startedMs + READ_MS * (this.#large.length > 0 ? 0.75 : 1));
    this.#readFrom(this.#large, startedMs + READ_MS);
    this.#untilMs = undefined;
    this.#isScheduled = false;
    if (this.#small.length + this.#postponed.length + this.#large.length > 0) this.#schedule();
  }

  #readFrom(line: RingQueue<Reader>, untilMs: number): void {
    this.#untilMs = untilMs;
    do line.shift()?.resumeRead();
    while (line.length > 0 && this.#deps.now() < untilMs);
  }
}
