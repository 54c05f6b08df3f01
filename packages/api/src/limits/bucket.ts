/**
 * A token bucket for calls and bytes, with a queue of the calls that wait for tokens. A bucket belongs to one client,
 * or is shared by all clients of a rule. Its timer runs only while calls wait.
 *
 * The size of a read's response is unknown when the read starts. If reads paid only afterwards, all waiting reads would
 * start together as soon as the bucket had tokens. So each read prepays an estimate, called an advance, which is based
 * on recent responses. The difference is settled when the response is sent.
 */
import type { Cancel, Timers } from "@quorate/base";
import type { Cost, ReadShape } from "./demand.ts";
import type { Rate } from "./rules.ts";
import { Tokens } from "./tokens.ts";

const RELEASES_PER_TURN = 250;
/** Timers overflow at about 25 days. */
const MAX_TIMER_MS = 60_000;
/**
 * About this many range reads may start together before any response size is known. Each of them prepays an equal share
 * of the bucket's byte capacity.
 */
const FIRST_RANGE_READS = 4;
/**
 * How fast the estimated response size falls. After each response, the estimate is multiplied by this factor. If the
 * response was larger than the result, the response's size becomes the new estimate.
 */
const ADVANCE_DECAY = 0.75;

export type Clock = { now(): number; readonly timers: Pick<Timers, "after" | "nextTurn"> };

export type Queued = {
  readonly cost: Cost;
  /** Called when the call is released from the head of the queue. The callback must `pay` for the call. */
  readonly onTurn: () => void;
};

export class Bucket {
  #rate: Rate;
  readonly #clock: Clock;
  readonly #calls: Tokens;
  readonly #bytes: Tokens;
  readonly #advances: Record<ReadShape, number | undefined> = { key: undefined, range: undefined, wide: undefined };
  /** The waiting calls, in order of arrival. */
  readonly #queue = new Set<Queued>();
  #queuedBytes = 0;
  /**
   * When the first queued call is released. Bytes that are charged later do not postpone this time, or busy streams
   * would starve the queue.
   */
  #dueMs = Number.POSITIVE_INFINITY;
  #cancelTimer: Cancel | undefined = undefined;

  constructor(rate: Rate, clock: Clock) {
    this.#rate = rate;
    this.#clock = clock;
    this.#calls = new Tokens(rate.callsPerSecond, rate.burstMs, clock.now());
    this.#bytes = new Tokens(rate.bytesPerSecond, rate.burstMs, clock.now());
  }

  get queuedCalls(): number {
    return this.#queue.size;
  }

  /** Whether no call waits and the bucket is full, so that it is equivalent to a new bucket. */
  get isIdle(): boolean {
    const all = Number.POSITIVE_INFINITY;
    return this.#queue.size === 0 && this.#waitMs(all, all) === 0;
  }

  /** The time until the bucket's balance of bytes is no longer negative. */
  get debtMs(): number {
    return this.#bytes.waitMs(0, this.#clock.now());
  }

  /** Changes the rate. No call may be waiting in the queue. */
  setRate(rate: Rate): void {
    this.#rate = rate;
    this.#calls.setRate(rate.callsPerSecond, rate.burstMs, this.#clock.now());
    this.#bytes.setRate(rate.bytesPerSecond, rate.burstMs, this.#clock.now());
  }

  /** About how long a new call would wait; 0 only if it may go now. */
  delayMs({ writtenBytes }: Cost): number {
    const waitMs = this.#waitMs(1, writtenBytes);
    if (this.#queue.size === 0) return waitMs;
    const queueMs = Math.max(this.#calls.durationMs(this.#queue.size), this.#bytes.durationMs(this.#queuedBytes));
    return Math.max(1, waitMs + queueMs);
  }

  /** Whether the queue can take the request. An empty queue takes a request of any size. */
  hasCapacityFor({ heldBytes }: Cost): boolean {
    const { size } = this.#queue;
    if (size >= this.#rate.maxQueuedCalls) return false;
    return size === 0 || this.#queuedBytes + heldBytes <= this.#rate.maxQueuedBytes;
  }

  /** Returns the estimated size of a read's response, which is charged to the bucket before the read runs. */
  advanceFor({ shape }: Cost): number {
    if (shape === undefined || !Number.isFinite(this.#rate.bytesPerSecond)) return 0;
    return this.#advances[shape] ?? (shape === "range" ? this.#bytes.capacity / FIRST_RANGE_READS : 0);
  }

  pay(calls: number, bytes: number): void {
    const nowMs = this.#clock.now();
    this.#calls.take(calls, nowMs);
    this.#bytes.take(bytes, nowMs);
    if (calls < 0 || bytes < 0) this.#schedule();
  }

  noteResponse(shape: ReadShape, bytes: number): void {
    this.#advances[shape] = Math.max(bytes, ADVANCE_DECAY * (this.#advances[shape] ?? 0));
  }

  add(call: Queued): void {
    this.#queue.add(call);
    this.#queuedBytes += call.cost.heldBytes;
    if (this.#queue.size === 1) this.#schedule();
  }

  remove(call: Queued): void {
    const wasFirst = call === this.#first;
    this.#delete(call);
    if (!wasFirst) return;
    this.#dueMs = Number.POSITIVE_INFINITY;
    this.#schedule();
  }

  get #first(): Queued | undefined {
    return this.#queue.values().next().value;
  }

  #delete(call: Queued): void {
    if (this.#queue.delete(call)) this.#queuedBytes -= call.cost.heldBytes;
  }

  #waitMs(calls: number, bytes: number): number {
    const nowMs = this.#clock.now();
    return Math.max(this.#calls.waitMs(calls, nowMs), this.#bytes.waitMs(bytes, nowMs));
  }

  /** The time until the first call is due. */
  #leftMs(first: Queued): number {
    const waitMs = this.#waitMs(1, first.cost.writtenBytes);
    const nowMs = this.#clock.now();
    this.#dueMs = Math.min(this.#dueMs, nowMs + waitMs);
    return this.#dueMs - nowMs;
  }

  #schedule(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    const first = this.#first;
    if (first === undefined) return;
    const { timers } = this.#clock;
    const ms = Math.min(Math.ceil(this.#leftMs(first)), MAX_TIMER_MS);
    this.#cancelTimer = ms > 0 ? timers.after(ms, () => this.#release()) : timers.nextTurn(() => this.#release());
  }

  #release(): void {
    for (let i = 0; i < RELEASES_PER_TURN; i++) {
      const first = this.#first;
      if (first === undefined || this.#leftMs(first) > 0) break;
      this.#delete(first);
      this.#dueMs = Number.POSITIVE_INFINITY;
      first.onTurn();
    }
    this.#schedule();
  }
}
