/** Owns the current ConfState, and reports an applied membership change to raft, the machine and the host. */
import type { Cluster, ConfChangeOutcome } from "@quorate/machine";
import type { ConfChange, ConfState } from "@quorate/proto";
import { confChangeAsV2, NONE } from "@quorate/raft";
import type { Effects } from "./events.ts";
import type { RaftDriver, RaftEffects } from "./raft-driver.ts";

export class ConfChanges {
  readonly #id: bigint;
  readonly #raft: RaftDriver;
  #confState: ConfState;

  /** @param id the id of this member. */
  constructor(id: bigint, raft: RaftDriver, confState: ConfState) {
    this.#id = id;
    this.#raft = raft;
    this.#confState = confState;
  }

  get confState(): ConfState {
    return this.#confState;
  }

  /** Takes the configuration of a received snapshot. */
  install(confState: ConfState): void {
    this.#confState = confState;
  }

  /**
   * Called after the state machine has applied or refused a membership change. A refused change is passed to raft
   * without its node id, so that raft treats it as finished but changes nothing.
   */
  applied(
    change: ConfChange,
    outcome: ConfChangeOutcome,
    cluster: Cluster,
    effects: RaftEffects & Pick<Effects<never>, "membership" | "removed">,
  ): void {
    const isApplied = outcome.kind === "applied";
    const effective = isApplied ? change : { ...change, nodeId: NONE };
    this.#confState = this.#raft.applyConfChange(confChangeAsV2({ kind: "v1", change: effective }));
    cluster.saveConfState(this.#confState);
    if (!isApplied) return;
    effects.membership.push({ change: outcome.change, member: outcome.member });
    if (outcome.change !== "remove") return;
    if (outcome.member.id === this.#id) effects.removed = true;
    // The removed member will exit. Sync the commit index, or after a power loss this member could forget the removal
    // and still count the removed member towards the quorum.
    else this.#raft.syncCommitIndex(effects);
  }
}
