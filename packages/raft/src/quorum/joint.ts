/**
 * The quorum of joint consensus (thesis 4.3): while membership changes from `outgoing` to `incoming`, each decision
 * needs a majority of both. At other times `outgoing` is empty and has no effect.
 */
import { compareIds } from "@quorate/base";
import type { Index, NodeId } from "../types.ts";
import { type AckedIndexer, MajorityConfig } from "./majority.ts";
import { VoteResult } from "./vote-result.ts";

export class JointConfig {
  readonly incoming: MajorityConfig;
  readonly outgoing: MajorityConfig;
  readonly #ids: readonly NodeId[];

  constructor(incoming: MajorityConfig = new MajorityConfig(), outgoing: MajorityConfig = new MajorityConfig()) {
    this.incoming = incoming;
    this.outgoing = outgoing;
    this.#ids =
      outgoing.size === 0 ? incoming.ids() : [...new Set([...incoming.ids(), ...outgoing.ids()])].sort(compareIds);
  }

  /** Returns true during joint consensus. */
  isJoint(): boolean {
    return this.outgoing.size > 0;
  }

  /** Returns the ids of all incoming and outgoing voters, in ascending order. */
  ids(): readonly NodeId[] {
    return this.#ids;
  }

  has(id: NodeId): boolean {
    return this.incoming.has(id) || this.outgoing.has(id);
  }

  /** The largest index that both majorities acknowledged. */
  committedIndex(acked: AckedIndexer): Index {
    const incoming = this.incoming.committedIndex(acked);
    return this.outgoing.size === 0 ? incoming : Math.min(incoming, this.outgoing.committedIndex(acked));
  }

  /**
   * A vote is won once both the incoming and the outgoing voters grant it by a majority. It is lost once a majority
   * becomes impossible in either set.
   */
  voteResult(votes: (id: NodeId) => boolean | undefined): VoteResult {
    const incoming = this.incoming.voteResult(votes);
    const outgoing = this.outgoing.voteResult(votes);
    if (incoming === outgoing) return incoming;
    if (incoming === VoteResult.VoteLost || outgoing === VoteResult.VoteLost) return VoteResult.VoteLost;
    return VoteResult.VotePending;
  }

  /** Formats the voters as `(1 2 3)`, or during joint consensus as `(1 2)&&(1)`, with the incoming half first. */
  toString(): string {
    return this.isJoint() ? `${this.incoming}&&${this.outgoing}` : `${this.incoming}`;
  }

  /** Returns a text chart of the indexes that the incoming and outgoing voters have acknowledged. */
  describe(acked: AckedIndexer): string {
    return new MajorityConfig(this.#ids).describe(acked);
  }
}
