/**
 * Finds the peers whose state differs from this replica's. There are two kinds of evidence: a command had different
 * outcomes (outcomes.ts), or the digests differ (digests.ts).
 */

import type { Logger } from "@quorate/base";
import { type Members, votersOf } from "../../members.ts";
import type { Host } from "../../ports.ts";
import type { Divergence } from "../../replica.ts";
import type { PeerStore } from "../peer-store.ts";
import type { PeerStatus } from "../status.ts";
import { type Digest, Digests } from "./digests.ts";
import { type Dissenter, majorityOf } from "./majority.ts";
import { type KnownOutcomes, Outcomes } from "./outcomes.ts";

type DivergencesDeps = {
  readonly id: bigint;
  readonly version: number;
  readonly members: () => Members;
  readonly appliedIndex: () => number;
  readonly host: Pick<Host, "limits">;
  readonly logger: Logger;
};

/** What this replica knows about its own state, for comparisons. A start that rebuilds the state collects it again. */
export type Evidence = { readonly outcomes: KnownOutcomes; readonly digests: readonly Digest[] };

const NOBODY: readonly bigint[] = [];

export class Divergences {
  readonly outcomes: Outcomes;
  readonly digests: Digests;
  readonly #deps: DivergencesDeps;
  readonly #store: PeerStore;
  /** The index up to which each peer's outcomes have been compared since that peer started. */
  readonly #compared = new Map<bigint, number>();
  /** The differences that each peer has last reported. */
  readonly #reported = new Map<bigint, readonly Divergence[] | undefined>();
  /** For each peer that reports that this replica's digest differs from its own, the index of those digests. */
  readonly #reportedDigests = new Map<bigint, number>();

  constructor(deps: DivergencesDeps, store: PeerStore) {
    this.#deps = deps;
    this.#store = store;
    this.outcomes = new Outcomes(deps.host.limits);
    this.digests = new Digests(deps.host.limits);
  }

  /** Lists each diverged peer once. Different outcomes are preferred as evidence, because they identify the command. */
  list(): Divergence[] {
    const found = new Map<bigint, Omit<Divergence, "member">>(this.#store.differences);
    for (const [id, { index }] of this.digests.differences)
      if (!found.has(id)) found.set(id, { index, here: "digest" });
    return [...found].map(([id, difference]) => ({ member: Number(id), ...difference }));
  }

  /** Returns the voters that outvote this replica's state at the index `applied` (majority.ts), or none. */
  outvotedBy(applied?: number): readonly bigint[] {
    if (this.#store.differences.size + this.digests.differences.size + this.#reportedDigests.size === 0) return NOBODY;
    const voters = votersOf(this.#deps.members());
    const dissenters = voters.flatMap((id) => {
      const difference = this.#differenceFrom(id, applied ?? this.#deps.appliedIndex());
      return difference === undefined ? [] : [{ id, ...difference, reported: this.#reported.get(id) }];
    });
    return majorityOf(dissenters, voters.length);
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
    this.#reported.set(id, status.diverged);
    const own = status.diverged?.find(({ member, here }) => member === Number(this.#deps.id) && here === "digest");
    if (own === undefined) this.#reportedDigests.delete(id);
    else this.#reportedDigests.set(id, own.index);
  }

  /** Returns what a peer needs for its own comparison. `run` identifies this replica's start. */
  reportTo(
    id: bigint,
    status: PeerStatus | undefined,
    run: string,
  ): Pick<PeerStatus, "compared" | "digest" | "outcomes" | "diverged"> {
    return {
      diverged: this.list(),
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
    for (const map of [this.#compared, this.#reported, this.#reportedDigests, this.digests.differences]) map.delete(id);
    if (this.#store.differences.delete(id)) this.#store.save();
  }

  #differenceFrom(id: bigint, applied: number): Pick<Dissenter, "index" | "value"> | undefined {
    const saved = this.#store.differences.get(id);
    // A restart applies the command again, perhaps with corrected code. That counts before the peer has compared it.
    if (saved !== undefined && saved.index <= applied && (this.outcomes.at(saved.index) ?? saved.here) === saved.here)
      return { index: saved.index, value: saved.here };
    const digest = this.digests.differences.get(id);
    if (digest !== undefined) return { index: digest.index, value: digest.checksum };
    // A restart from a later snapshot keeps the state, but has no digest to compare. The peer still remembers it.
    const index = this.#reportedDigests.get(id);
    if (index === undefined || index > applied || index <= (this.digests.recent.at(-1)?.index ?? 0)) return undefined;
    return { index, value: undefined };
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
