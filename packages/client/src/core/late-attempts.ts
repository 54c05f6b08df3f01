/**
 * Keeps the attempts of one request that have exceeded their limit. The client cannot tell a lost request from a
 * distant member, so it sends another one, and takes whichever succeeds first.
 */
import { type Cancel, StatusCode } from "@quorate/base";
import type { Connection } from "./connection.ts";
import type { Call } from "./pending-call.ts";
import type { Status } from "./ports.ts";
import { type Attempt, repeat } from "./repeat.ts";
import type { Route } from "./retries.ts";
import { failedWith } from "./send.ts";
import { delay, ignore, operationOf, perform, race, type Task, Waiters } from "./task.ts";

/** Above this the oldest one is cancelled. */
const MAX_ATTEMPTS = 8;
const OVERDUE: Status = { code: StatusCode.DeadlineExceeded, message: "context deadline exceeded" };

export class LateAttempts<Req, Res> {
  /** How many attempts have reached their limit. */
  timeouts = 0;
  readonly #call: Call<Req, Res>;
  readonly #open = new Map<Cancel, Connection>();
  readonly #answers = new Waiters<Res>();

  constructor(call: Call<Req, Res>) {
    this.#call = call;
  }

  /** Like the function `repeat`, but the success of a late attempt also ends it. */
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

  /** Runs an attempt. After `limitMs`, or if the client leaves the connection, it reports a failure but continues. */
  limit(attempt: Attempt<Res>, { connection }: Route, limitMs: number): Attempt<Res> {
    const { deps, retries } = this.#call;
    const timeout = delay(deps.host, limitMs < retries.remainingMs ? limitMs : Number.POSITIVE_INFINITY);
    return (done) => {
      const stopWaiting = (): void => {
        cancelTimer();
        stay();
      };
      const becomeLate = (status: Status): void => {
        stopWaiting();
        const [oldest = ignore] = this.#open.set(cancel, connection).keys();
        if (this.#open.size > MAX_ATTEMPTS && this.#open.delete(oldest)) oldest();
        done({ value: failedWith(status) });
      };
      const stay = connection.onLeave(becomeLate);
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
