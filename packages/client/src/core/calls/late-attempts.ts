/**
 * Keeps the overdue attempts of one request running. The client cannot tell whether a request was lost or the member is
 * just far away. So it sends a further attempt, and uses whichever attempt succeeds first.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import type { Connection } from "../endpoints/connection.ts";
import type { Status } from "../ports.ts";
import { delay, ignore, operationOf, perform, race, type Task, Waiters } from "../task.ts";
import type { Call } from "./pending-call.ts";
import { type Attempt, repeat } from "./repeat.ts";
import type { Route } from "./retries.ts";
import { failedWith } from "./send.ts";

/** If more overdue attempts than this are open, the oldest is cancelled. */
const MAX_ATTEMPTS = 8;
const OVERDUE: Status = { code: StatusCode.DeadlineExceeded, message: "context deadline exceeded" };

export class LateAttempts<Req, Res> {
  /** The number of attempts that have become overdue. */
  timeouts = 0;
  readonly #call: Call<Req, Res>;
  readonly #open = new Map<Cancel, Connection>();
  readonly #answers = new Waiters<Res>();

  constructor(call: Call<Req, Res>) {
    this.#call = call;
  }

  /** Runs the retry loop of `repeat.ts`, but also returns as soon as an overdue attempt succeeds. */
  *repeat(attemptOn: (route: Route) => Attempt<Res>): Task<Res> {
    try {
      return yield* perform(race(this.#answers.next, operationOf(repeat(this.#call, attemptOn))));
    } finally {
      for (const cancel of this.#open.keys()) cancel();
    }
  }

  isWaitingOn(connection: Connection): boolean {
    return [...this.#open.values()].includes(connection);
  }

  /**
   * Wraps an attempt so that it reports a failure after `limitMs`, or when the client stops using the connection. The
   * retry loop then starts the next attempt, while this attempt keeps running in the background.
   */
  limit(attempt: Attempt<Res>, { connection }: Route, limitMs: number): Attempt<Res> {
    const { deps, retries } = this.#call;
    const timeout = delay(deps.host, limitMs < retries.remainingMs ? limitMs : Number.POSITIVE_INFINITY);
    return (done) => {
      const stopWaiting = (): void => {
        cancelTimer();
        offLeave();
      };
      const becomeLate = (status: Status): void => {
        stopWaiting();
        const [oldest = ignore] = this.#open.set(cancel, connection).keys();
        if (this.#open.size > MAX_ATTEMPTS && this.#open.delete(oldest)) oldest();
        done({ value: failedWith(status) });
      };
      const offLeave = connection.onLeave(becomeLate);
      const cancelTimer = timeout(() => {
        this.timeouts++;
        becomeLate(OVERDUE);
      });
      let cancel = ignore;
      cancel = attempt((result) => {
        stopWaiting();
        if (!this.#open.delete(cancel)) done(result);
        else if (result.error === undefined && result.value.kind === "ok")
          this.#answers.wake({ value: result.value.response });
      });
      return () => {
        stopWaiting();
        cancel();
      };
    };
  }
}
