/** The responses of a step. Each caller gets one, with the store's revision at that moment. */
import type { Applier } from "./applier.ts";
import type { FailureCode } from "./errors.ts";
import { CONFIRMED, type Effects, type Settled } from "./events.ts";

export class Answers<W> {
  /** Requests that the cluster failed, for metrics. */
  failures = 0;
  readonly #applier: Applier<W>;
  #effects: Pick<Effects<W>, "waiters" | "settled"> = { waiters: [], settled: [] };

  /** @param applier provides the store. */
  constructor(applier: Applier<W>) {
    this.#applier = applier;
  }

  /** Later responses are added to these effects. */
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

  /** Reports success if there is no code. */
  end(waiter: W, code: FailureCode | undefined): void {
    if (code === undefined) this.confirm(waiter);
    else this.fail(waiter, code);
  }

  #settle(waiter: W, settled: Settled): void {
    this.#effects.waiters.push(waiter);
    this.#effects.settled.push(settled);
  }
}
