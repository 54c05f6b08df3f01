/**
 * A set of voters that decides by majority. It is immutable, and knows nothing about logs or messages.
 *
 * Example: voters 1, 2 and 3 have acknowledged indexes 10, 20 and 30. Two of the three have all entries up to 20, so
 * the committed index is 20.
 */
import { compareIds } from "@quorate/base";
import type { Index, NodeId } from "../types.ts";
import { VoteResult } from "./vote-result.ts";

/** Returns the highest index that a voter has acknowledged, or undefined if it is unknown. etcd's AckedIndexer. */
export type AckedIndexer = (id: NodeId) => Index | undefined;

/** With up to this many voters, `committedIndex` sorts in a shared array instead of allocating a new one. */
const SMALL_CONFIG = 16;
const scratch = new Float64Array(SMALL_CONFIG);

export class MajorityConfig {
  readonly #ids: readonly NodeId[];
  readonly #members: ReadonlySet<NodeId>;

  /**
   * @param ids The voters, in any order. Duplicates are ignored.
   */
  constructor(ids: Iterable<NodeId> = []) {
    this.#members = new Set(ids);
    this.#ids = [...this.#members].sort(compareIds);
  }

  get size(): number {
    return this.#ids.length;
  }

  has(id: NodeId): boolean {
    return this.#members.has(id);
  }

  /** Voters in ascending order. */
  ids(): readonly NodeId[] {
    return this.#ids;
  }

  /** The smallest number of voters that is a majority. */
  quorum(): number {
    return (this.#ids.length >>> 1) + 1;
  }

  /**
   * Returns the largest index that a majority has acknowledged. Returns Infinity if there are no voters, because
   * JointConfig takes the minimum over two sets of voters, and an empty set must not lower that minimum.
   */
  committedIndex(acked: AckedIndexer): Index {
    const n = this.#ids.length;
    if (n === 0) return Number.POSITIVE_INFINITY;
    const sorted = n <= SMALL_CONFIG ? scratch : new Float64Array(n);
    for (let i = 0; i < n; i++) {
      const index = acked(this.#ids[i]!) ?? 0;
      let at = i;
      for (; at > 0 && sorted[at - 1]! > index; at--) sorted[at] = sorted[at - 1]!;
      sorted[at] = index;
    }
    return sorted[n - this.quorum()]!;
  }

  /**
   * Returns the outcome of a vote so far. `votes` returns undefined for a voter that has not responded. If there are no
   * voters, the vote counts as won.
   */
  voteResult(votes: (id: NodeId) => boolean | undefined): VoteResult {
    if (this.#ids.length === 0) return VoteResult.VoteWon;
    let yes = 0;
    let missing = 0;
    for (const id of this.#ids) {
      const vote = votes(id);
      if (vote === undefined) missing++;
      else if (vote) yes++;
    }
    if (yes >= this.quorum()) return VoteResult.VoteWon;
    return yes + missing >= this.quorum() ? VoteResult.VotePending : VoteResult.VoteLost;
  }

  /** Formats the voters as `(1 2 3)`, with the ids in hex. */
  toString(): string {
    return `(${this.#ids.map((id) => id.toString(16)).join(" ")})`;
  }

  /**
   * Draws a bar chart with one line per voter, like etcd's Describe. The length of a voter's bar is the number of
   * voters that have acknowledged a lower index.
   */
  describe(acked: AckedIndexer): string {
    const n = this.#ids.length;
    if (n === 0) return "<empty majority quorum>";
    const bars = rankBars(this.#ids, acked);
    let picture = `${" ".repeat(n)}    idx\n`;
    for (const id of this.#ids) {
      const index = acked(id);
      const bar = bars.get(id) ?? 0;
      picture += index === undefined ? `?${" ".repeat(n)}` : `${"x".repeat(bar)}>${" ".repeat(n - bar)}`;
      picture += ` ${String(index ?? 0).padStart(5)}    (id=${id.toString(16)})\n`;
    }
    return picture;
  }
}

/** Rank of each voter by (index, id); voters with equal indexes share the lower rank. */
function rankBars(ids: readonly NodeId[], acked: AckedIndexer): Map<NodeId, number> {
  const ranked = ids.map((id) => ({ id, index: acked(id) ?? 0 }));
  ranked.sort((a, b) => a.index - b.index || compareIds(a.id, b.id));
  const bars = new Map<NodeId, number>();
  let bar = 0;
  ranked.forEach(({ id, index }, rank) => {
    if (rank > 0 && index > (ranked[rank - 1]?.index ?? 0)) bar = rank;
    bars.set(id, bar);
  });
  return bars;
}
