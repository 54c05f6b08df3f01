/**
 * What the calls of one connection do at once. A call that is cancelled counts for as long as its handler works on, so calls that are made
 * and cancelled as fast as a client can cost no more than calls that are waited for. What is too much at once waits in line: new calls until
 * others are done or their answers were taken, large reads until there is room for their answers.
 */
import { type Holdings, newHoldings } from "./http2/holdings.ts";
import type { Limits } from "./http2/limits.ts";
import type { SendQueue } from "./http2/send-queue.ts";

/** Of calls that waited, so many go on in a turn of the event loop: large reads, and others. */
const READS_A_TURN = 4;
const CALLS_A_TURN = 500;
/** Calls that a connection may have at work however many others have. */
const MIN_RUNNING = 100;
/** Bytes of responses that a connection may hold however much others do. */
const MIN_ANSWER_BYTES = 4 * 1024 * 1024;
/** A response up to this size is sent however much waits. */
export const SMALL_ANSWER_BYTES: number = 4 * 1024;
/** A longer response is reserved before it is made, and waits sooner. */
export const LARGE_ANSWER_BYTES: number = 64 * 1024;

/** A call that can wait. */
export interface Waiting {
  /** Its turn has come. */
  run(): void;
}

export type WorkloadOptions = {
  readonly limits: Limits;
  /** Calls with compressed requests that may run at once: each may hold a request of any size. */
  readonly maxInflated: number;
  /** Of all connections that share their limits. */
  readonly holdings: Holdings;
};

export class Workload {
  readonly #options: WorkloadOptions;
  readonly #queue: SendQueue<unknown>;
  /** Asks for `admit` at the end of the turn. */
  readonly #wake: () => void;
  #holdings: Holdings;
  #running = 0;
  #inflated = 0;
  /** Of answers to large reads that are being made. */
  #reservedBytes = 0;
  /** This connection's part of `holdings.answerBytes`. */
  #reportedBytes = 0;
  readonly #calls = new Set<Waiting>();
  readonly #reads = new Map<Waiting, () => void>();

  constructor(options: WorkloadOptions, queue: SendQueue<unknown>, wake: () => void) {
    this.#options = options;
    this.#holdings = options.holdings;
    this.#queue = queue;
    this.#wake = wake;
  }

  /** Whether a new call has to wait. */
  get isFull(): boolean {
    return this.#calls.size > 0 || !this.#hasRoom;
  }

  /** Whether a read whose response has `byteLength` bytes has to wait. Large ones wait first, which leaves capacity for the others. */
  defersRead(byteLength: number): boolean {
    if (byteLength <= SMALL_ANSWER_BYTES) return false;
    return byteLength > LARGE_ANSWER_BYTES ? this.#isClogged : this.#answerBytes > this.#maxAnswerBytes;
  }

  begin(isInflated: boolean): void {
    this.#running++;
    this.#holdings.running++;
    if (isInflated) this.#inflated++;
  }

  end(isInflated: boolean): void {
    this.#running--;
    this.#holdings.running--;
    if (isInflated) this.#inflated--;
    if (this.#calls.size > 0) this.#wake();
  }

  reserve(change: number): void {
    this.#reservedBytes += change;
    this.#report();
    if (this.#reads.size > 0) this.#wake();
  }

  /** Puts a call in line; false when the line is full. */
  wait(call: Waiting): boolean {
    const { maxWaitingCalls, maxWaitingTogether } = this.#options.limits;
    if (this.#calls.size >= maxWaitingCalls || this.#holdings.waiting >= maxWaitingTogether) return false;
    this.#calls.add(call);
    this.#holdings.waiting++;
    return true;
  }

  /** Calls `read` when there is room for its answer. Only calls that run do this, so there are no more of them. */
  waitToRead(call: Waiting, read: () => void): void {
    this.#reads.set(call, read);
  }

  /** The call ended. @returns true when it had a read here, which is not called any more. */
  forget(call: Waiting): boolean {
    this.#leaveLine(call);
    return this.#reads.delete(call);
  }

  /** The connection ended, and nothing waits here any more. What still works counts for nobody else. */
  close(): void {
    this.#holdings.running -= this.#running;
    this.#holdings.answerBytes -= this.#reportedBytes;
    this.#holdings = newHoldings();
  }

  /** Lets on whoever there is room for; as many as fit in a turn. */
  admit(): void {
    this.#report();
    if (this.#reads.size === 0 && this.#calls.size === 0) return;
    for (const [call, read] of first(this.#reads, READS_A_TURN)) {
      if (this.#isClogged) break;
      this.#reads.delete(call);
      read();
    }
    for (const call of first(this.#calls, CALLS_A_TURN)) {
      if (!this.#hasRoom) break;
      this.#leaveLine(call);
      call.run();
    }
    if ((this.#reads.size > 0 && !this.#isClogged) || (this.#calls.size > 0 && this.#hasRoom)) this.#wake();
  }

  #leaveLine(call: Waiting): void {
    if (this.#calls.delete(call)) this.#holdings.waiting--;
  }

  #report(): void {
    const bytes = this.#answerBytes;
    this.#holdings.answerBytes += bytes - this.#reportedBytes;
    this.#reportedBytes = bytes;
  }

  get #answerBytes(): number {
    return this.#queue.finishedBytes + this.#reservedBytes;
  }

  get #maxAnswerBytes(): number {
    const { maxAnswerBytes, maxAnswerTogetherBytes } = this.#options.limits;
    const isShort = this.#holdings.answerBytes > maxAnswerTogetherBytes;
    return isShort ? Math.min(maxAnswerBytes, MIN_ANSWER_BYTES) : maxAnswerBytes;
  }

  get #isClogged(): boolean {
    return this.#answerBytes * 2 > this.#maxAnswerBytes;
  }

  get #hasRoom(): boolean {
    const { limits, maxInflated } = this.#options;
    const maxRunning = this.#holdings.running < limits.maxRunningTogether ? limits.maxRunningCalls : MIN_RUNNING;
    return (
      this.#running < maxRunning && this.#inflated < maxInflated && this.#queue.finishedBytes <= limits.maxAnswerBytes
    );
  }
}

function first<T>(items: Iterable<T>, count: number): T[] {
  const taken: T[] = [];
  for (const item of items) {
    taken.push(item);
    if (taken.length === count) break;
  }
  return taken;
}
