/**
 * Collects the renewals of all keep-alive streams of a member into batches. A batch is sent at the end of the turn, or
 * when the previous batch is done, so batches grow with the load. A renewal never joins a batch that was already sent,
 * because the leadership check for that batch may have begun before the renewal arrived.
 */
import type { Cancel, Timers } from "@quorate/base";
import { MAX_LEASE_BATCH } from "./batch-protocol.ts";

/** While a member has this many pending renewals, it reads only one at a time from each stream. */
export const MAX_PENDING_RENEWALS = 8_192;
/**
 * Limits how long a batch waits for the previous batch. The previous batch may be lost, and short leases would expire
 * before its request timed out. The limit is this time multiplied by the number of batches in flight. The
 * multiplication protects a slow leader, because each batch in flight takes another connection.
 */
const BATCH_WAIT_MS = 100;

type Send<T> = (batch: readonly T[], done: () => void) => void;

export class RenewalBatcher<T> {
  readonly #timers: Timers;
  readonly #send: Send<T>;
  readonly #waiting: T[] = [];
  #pending = 0;
  #running = 0;
  /** The most recently sent batch, or undefined once it is done. */
  #latest: readonly T[] | undefined;
  #cancelFlush: Cancel | undefined;

  /** @param send calls `done` once, when every renewal of the batch has a result. */
  constructor(timers: Timers, send: Send<T>) {
    this.#timers = timers;
    this.#send = send;
  }

  /** Queues a renewal. Returns false if so many are pending that the stream should pause until it has its results. */
  add(renewal: T): boolean {
    this.#waiting.push(renewal);
    this.#schedule();
    return ++this.#pending < MAX_PENDING_RENEWALS;
  }

  #schedule(): void {
    if (this.#cancelFlush !== undefined || this.#waiting.length === 0) return;
    const isIdle = this.#latest === undefined;
    this.#cancelFlush = isIdle
      ? this.#timers.nextTurn(this.#flush)
      : this.#timers.after(this.#running * BATCH_WAIT_MS, this.#flush);
  }

  readonly #flush = (): void => {
    this.#cancelFlush = undefined;
    const renewals = this.#waiting.splice(0);
    for (let at = 0; at < renewals.length; at += MAX_LEASE_BATCH) {
      const batch = renewals.slice(at, at + MAX_LEASE_BATCH);
      this.#latest = batch;
      this.#running++;
      this.#send(batch, () => this.#finish(batch));
    }
  };

  #finish(batch: readonly T[]): void {
    this.#pending -= batch.length;
    this.#running--;
    if (this.#latest !== batch) return;
    this.#latest = undefined;
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    this.#schedule();
  }
}
