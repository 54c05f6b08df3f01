/** Reconstructs elections from the changes of role that each member remembers. */
import { RaftRole, type RoleChange } from "@quorate/proto";

export type Witness = { readonly id: bigint; readonly changes: readonly RoleChange[] };

export type Election = {
  readonly term: number;
  /** Undefined if no member knows of a winner. */
  readonly leader: bigint | undefined;
  readonly candidates: readonly bigint[];
  /** The winner, and the other members that are known to have voted for it. */
  readonly voters: readonly bigint[];
  /**
   * How long ago the winner first became known to a member. If there was no winner, this is how long ago the first
   * member entered the term.
   */
  readonly ageMs: number;
  /**
   * The duration of the election. It starts when the first member loses the previous leader, and ends when the winner
   * is known. It is undefined unless both moments were recorded.
   */
  readonly tookMs: number | undefined;
};

/** Returns the elections that the members have seen, newest first. */
export function electionsOf(witnesses: readonly Witness[]): Election[] {
  const all = witnesses.flatMap(({ id, changes }) => changes.map((change) => ({ id, ...change })));
  const isContested = ({ leader, role }: RoleChange): boolean => leader !== 0n || role === RaftRole.CANDIDATE;
  const terms = [...new Set(all.filter(isContested).map(({ term }) => term))].sort((a, b) => b - a);
  return terms.map((term) => {
    const changes = all.filter((change) => change.term === term);
    const led = changes.filter(({ leader }) => leader !== 0n);
    const leader = led[0]?.leader;
    const idsOf = (some: typeof changes): bigint[] => [...new Set(some.map(({ id }) => id))];
    const ageMs = Math.max(...(leader === undefined ? changes : led).map((change) => change.ageMs));
    const losses = witnesses.flatMap((witness) => lossBefore(term, witness.changes) ?? []);
    return {
      term,
      leader,
      candidates: idsOf(changes.filter(({ role }) => role === RaftRole.CANDIDATE || role === RaftRole.LEADER)),
      voters:
        leader === undefined ? [] : [...new Set([leader, ...idsOf(changes.filter(({ vote }) => vote === leader))])],
      ageMs,
      tookMs: leader === undefined || losses.length === 0 ? undefined : Math.max(0, Math.max(...losses) - ageMs),
    };
  });
}

/**
 * Returns how many milliseconds ago a member lost its previous leader, before it learned of the leader of `term`.
 * Returns undefined if the member recorded no leaderless period between these two leaders.
 */
function lossBefore(term: number, changes: readonly RoleChange[]): number | undefined {
  const found = changes.findIndex((change) => change.term === term && change.leader !== 0n);
  const previous = changes.slice(0, Math.max(0, found)).findLastIndex(({ leader }) => leader !== 0n);
  return previous < 0 || previous + 1 === found ? undefined : changes[previous + 1]!.ageMs;
}
