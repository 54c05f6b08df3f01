/**
 * Holds the refusals of writes that exceeded the quota when they were applied, until the NOSPACE alarm exists. So a
 * refused client finds the alarm, as with etcd. The waiters stay among the proposals, which bound them and time out.
 */
import type { Effects, Settled } from "./events.ts";
import type { Proposals } from "./proposals.ts";

export class QuotaRefusals<W> {
  readonly #proposals: Proposals<W>;
  readonly #held = new Map<bigint, Settled>();

  constructor(proposals: Proposals<W>) {
    this.#proposals = proposals;
  }

  /** Also drops the oldest refusals if their requests have timed out. */
  hold(id: bigint, refusal: Settled): void {
    for (const oldest of this.#held.keys()) {
      if (this.#proposals.has(oldest)) break;
      this.#held.delete(oldest);
    }
    if (this.#proposals.has(id)) this.#held.set(id, refusal);
  }

  /** Responds to the requests that still wait, and returns their number. */
  release({ waiters, settled }: Pick<Effects<W>, "waiters" | "settled">): number {
    const before = waiters.length;
    for (const [id, refusal] of this.#held) {
      const waiter = this.#proposals.take(id);
      if (waiter === undefined) continue;
      waiters.push(waiter);
      settled.push(refusal);
    }
    this.#held.clear();
    return waiters.length - before;
  }
}
