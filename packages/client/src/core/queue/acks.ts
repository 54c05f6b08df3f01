/**
 * Combines the acknowledgements of a consumer's workers, and with a shared lease also the claims of their next jobs.
 * There is no timer: only those that arrive while earlier ones are under way share a request.
 */
import { DONE, type Operation, operationOf, type Result, type Task } from "../task.ts";
import type { Claim } from "./claim.ts";
import type { Claimer } from "./claimer.ts";
import type { Front } from "./front.ts";

type Finished = {
  readonly claim: Claim;
  readonly wantsNext: () => boolean;
  /** It is undefined once the call is cancelled. */
  done: ((result: Result<Claim | undefined>) => void) | undefined;
  next?: Claim;
};

export class Acks {
  readonly #claimer: Claimer;
  readonly #front: () => Front | undefined;
  readonly #onEnd: () => void;
  /** It has at most one entry for each slot of a worker. */
  readonly #waiting: Finished[] = [];
  #pendingRequests = 0;

  /**
   * @param front returns undefined if no job may be claimed in the same request.
   * @param onEnd called after each request, which may have given reserved jobs back.
   */
  constructor(claimer: Claimer, front: () => Front | undefined, onEnd: () => void) {
    this.#claimer = claimer;
    this.#front = front;
    this.#onEnd = onEnd;
  }

  /** Tries once, and gives the next job if it has claimed one. Unless `claim.isAcked` afterwards, call `claim.ack`. */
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
    // A further request is sent only if it is full.
    if (this.#waiting.length < (this.#pendingRequests === 0 ? 1 : maxOps)) return;
    const batch = this.#waiting.splice(0, maxOps);
    this.#pendingRequests++;
    operationOf(this.#send(batch))(({ error }) => {
      this.#pendingRequests--;
      // After a failure, the others have waited long enough.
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
    // A job that was lost may be free, and one request cannot both delete and claim it.
    const mayClaim = front && !claimer.mustCheckOrder(front) && !acks.some(({ name }) => front.isFree(name));
    const requests = mayClaim ? claimer.plan(front, batch.filter(isWaiting).length) : [];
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
