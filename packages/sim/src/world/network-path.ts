/**
 * One direction of a network path: its delay, whether it is cut, and what is held while it is blocked. It carries
 * callbacks, not messages. The sender owns the data in flight, and bounds it.
 */

import { assert, type Prng, RingQueue } from "@quorate/base";
import { type Bandwidth, SEGMENT_BYTES } from "./bandwidth.ts";
import type { Timeline } from "./event-queue.ts";

/** Undoes a fault. A second call has no effect. */
export type Undo = () => void;

export type PathDelays = { readonly minDelayMs: number; readonly meanDelayMs: number };

/** Senders have their own, much lower bounds. */
const MAX_IN_FLIGHT = 1_000_000;

const TWO_32 = 2 ** 32;

export class Path {
  /** Each direction has its own random stream, so that other traffic does not affect it. */
  readonly random: Prng;
  /** Undefined on a fast link. */
  readonly bandwidth: Bandwidth | undefined;
  /** The bytes of unfinished messages that have arrived, as rafthttp counts them. */
  partialBytes = 0;
  /** When the connections of requests other than raft's were last forgotten. */
  forgottenAtMs: number = Number.NEGATIVE_INFINITY;
  readonly #timeline: Timeline;
  readonly #delays: PathDelays;
  /** The active cuts. */
  readonly #cuts = new Set<object>();
  /** The active limits on the size of a message. */
  readonly #sizeLimits = new Set<{ readonly maxBytes: number }>();
  /** The active blocks, which hold back arrivals. */
  readonly #blocks = new Set<object>();
  /** Arrivals that are held by a block, in order. */
  #held: (() => void)[] = [];
  /** The last block has ended, and the release of the held arrivals is scheduled. */
  #isReleasing = false;

  constructor(timeline: Timeline, random: Prng, delays: PathDelays, bandwidth?: Bandwidth) {
    this.bandwidth = bandwidth;
    this.#timeline = timeline;
    this.random = random;
    this.#delays = delays;
  }

  /** Whether it is not cut. */
  get isOpen(): boolean {
    return this.#cuts.size === 0;
  }

  /** Cuts the path. It reopens when all cuts have been undone. */
  cut(): Undo {
    const mark = {};
    this.#cuts.add(mark);
    return () => void this.#cuts.delete(mark);
  }

  /** Loses larger messages without a word, as a wrong MTU does. */
  limitSize(maxBytes: number): Undo {
    const limit = { maxBytes };
    this.#sizeLimits.add(limit);
    return () => void this.#sizeLimits.delete(limit);
  }

  isTooLarge(bytes: number): boolean {
    for (const { maxBytes } of this.#sizeLimits) if (bytes > maxBytes) return true;
    return false;
  }

  /** Holds back arrivals until all blocks have been undone, and then releases them in a burst. */
  block(): Undo {
    const mark = {};
    this.#blocks.add(mark);
    return () => {
      this.#blocks.delete(mark);
      this.#releaseSoon();
    };
  }

  /** Blocks it for the next `ms`. */
  clog(ms: number): void {
    this.#timeline.after(ms, this.block());
  }

  /** Undoes every cut, block and limit. */
  heal(): void {
    this.#cuts.clear();
    this.#sizeLimits.clear();
    this.#blocks.clear();
    this.#releaseSoon();
  }

  /** The minimum delay plus an exponentially distributed part. */
  drawDelay(): number {
    const { minDelayMs, meanDelayMs } = this.#delays;
    return minDelayMs + drawExponential(this.random, meanDelayMs);
  }

  /** On a slow link, a new connection takes a round trip for TCP and one for TLS. */
  drawHandshake(): number {
    return this.bandwidth === undefined ? 0 : 4 * this.drawDelay();
  }

  /** Calls `sent` when a message on a connection of its own has left, and `onSegment` for each part of it. */
  transmit(bytes: number, sent: () => void, onSegment: () => boolean = () => true): void {
    if (this.bandwidth === undefined) return sent();
    this.bandwidth.send(bytes, (isLast) => {
      const continues = onSegment();
      if (!isLast) this.countSegment();
      if (continues && isLast) sent();
      return continues;
    });
  }

  /** Notes a segment of a large message on a slow link. */
  countSegment(): void {
    if (this.isOpen && this.#blocks.size === 0) this.partialBytes += SEGMENT_BYTES;
  }

  /** Calls `arrive` after `ms`, or when the path is unblocked if it is blocked by then. */
  carry(ms: number, arrive: () => void): void {
    this.#timeline.after(ms, () => {
      if (this.#blocks.size === 0 && !this.#isReleasing) arrive();
      else this.#held.push(arrive);
    });
  }

  /** Deferred, so that an undo never calls back synchronously. */
  #releaseSoon(): void {
    if (this.#blocks.size > 0 || this.#isReleasing || this.#held.length === 0) return;
    this.#isReleasing = true;
    this.#timeline.after(0, () => this.#release());
  }

  /** Releases the held arrivals in order, before any new one. */
  #release(): void {
    this.#isReleasing = false;
    if (this.#blocks.size > 0) return;
    const held = this.#held;
    this.#held = [];
    for (const arrive of held) arrive();
  }
}

/** What a message takes of a slow link. */
export type Load = {
  readonly bytes: number;
  /** Whether the rest of it need not be sent, because its receiver will ignore it. */
  readonly isDropped?: () => boolean;
  /** Called when a part of it arrives that is not the last. */
  readonly onPart?: () => void;
};

const NO_LOAD: Load = { bytes: 0 };

/** A path that delivers in FIFO order, like a TCP connection. */
export class OrderedPath {
  readonly path: Path;
  readonly #timeline: Timeline;
  /** Oldest first. The queue keeps the order even if rounding swaps two arrival times. */
  readonly #inFlight: RingQueue<() => void> = new RingQueue(MAX_IN_FLIGHT);
  /** The messages that wait for the link's bandwidth. The first one is being sent. */
  readonly #unsent: RingQueue<{ readonly arrive: () => void; readonly load: Load }> = new RingQueue(MAX_IN_FLIGHT);
  #lastMs = 0;

  constructor(timeline: Timeline, path: Path) {
    this.#timeline = timeline;
    this.path = path;
  }

  carry(arrive: () => void, load: Load = NO_LOAD): void {
    if (this.path.bandwidth === undefined) return this.#depart(arrive);
    assert(this.#unsent.push({ arrive, load }), "a path stays below MAX_IN_FLIGHT");
    if (this.#unsent.length === 1) this.#sendNext(this.path.bandwidth);
  }

  #sendNext(bandwidth: Bandwidth): void {
    const next = this.#unsent.peek();
    if (next === undefined) return;
    const { bytes, isDropped, onPart } = next.load;
    bandwidth.send(isDropped?.() === true ? 0 : bytes, (isLast) => {
      if (!isLast && isDropped?.() !== true) {
        this.path.countSegment();
        if (onPart !== undefined) this.#depart(onPart);
        return true;
      }
      this.#unsent.shift();
      this.#depart(next.arrive);
      this.#sendNext(bandwidth);
      return false;
    });
  }

  #depart(arrive: () => void): void {
    const now = this.#timeline.nowMs;
    this.#lastMs = Math.max(this.#lastMs, now + this.path.drawDelay());
    assert(this.#inFlight.push(arrive), "a path stays below MAX_IN_FLIGHT");
    this.path.carry(this.#lastMs - now, () => this.#inFlight.shift()?.());
  }
}

/** An exponentially distributed number with this mean. */
export function drawExponential(random: Prng, mean: number): number {
  return -mean * Math.log(1 - random.uint32() / TWO_32);
}
