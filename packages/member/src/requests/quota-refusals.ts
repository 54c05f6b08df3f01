/**
 * Delays the error responses to writes that exceeded the quota until the NOSPACE alarm is raised. So a client that gets
 * the error can also see the alarm, as with etcd. The waiters stay in `Proposals`, which limits their number and times
 * them out.
 */
import type { Effects, Settled } from "../events.ts";
import type { Proposals } from "./proposals.ts";

export class QuotaRefusals<W> {
  readonly #proposals: Proposals<W>;
  readonly #held = new Map<bigint, Settled>();

  constructor(proposals: Proposals<W>) {
    this.#proposals = proposals;
  }

  /** Holds the error response to request `id`, and drops the held responses whose requests have timed out. */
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
