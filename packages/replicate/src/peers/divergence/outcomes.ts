/**
 * Records the commands for which `apply` threw, and compares that record with a peer's. If a command throws on one
 * replica but succeeds on another, their states have diverged. The typical cause is that only one replica was upgraded.
 */
import { LIMITS, type Limits } from "../../limits.ts";

/** The indexes in (after, upTo] at which `apply` threw. */
export type OutcomeReport = { readonly after: number; readonly upTo: number; readonly thrown: readonly number[] };

/** The first command that threw on one replica but succeeded on another. `here` is the outcome on this replica. */
export type Difference = { readonly index: number; readonly here: "applied" | "thrown" };

export type KnownOutcomes = Omit<OutcomeReport, "upTo">;

export class Outcomes {
  /** Outcomes are known only for the commands after this index. */
  #after = 0;
  #thrown: number[] = [];
  readonly #limits: Limits;

  constructor(limits: Limits = LIMITS) {
    this.#limits = limits;
  }

  get known(): KnownOutcomes {
    return { after: this.#after, thrown: this.#thrown };
  }

  /** Records an index. Above the limit, the older half is dropped. */
  threw(index: number): void {
    const { thrownIndexes } = this.#limits;
    if (this.#thrown.push(index) <= thrownIndexes) return;
    this.#after = this.#thrown[thrownIndexes / 2 - 1] ?? 0;
    this.#thrown = this.#thrown.slice(thrownIndexes / 2);
  }

  /** Returns the outcome of an entry that has been applied, if it is still known. */
  at(index: number): Difference["here"] | undefined {
    if (index <= this.#after) return undefined;
    return this.#thrown[this.#positionAfter(index - 1)] === index ? "thrown" : "applied";
  }

  /** Replaces the record, because the state was replaced. After a snapshot, only later outcomes will be known. */
  restartAt(index: number, thrown: readonly number[] = []): void {
    this.#after = index;
    this.#thrown = [...thrown];
  }

  /**
   * Lists, for a peer, the indexes in (after, upTo] at which `apply` threw. If there are too many, the report covers a
   * shorter range. Both this replica and the peer must have applied the entry at `upTo`.
   */
  report(after: number, upTo: number): OutcomeReport | undefined {
    const from = Math.max(after, this.#after);
    if (from >= upTo) return undefined;
    const start = this.#positionAfter(from);
    const end = this.#positionAfter(upTo);
    const thrown = this.#thrown.slice(start, Math.min(end, start + this.#limits.reportedIndexes));
    return { after: from, upTo: start + thrown.length < end ? (thrown.at(-1) ?? upTo) : upTo, thrown };
  }

  /**
   * Compares a peer's report with this replica's outcomes. Returns the first command that threw on one replica but
   * succeeded on the other.
   *
   * `known` is the result of the previous comparison. It is returned unchanged until both replicas have the same
   * outcome for its command. That can happen when a replica restarts and applies the command again.
   */
  compare({ after, upTo, thrown }: OutcomeReport, known: Difference | undefined): Difference | undefined {
    const from = Math.max(after, this.#after);
    const ours = this.#thrown.slice(this.#positionAfter(from), this.#positionAfter(upTo));
    if (known !== undefined) {
      const { index, here } = known;
      const hasThrown = index > from ? ours.includes(index) : here === "thrown";
      if (index <= after || index > upTo || hasThrown !== thrown.includes(index)) return known;
    }
    return firstDifference(
      ours,
      thrown.filter((index) => index > from),
    );
  }

  #positionAfter(index: number): number {
    let [low, high] = [0, this.#thrown.length];
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.#thrown[middle] ?? 0) <= index) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

function firstDifference(ours: readonly number[], theirs: readonly number[]): Difference | undefined {
  for (let i = 0; i < Math.max(ours.length, theirs.length); i++) {
    const here = ours[i] ?? Number.POSITIVE_INFINITY;
    const there = theirs[i] ?? Number.POSITIVE_INFINITY;
    if (here !== there) return here < there ? { index: here, here: "thrown" } : { index: there, here: "applied" };
  }
  return undefined;
}
