/**
 * Decides which membership changes are safe now, given the members that are alive, and when the leader promotes a
 * learner. Whether a change is valid is decided when it is applied, identically on every replica (members.ts).
 */
import { type ConfChange, ConfChangeType, newConfChange } from "@quorate/proto";
import { NONE, type Status } from "@quorate/raft";
import type { Admission } from "./changes.ts";
import { type Members, votersOf } from "./members.ts";
import type { PeerView } from "./peers/peer-view.ts";
import { ELECTION_TICKS } from "./start-raft.ts";

export type MembershipPolicyDeps = {
  readonly members: Members;
  readonly peers: Pick<PeerView, "recordOf" | "statusOf" | "wasActiveAfter">;
  readonly leader: () => bigint;
  readonly transfer: (to: bigint) => void;
  readonly now: () => number;
  readonly tickMs: number;
};

/** A learner has caught up once it reaches, within an election timeout, what was committed before (thesis 4.2.1). */
type Round = { readonly target: number; readonly startedMs: number };

export class MembershipPolicy {
  readonly #deps: MembershipPolicyDeps;
  readonly #rounds = new Map<bigint, Round>();

  constructor(deps: MembershipPolicyDeps) {
    this.#deps = deps;
  }

  /** Only contact after `requestedMs` counts as alive: a member may have died just before the request. */
  admit(change: ConfChange, requestedMs: number): Admission {
    const { members, peers, leader, now, tickMs } = this.#deps;
    const voters = votersOf(members);
    if (leader() === NONE || voters.length === 0) return { kind: "wait" };
    const { nodeId, type } = change;
    const isAddition = type === ConfChangeType.ConfChangeAddNode;
    // A legacy leader would neither replicate to a learner nor promote it.
    if (isAddition && (members.urls.has(nodeId) || !voters.some((id) => peers.recordOf(id)?.isLegacy)))
      return { kind: "propose", change: newConfChange({ ...change, type: ConfChangeType.ConfChangeAddLearnerNode }) };
    const isLastMember = members.urls.size === 1 && voters.includes(nodeId);
    // Raft would drop it silently. Another leader shows that this replica has not applied all changes yet.
    if (isLastMember && leader() === nodeId) return { kind: "refuse", problem: "the last member cannot be removed" };
    // A legacy leader does not report which members are alive.
    if (isLastMember || peers.recordOf(leader())?.isLegacy) return { kind: "propose", change };
    const after = isAddition ? [...voters, nodeId] : voters.filter((id) => id !== nodeId);
    const isAlive = (id: bigint): boolean => peers.wasActiveAfter(id, requestedMs + tickMs);
    if (hasQuorum(after, isAlive)) {
      const [survivor] = after;
      if (survivor === undefined || after.length > 1 || nodeId !== leader()) return { kind: "propose", change };
      // If the leader crashed after its removal, with the longer log, the only other voter could never be elected.
      this.#deps.transfer(survivor);
      return { kind: "wait" };
    }
    const mayBecomeSafe = !hasQuorum(voters, isAlive) || [...members.learners].some(isAlive);
    if (mayBecomeSafe || now() - requestedMs < ELECTION_TICKS * tickMs) return { kind: "wait" };
    const silent = after.filter((id) => !isAlive(id));
    const cause =
      after.length === 0 ? "no other member is a voter yet" : `member ${silent.join(", ")} does not respond`;
    const what = `${isAddition ? "adding" : "removing"} member ${nodeId}`;
    return { kind: "refuse", problem: `${what} would leave no quorum: ${cause}` };
  }

  /** Returns the promotion that the leader is to propose, if any. Called at each tick while there are learners. */
  promotion({ progress, hardState }: Status): ConfChange | undefined {
    const { members, peers, now, tickMs } = this.#deps;
    const since = now() - ELECTION_TICKS * tickMs;
    for (const id of this.#rounds.keys()) if (!members.learners.has(id)) this.#rounds.delete(id);
    for (const id of members.learners) {
      const match = progress.get(id)?.match ?? 0;
      const round = this.#rounds.get(id);
      if (round !== undefined && Math.min(match, peers.statusOf(id)?.applied ?? match) < round.target) continue;
      this.#rounds.set(id, { target: hardState.commit, startedMs: now() });
      if (round === undefined || round.startedMs < since) continue;
      // If the learner is alive, it and a quorum of the old voters are a quorum of the new voters.
      if (!peers.wasActiveAfter(id, now() - 2 * tickMs)) continue;
      // With its URL, because for a legacy replica this entry adds the member.
      const context = new TextEncoder().encode(members.urls.get(id));
      return newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: id, context });
    }
    return undefined;
  }
}

function hasQuorum(voters: readonly bigint[], isAlive: (id: bigint) => boolean): boolean {
  return voters.filter(isAlive).length > voters.length / 2;
}
