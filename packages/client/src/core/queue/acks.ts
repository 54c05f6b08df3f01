/**
 * Batches the job acknowledgements of a consumer's workers. The same request also claims the workers' next jobs, on the
 * shared lease or on the leases of the finished jobs. There is no batching timer: acknowledgements are combined only if
 * they arrive while a request is in flight.
 */
import { DONE, type Operation, operationOf, type Result, type Task } from "../task.ts";
import type { Claim } from "./claim.ts";
import type { Claimer } from "./claimer.ts";
import type { Front } from "./front.ts";

type Finished = {
  readonly claim: Claim;
  readonly wantsNext: () => boolean;
  /** The callback of `finish`. It is undefined once that call has been cancelled. */
  done: ((result: Result<Claim | undefined>) => void) | undefined;
  next?: Claim;
};

export class Acks {
  readonly #claimer: Claimer;
  readonly #front: () => Front | undefined;
  readonly #onEnd: () => void;
  /** The acknowledgements that have not been sent yet. Their number is bounded by the workers' concurrency. */
  readonly #waiting: Finished[] = [];
  #pendingRequests = 0;

  /**
   * @param front returns the local copy of the queue, or undefined if it has not been read yet.
   * @param onEnd is called after each request, because jobs that were reserved for it may be available again.
   */
  constructor(claimer: Claimer, front: () => Front | undefined, onEnd: () => void) {
    this.#claimer = claimer;
    this.#front = front;
    this.#onEnd = onEnd;
  }

  /**
   * Makes one attempt to acknowledge a job. The result is the next job, if the same request has claimed one. If
   * `claim.isAcked` is still false afterwards, the caller must fall back on `claim.ack`.
   */
  finish(claim: Claim, wantsNext: () => boolean): Operation<Claim | undefined> {
    return (done) => {
      const finished: Finished = { claim, wantsNext, done };
      this.#waiting.push(finished);
      this.#sendIfDue();
      return () => {
        finished.done = undefined;
      };
    };
  }

  #sendIfDue(): void {
    const { maxOps } = this.#claimer;
    // While a request is in flight, another is sent only if there is a full batch.
    if (this.#waiting.length < (this.#pendingRequests === 0 ? 1 : maxOps)) return;
    const batch = this.#waiting.splice(0, maxOps);
    this.#pendingRequests++;
    operationOf(this.#send(batch))(({ error }) => {
      this.#pendingRequests--;
      // After a failure, do not delay the queued acknowledgements further. Their workers send them individually.
      if (error !== undefined) for (const { done } of this.#waiting.splice(0)) done?.(DONE);
      this.#sendIfDue();
      for (const { done, next } of batch) done?.(error === undefined ? { value: next } : { error });
      this.#onEnd();
    });
  }

  *#send(batch: readonly Finished[]): Task<unknown> {
    const claimer = this.#claimer;
    const acks = batch.map(({ claim }) => claim);
    const front = this.#front();
    // If our claim on a finished job has expired, that job may be free to claim again. In that case claim no new jobs,
    // because one transaction cannot both delete and claim the same job.
    const mayClaim = front && !claimer.mustCheckOrder(front) && !acks.some(({ name }) => front.isFree(name));
    const requests = mayClaim ? claimer.plan(front, batch.filter(isWaiting).length, acks) : [];
    if (requests.length + acks.length === 1) return yield* acks[0]!.ack();
    const nextReceiver = (): ((claim: Claim) => void) | undefined => {
      const finished = batch.find(isWaiting);
      return finished && ((claim) => (finished.next = claim));
    };
    return yield* claimer.send({ front, requests, acks, places: [], nextReceiver });
  }
}

function isWaiting({ done, next, wantsNext }: Finished): boolean {
  return done !== undefined && next === undefined && wantsNext();
}
