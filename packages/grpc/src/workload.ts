/**
 * Limits the concurrent work of one connection, and queues the excess. A new call waits if too many calls are running
 * or too many response bytes are unread. A large read waits until there is capacity for its response.
 *
 * A cancelled call still counts while its handler runs. A client therefore cannot evade the limit by rapidly cancelling
 * its calls.
 */
import { type Limits, newSharedUsage, type SharedUsage } from "./http2/limits.ts";
import type { SendQueue } from "./http2/send-queue.ts";

/** One event loop turn resumes at most this many queued reads and queued calls. */
const READS_PER_TURN = 4;
const CALLS_PER_TURN = 500;
/** A connection may always run this many calls, however many the other connections run. */
const MIN_RUNNING = 100;
/** A connection may always hold this many response bytes, however much the other connections hold. */
const MIN_RESPONSE_BYTES = 4 * 1024 * 1024;
/** A response up to this size is never deferred, however much is queued for the client. */
export const SMALL_RESPONSE_BYTES: number = 4 * 1024;
/**
 * A response above this size is large. A large response counts against the limit on unread response bytes even while it
 * is being built. A read with a large response is deferred as soon as half of that limit is used.
 */
export const LARGE_RESPONSE_BYTES: number = 64 * 1024;

/** A call that can be queued until its connection has capacity. */
export interface Waiting {
  /** Starts the call when it leaves the queue. */
  run(): void;
}

/** The budget of a connection's client, which all connections from its address share. */
export type ClientBudget = {
  /** Whether this connection, which has `unreadBytes` of unread responses, may have more. */
  readonly admitsMore: (unreadBytes: number) => boolean;
  /** Calls `wake` once, when the client has read enough on any of its connections. */
  readonly onceRead: (wake: () => void) => void;
  readonly addUnread: (bytes: number) => void;
};

export type WorkloadOptions = {
  readonly budget?: ClientBudget | undefined;
  readonly limits: Limits;
  /** The limit on running calls with compressed requests, each of which may inflate to the maximum request size. */
  readonly maxInflated: number;
  /** The total usage of all connections that share limits with this connection. */
  readonly holdings: SharedUsage;
};

export class Workload {
  readonly #options: WorkloadOptions;
  readonly #queue: SendQueue<unknown>;
  /** Requests a call of `admit` at the end of this event loop turn. */
  readonly #wake: () => void;
  #holdings: SharedUsage;
  #running = 0;
  #inflated = 0;
  /** The bytes of large responses that are still being built. They count against the limit on unread responses. */
  #reservedBytes = 0;
  /** This connection's part of `holdings.responseBytes`. */
  #reportedBytes = 0;
  readonly #calls = new Set<Waiting>();
  readonly #reads = new Map<Waiting, () => void>();

  constructor(options: WorkloadOptions, queue: SendQueue<unknown>, wake: () => void) {
    this.#options = options;
    this.#holdings = options.holdings;
    this.#queue = queue;
    this.#wake = wake;
  }

  get hasQueuedReads(): boolean {
    return this.#reads.size > 0;
  }

  /** Whether a new call has to wait. */
  get isFull(): boolean {
    return this.#calls.size > 0 || !this.#hasCapacity;
  }

  /**
   * Returns true if a read with a response of `byteLength` bytes must wait until the client has received earlier
   * responses. Large reads already wait at half the limit, which leaves capacity for smaller ones.
   */
  defersRead(byteLength: number): boolean {
    if (byteLength <= SMALL_RESPONSE_BYTES) return false;
    return byteLength > LARGE_RESPONSE_BYTES ? this.#isBackedUp : this.#responseBytes > this.#maxAnswerBytes;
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

  /** Queues a call. Returns false if the queue is full. */
  wait(call: Waiting): boolean {
    const { maxWaitingCalls, maxWaitingTogether } = this.#options.limits;
    if (this.#calls.size >= maxWaitingCalls || this.#holdings.waiting >= maxWaitingTogether) return false;
    this.#calls.add(call);
    this.#holdings.waiting++;
    return true;
  }

  /** Calls `read` when there is capacity for its response. The limit on running calls also bounds this queue. */
  waitToRead(call: Waiting, read: () => void): void {
    this.#reads.set(call, read);
    this.#options.budget?.onceRead(this.#wake);
  }

  /** Removes a finished call. Returns true if it had a queued read, which is dropped. */
  forget(call: Waiting): boolean {
    this.#leaveQueue(call);
    return this.#reads.delete(call);
  }

  /** Removes the running calls and the response bytes of a closed connection from the shared totals. */
  close(): void {
    this.#holdings.running -= this.#running;
    this.#holdings.responseBytes -= this.#reportedBytes;
    this.#holdings = newSharedUsage();
  }

  /** Resumes the queued reads and calls for which there is capacity, a limited number in each event loop turn. */
  admit(): void {
    this.#report();
    if (this.#reads.size === 0 && this.#calls.size === 0) return;
    for (const [call, read] of first(this.#reads, READS_PER_TURN)) {
      if (this.#isBackedUp) break;
      this.#reads.delete(call);
      read();
      // The next connection of this client must see the response, or all that were woken would get one.
      this.#report();
    }
    for (const call of first(this.#calls, CALLS_PER_TURN)) {
      if (!this.#hasCapacity) break;
      this.#leaveQueue(call);
      call.run();
    }
    if (this.#reads.size > 0) this.#options.budget?.onceRead(this.#wake);
    if ((this.#reads.size > 0 && !this.#isBackedUp) || (this.#calls.size > 0 && this.#hasCapacity)) this.#wake();
  }

  #leaveQueue(call: Waiting): void {
    if (this.#calls.delete(call)) this.#holdings.waiting--;
  }

  #report(): void {
    const bytes = this.#responseBytes;
    if (bytes === this.#reportedBytes) return;
    this.#options.budget?.addUnread(bytes - this.#reportedBytes);
    this.#holdings.responseBytes += bytes - this.#reportedBytes;
    this.#reportedBytes = bytes;
  }

  get #responseBytes(): number {
    return this.#queue.finishedBytes + this.#reservedBytes;
  }

  get #maxAnswerBytes(): number {
    const { maxAnswerBytes, maxAnswerTogetherBytes } = this.#options.limits;
    const isShort = this.#holdings.responseBytes > maxAnswerTogetherBytes;
    return isShort ? Math.min(maxAnswerBytes, MIN_RESPONSE_BYTES) : maxAnswerBytes;
  }

  get #isBackedUp(): boolean {
    const bytes = this.#responseBytes;
    return bytes * 2 > this.#maxAnswerBytes || this.#options.budget?.admitsMore(bytes) === false;
  }

  get #hasCapacity(): boolean {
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
