/**
 * Finds the peers whose state differs from this replica's. There are two kinds of evidence: a command had different
 * outcomes (outcomes.ts), or the digests differ (digests.ts).
 */

import type { Logger } from "@quorate/base";
import type { Host } from "../../ports.ts";
import type { Divergence } from "../../replica.ts";
import type { PeerStore } from "../peer-store.ts";
import type { PeerStatus } from "../status.ts";
import { type Digest, Digests } from "./digests.ts";
import { type KnownOutcomes, Outcomes } from "./outcomes.ts";

type DivergencesDeps = {
  readonly id: bigint;
  readonly version: number;
  readonly appliedIndex: () => number;
  readonly host: Pick<Host, "limits">;
  readonly logger: Logger;
};

/** What this replica knows about its own state, for comparisons. A start that rebuilds the state collects it again. */
export type Evidence = { readonly outcomes: KnownOutcomes; readonly digests: readonly Digest[] };

export class Divergences {
  readonly outcomes: Outcomes;
  readonly digests: Digests;
  readonly #deps: DivergencesDeps;
  readonly #store: PeerStore;
  /** The index up to which each peer's outcomes have been compared since that peer started. */
  readonly #compared = new Map<bigint, number>();

  constructor(deps: DivergencesDeps, store: PeerStore) {
    this.#deps = deps;
    this.#store = store;
    this.outcomes = new Outcomes(deps.host.limits);
    this.digests = new Digests(deps.host.limits);
  }

  /** Lists each diverged peer once. Different outcomes are preferred as evidence, because they identify the command. */
  list(): Divergence[] {
    const found = new Map<bigint, Omit<Divergence, "member">>(this.#store.differences);
    for (const [id, index] of this.digests.differences) if (!found.has(id)) found.set(id, { index, here: "digest" });
    return [...found].map(([id, difference]) => ({ member: Number(id), ...difference }));
  }

  evidence(): Evidence {
    return { outcomes: this.outcomes.known, digests: this.digests.recent };
  }

  begin({ outcomes, digests }: Evidence): void {
    this.outcomes.restartAt(outcomes.after, outcomes.thrown);
    this.digests.recent.push(...digests);
  }

  compare(id: bigint, status: PeerStatus): void {
    this.#compareOutcomes(id, status);
    this.#compareDigests(id, status);
  }

  /** Returns what a peer needs for its own comparison. `run` identifies this replica's start. */
  reportTo(
    id: bigint,
    status: PeerStatus | undefined,
    run: string,
  ): Pick<PeerStatus, "compared" | "digest" | "outcomes"> {
    return {
      compared: this.#compared.get(id) ?? 0,
      digest: this.digests.newestUpTo(status?.applied ?? 0),
      outcomes:
        status?.startCheck?.run === run
          ? this.outcomes.report(status.compared, Math.min(this.#deps.appliedIndex(), status.applied))
          : undefined,
    };
  }

  /** A peer that has restarted may apply its commands again, so they are compared again. */
  restarted(id: bigint): void {
    this.#compared.delete(id);
  }

  forget(id: bigint): void {
    this.#compared.delete(id);
    this.digests.differences.delete(id);
    if (this.#store.differences.delete(id)) this.#store.save();
  }

  #compareOutcomes(id: bigint, { outcomes }: PeerStatus): void {
    // The peer lists the commands for which its `apply` threw. Ignore a list that covers entries not yet applied here,
    // which can happen after this replica has restarted.
    if (outcomes === undefined || outcomes.upTo > this.#deps.appliedIndex()) return;
    const { differences } = this.#store;
    const known = differences.get(id);
    const found = this.outcomes.compare(outcomes, known);
    this.#compared.set(id, outcomes.upTo);
    if (found === known) return;
    if (found === undefined) differences.delete(id);
    else differences.set(id, found);
    this.#store.save();
    if (found === undefined) return;
    const [threw, applied] = found.here === "thrown" ? [this.#deps.id, id] : [id, this.#deps.id];
    this.#deps.logger.error(
      `replicas have diverged: command ${found.index} threw on replica ${threw} and was applied on replica ${applied}`,
    );
  }

  /** Compares digests only with peers that have the same machine version, since other versions may hash differently. */
  #compareDigests(id: bigint, { digest, version }: PeerStatus): void {
    if (digest === undefined || version !== this.#deps.version || !this.digests.compare(id, digest)) return;
    this.#deps.logger.error(
      `replicas have diverged: the digests of replicas ${this.#deps.id} and ${id} differ at index ${digest.index}`,
    );
  }
}
