/**
 * Limits the concurrent calls of one connection, and queues the excess. A new call waits if too many calls are running
 * or too many response bytes are unread. It also counts the open calls and their requests in the budget of all clients.
 *
 * A cancelled call still counts as running while its handler runs. A client therefore cannot evade the limit by rapidly
 * cancelling its calls.
 */
import type { ConnectionBudget } from "@quorate/base";
import { useHeaders } from "./header-memory.ts";
import { type Limits, newSharedUsage, type SharedUsage } from "./http2/limits.ts";
import type { Stream } from "./http2/stream.ts";
import type { Metadata } from "./metadata.ts";

/** One event loop turn resumes at most this many queued calls. */
const CALLS_PER_TURN = 500;
/** A connection may always run this many calls, however many the other connections run. */
const MIN_RUNNING = 100;
/** Between ticks, the budget hears of calls in steps of this much heap. A connection may always have that much. */
const UNREPORTED_BYTES = 10 * 1024;

/** A call that can be queued until its connection has capacity. */
export interface Waiting {
  /** Starts the call when it leaves the queue. */
  run(): void;
}

export type WorkloadOptions = {
  readonly limits: Limits;
  /** The limit on running calls with compressed requests, each of which may inflate to the maximum request size. */
  readonly maxInflated: number;
  /** The total usage of all connections that share limits with this connection. */
  readonly holdings: SharedUsage;
  readonly budget: ConnectionBudget | undefined;
  readonly responses: { readonly isFull: boolean };
  readonly intake: { readonly heldBytes: number };
  /** Whether this event loop turn has used up its time for clients. */
  readonly isOverdue: () => boolean;
  /** Requests a call of `admit` at the end of this event loop turn. */
  readonly wake: () => void;
};

export class Workload {
  readonly #options: WorkloadOptions;
  #holdings: SharedUsage;
  #running = 0;
  #inflated = 0;
  readonly #calls = new Set<Waiting>();
  /** The calls whose requests have arrived in this turn, and may outlast it. */
  readonly #borrowers: { copyRequest(): void }[] = [];
  /** The heap of the calls and their header fields. */
  #heapBytes = 0;
  #reportedHeapBytes = 0;
  #reportedRequestBytes = 0;

  constructor(options: WorkloadOptions) {
    this.#options = options;
    this.#holdings = options.holdings;
  }

  /** Whether a new call has to wait. */
  get isFull(): boolean {
    return this.#calls.size > 0 || !this.#hasCapacity;
  }

  /** Whether the budget lets the connection begin another call, or send more of a request. */
  admitsMore(): boolean {
    if (this.#heapBytes < UNREPORTED_BYTES && this.#options.intake.heldBytes === 0) return true;
    this.#reportChanges();
    return this.#options.budget?.admitsMore() !== false;
  }

  /** Sets the heap that a stream's call takes, and the header fields that it keeps. */
  count(stream: Stream<unknown>, heapBytes: number, metadata: Metadata | undefined): void {
    this.#heapBytes += heapBytes - stream.heapBytes;
    stream.heapBytes = heapBytes;
    if (metadata === stream.metadata) return;
    if (stream.metadata !== undefined) this.#heapBytes += useHeaders(stream.metadata, -1);
    if (metadata !== undefined) this.#heapBytes += useHeaders(metadata, 1);
    stream.metadata = metadata;
  }

  copyLater(call: { copyRequest(): void }): void {
    this.#borrowers.push(call);
  }

  /** Brings the budget up to date. */
  report(): void {
    const { budget, intake } = this.#options;
    budget?.addOpen(this.#heapBytes - this.#reportedHeapBytes, intake.heldBytes - this.#reportedRequestBytes);
    this.#reportedHeapBytes = this.#heapBytes;
    this.#reportedRequestBytes = intake.heldBytes;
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
    if (this.#calls.size > 0) this.#options.wake();
  }

  /** Queues a call. Returns false if the queue is full. */
  wait(call: Waiting): boolean {
    const { maxWaitingCalls, maxWaitingTogether } = this.#options.limits;
    if (this.#calls.size >= maxWaitingCalls || this.#holdings.waiting >= maxWaitingTogether) return false;
    this.#calls.add(call);
    this.#holdings.waiting++;
    return true;
  }

  /** Removes a call from the queue, if it is there. */
  forget(call: Waiting): void {
    if (this.#calls.delete(call)) this.#holdings.waiting--;
  }

  /** Removes the running calls of a closed connection from the shared total. */
  close(): void {
    this.#holdings.running -= this.#running;
    this.#holdings = newSharedUsage();
  }

  /** Resumes the queued calls for which there is capacity, a limited number in each event loop turn. */
  admit(): void {
    this.#reportChanges();
    if (this.#borrowers.length > 0) for (const call of this.#borrowers.splice(0)) call.copyRequest();
    if (this.#calls.size === 0) return;
    let resumed = 0;
    for (const call of this.#calls) {
      if (!this.#hasCapacity) return;
      if (resumed === CALLS_PER_TURN || (resumed++ > 0 && this.#options.isOverdue())) return this.#options.wake();
      this.forget(call);
      call.run();
    }
  }

  #reportChanges(): void {
    const hasChanged = this.#options.intake.heldBytes !== this.#reportedRequestBytes;
    if (hasChanged || Math.abs(this.#heapBytes - this.#reportedHeapBytes) > UNREPORTED_BYTES) this.report();
  }

  get #hasCapacity(): boolean {
    const { limits, maxInflated, responses } = this.#options;
    const maxRunning = this.#holdings.running < limits.maxRunningTogether ? limits.maxRunningCalls : MIN_RUNNING;
    return this.#running < maxRunning && this.#inflated < maxInflated && !responses.isFull;
  }
}
