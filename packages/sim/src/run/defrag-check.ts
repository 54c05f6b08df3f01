/** Checks that no two members of the cluster defragment automatically at the same time. */
import { RuleBroken } from "../check/raft-rule-broken.ts";
import type { Running, SimMember } from "../member/sim-member.ts";

export class DefragCheck {
  readonly #isMember: (id: bigint) => boolean;
  /** Members that are defragmenting, each with the process that started it: a defragmentation ends with its process. */
  readonly #active = new Map<SimMember, Running | undefined>();

  constructor(isMember: (id: bigint) => boolean) {
    this.#isMember = isMember;
  }

  /** Returns the function that reports the end. @throws RuleBroken */
  begin(member: SimMember): () => void {
    for (const [other, running] of this.#active) {
      if (other.running !== running || !this.#isMember(other.id) || !this.#isMember(member.id)) continue;
      throw new RuleBroken(
        "C14 concurrent defragmentation",
        `${member.lane} starts an automatic defragmentation while ${other.lane} runs one`,
      );
    }
    this.#active.set(member, member.running);
    return () => void this.#active.delete(member);
  }
}
