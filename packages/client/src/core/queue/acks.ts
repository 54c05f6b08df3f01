/**
 * Combines the acknowledgements of a consumer's workers, and with a shared lease also the claims of their next jobs.
 * There is no timer: only those that arrive while earlier ones are under way share a request.
 */
import { DONE, type Operation, operationOf, type Result, type Task } from "../task.ts";
import type { Bidder, Taker } from "./bidder.ts";
import type { Claim } from "./claim.ts";
import type { Front } from "./front.ts";
import type { Slots } from "./slots.ts";

type Finished = {
  readonly claim: Claim;
  readonly slots: Slots;
  /** It is undefined once the call is cancelled. */
  done: ((result: Result<Claim | undefined>) => void) | undefined;
  next?: Claim;
};

/** A further request is sent only if it is full. */
const MAX_PENDING_REQUESTS = 1;

export class Acks {
  readonly #bidder: Bidder;
  readonly #front: () => Front | undefined;
  readonly #onEnd: () => void;
  /** It has at most one entry for each slot of a worker. */
  readonly #waiting: Finished[] = [];
  #pendingRequests = 0;

  /**
   * @param front returns undefined if no job may be claimed in the same request.
   * @param onEnd called after each request, which may have given reserved jobs back.
   */
  constructor(bidder: Bidder, front: () => Front | undefined, onEnd: () => void) {
    this.#bidder = bidder;
    this.#front = front;
    this.#onEnd = onEnd;
  }

  /** Tries once, and gives the next job if it has won one. Unless `claim.isAcked` afterwards, call `claim.ack`. */
  finish(claim: Claim, slots: Slots): Operation<Claim | undefined> {
    return (done) => {
      const finished: Finished = { claim, slots, done };
      this.#waiting.push(finished);
      this.#sendIfDue();
      return () => {
        finished.done = undefined;
      };
    };
  }

  #sendIfDue(): void {
    const { maxBids } = this.#bidder;
    if (this.#waiting.length < (this.#pendingRequests < MAX_PENDING_REQUESTS ? 1 : maxBids)) return;
    const batch = this.#waiting.splice(0, maxBids);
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
    const bidder = this.#bidder;
    const acks = batch.map(({ claim }) => claim);
    const front = this.#front();
    // A job that was lost may be free, and one request cannot both delete and claim it.
    const mayBid = front !== undefined && !bidder.mustCheckOrder && !acks.some(({ name }) => front.isFree(name));
    const bids = mayBid ? bidder.plan(front, batch.map(takerOf), batch.length) : [];
    return yield* bids.length + acks.length === 1 ? acks[0]!.ack() : bidder.send({ front, bids, acks, places: [] });
  }
}

function takerOf(finished: Finished): Taker {
  const receive = (claim: Claim): void => {
    finished.next = claim;
  };
  return { slots: finished.slots, accept: () => finished.done && receive };
}
