/** Checks that no two voters of the cluster defragment automatically at the same time. */

import type { Running, SimMember } from "../../member/sim-member.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

type Run = {
  /** A defragmentation ends with the process that started it. */
  readonly running: Running | undefined;
  /** The member took these for learners when it began. It may not have applied a promotion yet. */
  readonly learners: readonly bigint[];
};

export class DefragCheck {
  readonly #isMember: (id: bigint) => boolean;
  readonly #active = new Map<SimMember, Run>();

  constructor(isMember: (id: bigint) => boolean) {
    this.#isMember = isMember;
  }

  /**
   * Returns the function that reports the end.
   * @throws RuleBroken
   */
  begin(member: SimMember): () => void {
    const learners = member.running?.host.member.confState.learners ?? [];
    for (const [other, run] of this.#active) {
      if (other.running !== run.running || !this.#isMember(other.id) || !this.#isMember(member.id)) continue;
      if (learners.includes(other.id) || run.learners.includes(member.id)) continue;
      throw new RuleBroken(
        "C14 concurrent defragmentation",
        `${member.lane} starts an automatic defragmentation while ${other.lane} runs one`,
      );
    }
    this.#active.set(member, { running: member.running, learners });
    return () => void this.#active.delete(member);
  }
}
