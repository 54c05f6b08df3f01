/**
 * The check of a membership change on the caller's replica: whether it is safe now, which depends on the members that
 * are alive. The leader checks a change again before it appends it (leader-check.ts), and each replica validates it
 * when it applies it (members.ts).
 */
import { type ConfChange, ConfChangeType, newConfChange } from "@quorate/proto";
import { NONE } from "@quorate/raft";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import { changeProblem, hasQuorum, type Members, urlOf, votersOf } from "../members.ts";
import type { PeerView } from "../peers/peer-view.ts";
import type { Admission } from "./pending-changes.ts";
import type { RecentMembers } from "./recent-members.ts";

export type CallerCheckDeps = {
  readonly members: Members;
  readonly peers: Pick<PeerView, "records" | "statusOf" | "liveness">;
  readonly recentMembers: Pick<RecentMembers, "confirm">;
  /** The URLs in the option `members`. */
  readonly configured: ReadonlyMap<bigint, string>;
  readonly leader: () => bigint;
  readonly transfer: (to: bigint) => void;
  readonly now: () => number;
  readonly tickMs: number;
};

export class CallerCheck {
  readonly #deps: CallerCheckDeps;

  constructor(deps: CallerCheckDeps) {
    this.#deps = deps;
  }

  /**
   * Decides whether to propose a change now. A member counts as alive only if it was heard from after `requestedMs`,
   * because it may have died just before the request.
   */
  admit(change: ConfChange, requestedMs: number): Admission {
    const { members, recentMembers, configured, leader } = this.#deps;
    if (leader() === NONE || !recentMembers.confirm(requestedMs)) return { kind: "wait" };
    // Another member may have moved to the new member's URL through the option `members`. The later check in
    // `changeProblem` would miss that, because it knows only the members' original URLs.
    const url = urlOf(change);
    for (const [id, original] of members.urls)
      if (id !== change.nodeId && configured.get(id) === url && original !== url)
        return { kind: "refuse", problem: `member ${id} has moved to ${url}` };
    const conflict = this.#urlConflict(change);
    if (conflict !== undefined) return { kind: "refuse", problem: conflict };
    // Adding a learner again is an error, although the same entry from the leader is its promotion.
    const isAddition = change.type === ConfChangeType.ConfChangeAddNode;
    const problem = changeProblem(members, isAddition ? asLearner(change) : change);
    if (problem !== undefined && !this.#awaitsLearner(change)) return { kind: "refuse", problem };
    return this.#keepQuorum(change, requestedMs);
  }

  /**
   * First members that started with different URLs in their options have different URLs in their logs. One of them
   * would ignore an addition that the others apply, so such a change must not get into the log.
   */
  #urlConflict(change: ConfChange): string | undefined {
    const { members, peers } = this.#deps;
    const url = urlOf(change);
    if ([...members.urls.values()].includes(url)) return undefined;
    for (const peer of members.urls.keys())
      for (const [holder, known] of peers.statusOf(peer)?.urls ?? [])
        if (known === url && members.urls.has(BigInt(holder)))
          return `replica ${peer} has the URL ${url} for member ${holder}`;
    return undefined;
  }

  /** The only voter can be removed once a learner is promoted, which may be about to happen. */
  #awaitsLearner({ type, nodeId }: ConfChange): boolean {
    const { urls, learners } = this.#deps.members;
    return type === ConfChangeType.ConfChangeRemoveNode && urls.has(nodeId) && learners.size > 0;
  }

  #keepQuorum(change: ConfChange, requestedMs: number): Admission {
    const { members, peers, leader, now, tickMs } = this.#deps;
    const voters = votersOf(members);
    const { nodeId, type } = change;
    const isAddition = type === ConfChangeType.ConfChangeAddNode;
    // Add new members as learners, unless a voter runs release 0.1.1. As leader, that voter would neither replicate to
    // a learner nor promote it.
    if (isAddition && !voters.some((id) => peers.records.of(id)?.isLegacy))
      return { kind: "propose", change: asLearner(change) };
    // A leader of release 0.1.1 does not report which members are alive, so the quorum cannot be checked.
    if (peers.records.of(leader())?.isLegacy) return { kind: "propose", change };
    const after = isAddition ? [...voters, nodeId] : voters.filter((id) => id !== nodeId);
    const isAlive = (id: bigint): boolean => peers.liveness.wasActiveAfter(id, requestedMs + tickMs);
    if (hasQuorum(after, isAlive)) {
      const [survivor] = after;
      if (survivor === undefined || after.length > 1 || nodeId !== leader()) return { kind: "propose", change };
      // The leader is one of two voters and is to be removed, so transfer the leadership first. If the leader crashed
      // during its own removal and had the longer log, the other voter could never be elected.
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
}

function asLearner(change: ConfChange): ConfChange {
  return newConfChange({ ...change, type: ConfChangeType.ConfChangeAddLearnerNode });
}
