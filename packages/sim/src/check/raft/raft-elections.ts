/** Tracks the leader, the votes and the commits of each term, and validates new leaders. */
import type { LogBook } from "./raft-log-book.ts";
import type { RaftProcess } from "./raft-process.ts";

export class Elections {
  readonly #book: LogBook;
  readonly #leaders = new Map<number, RaftProcess>();
  /** Votes that have been sent, by term and candidate. */
  readonly #granted = new Map<string, Set<bigint>>();
  /** The last index committed in each term, in term order. */
  readonly #commits: { readonly term: number; last: number }[] = [];
  #topTerm = 0;

  constructor(book: LogBook) {
    this.#book = book;
  }

  /** The number of terms that had a leader. */
  get count(): number {
    return this.#leaders.size;
  }

  /** Records a vote that has been sent. */
  granted(voter: bigint, vote: { readonly term: number; readonly to: bigint }): void {
    const key = `${vote.term}/${vote.to}`;
    const voters = this.#granted.get(key);
    if (voters === undefined) this.#granted.set(key, new Set([voter]));
    else voters.add(voter);
  }

  /** Whether a vote can have been counted: it was sent, or it is the candidate's own and durable. */
  hasVote(candidate: RaftProcess, term: number, voter: bigint): boolean {
    if (voter === candidate.id) return candidate.votes.get(term) === candidate.id;
    return this.#granted.get(`${term}/${candidate.id}`)?.has(voter) === true;
  }

  /** The leader of this term, if its process is still running. */
  leaderOf(term: number): RaftProcess | undefined {
    const leader = this.#leaders.get(term);
    return leader?.isRunning === true ? leader : undefined;
  }

  /** A member has become the leader of its term. */
  elected(leader: RaftProcess): void {
    const { term, id } = leader;
    const known = this.#leaders.get(term) ?? leader;
    const who = known.id === id ? "the process before it" : `member ${known.id.toString(16)}`;
    if (known !== leader) leader.violate("two leaders", `it leads in term ${term}, as ${who} did`);
    this.#leaders.set(term, leader);
    this.#topTerm = Math.max(this.#topTerm, term);
    this.#checkComplete(leader, this.#committedBefore(term));
  }

  /**
   * A member in `term` was the first to commit up to `index`. A leader of a later term must already have that entry.
   */
  committed(term: number, index: number): void {
    const newest = this.#commits[this.#commits.length - 1];
    if (newest !== undefined && newest.term >= term) newest.last = index;
    else this.#commits.push({ term, last: index });
    const leader = term < this.#topTerm ? this.leaderOf(this.#topTerm) : undefined;
    if (leader !== undefined) this.#checkComplete(leader, index);
  }

  #checkComplete(leader: RaftProcess, index: number): void {
    const entry = this.#book.canonical(index);
    if (entry === undefined || leader.image.holds(index, entry.term)) return;
    const sentence = `it leads in term ${leader.term} without entry ${index} (term ${entry.term}), which is committed`;
    leader.violate("leader completeness", sentence);
  }

  /** The last index that was committed in earlier terms. */
  #committedBefore(term: number): number {
    for (let i = this.#commits.length - 1; i >= 0; i--) {
      const commit = this.#commits[i]!;
      if (commit.term < term) return commit.last;
    }
    return 0;
  }
}
