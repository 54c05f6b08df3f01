/** Decides when the leader promotes a learner to a voter by itself. */
import type { ConfChange } from "@quorate/proto";
import type { Status } from "@quorate/raft";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import { futureVotersOf, type Members, promotionOf } from "../members.ts";
import type { PeerView } from "../peers/peer-view.ts";

type PromotionsDeps = {
  readonly members: Members;
  readonly peers: Pick<PeerView, "statusOf" | "liveness">;
  readonly now: () => number;
  readonly tickMs: number;
};

/**
 * One round of a learner's catch-up (raft thesis 4.2.1). `target` is the commit index at the start of the round. The
 * learner has caught up if it reaches that index within an election timeout.
 */
type Round = { readonly target: number; readonly startedMs: number };

export class Promotions {
  readonly #deps: PromotionsDeps;
  readonly #rounds = new Map<bigint, Round>();

  constructor(deps: PromotionsDeps) {
    this.#deps = deps;
  }

  /** Returns the promotion that the leader is to propose, if any. Called at each tick while there are learners. */
  next({ progress, hardState }: Status): ConfChange | undefined {
    const { members, peers, now, tickMs } = this.#deps;
    const since = now() - ELECTION_TICKS * tickMs;
    for (const id of this.#rounds.keys()) if (!members.learners.has(id)) this.#rounds.delete(id);
    for (const id of futureVotersOf(members)) {
      const match = progress.get(id)?.match ?? 0;
      const round = this.#rounds.get(id);
      if (round !== undefined && Math.min(match, peers.statusOf(id)?.applied ?? match) < round.target) continue;
      this.#rounds.set(id, { target: hardState.commit, startedMs: now() });
      if (round === undefined || round.startedMs < since) continue;
      // A new voter can raise the quorum by one. So promote only a learner that is alive and can supply that vote.
      if (!peers.liveness.wasActiveAfter(id, now() - 2 * tickMs)) continue;
      return promotionOf(members, id);
    }
    return undefined;
  }
}
