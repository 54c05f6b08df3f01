/** Adds responses for waiting callers to the output of `Member.step`. A failure carries the store's revision. */
import type { Applier } from "./applier.ts";
import type { FailureCode } from "./errors.ts";
import { CONFIRMED, type Effects, type Settled } from "./events.ts";

export class Answers<W> {
  /** The number of requests that `fail` has rejected, for metrics. */
  failures = 0;
  readonly #applier: Applier<W>;
  #effects: Pick<Effects<W>, "waiters" | "settled"> = { waiters: [], settled: [] };

  /** @param applier provides the store, whose revision is reported with each failure. */
  constructor(applier: Applier<W>) {
    this.#applier = applier;
  }

  /** Called at the start of `Member.step`. Responses are added to `effects` until the next call. */
  beginStep(effects: Pick<Effects<W>, "waiters" | "settled">): void {
    this.#effects = effects;
  }

  confirm(waiter: W): void {
    this.#settle(waiter, CONFIRMED);
  }

  fail(waiter: W, code: FailureCode): void {
    this.failures++;
    this.#settle(waiter, { kind: "failed", code, revision: this.#applier.machine.parts.store.currentRev });
  }

  /** Fails the request with `code`, or reports success if `code` is undefined. */
  end(waiter: W, code: FailureCode | undefined): void {
    if (code === undefined) this.confirm(waiter);
    else this.fail(waiter, code);
  }

  #settle(waiter: W, settled: Settled): void {
    this.#effects.waiters.push(waiter);
    this.#effects.settled.push(settled);
  }
}
