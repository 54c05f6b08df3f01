/** Owns the current ConfState, and reports an applied membership change to raft, the machine and the host. */
import type { Cluster, ConfChangeOutcome } from "@quorate/machine";
import type { ConfChange, ConfState } from "@quorate/proto";
import { confChangeAsV2, NONE } from "@quorate/raft";
import type { Append, Effects } from "./events.ts";
import type { RaftDriver, RaftEffects } from "./raft-driver.ts";

export class ConfChanges {
  readonly #id: bigint;
  readonly #raft: RaftDriver;
  #confState: ConfState;
  /** The only other voter was removed, and must not learn of it before this commit index is durable. */
  #unsynced: { readonly id: bigint; readonly commit: number } | undefined;

  /** @param id of this member. */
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

  /** The machine has applied a change. A refused one goes to raft without its id, so that raft counts it as done. */
  applied(
    change: ConfChange,
    outcome: ConfChangeOutcome,
    cluster: Cluster,
    effects: RaftEffects & Pick<Effects<never>, "membership" | "removed">,
  ): void {
    const { voters } = this.#confState;
    const isApplied = outcome.kind === "applied";
    const effective = isApplied ? change : { ...change, nodeId: NONE };
    this.#confState = this.#raft.applyConfChange(confChangeAsV2({ kind: "v1", change: effective }));
    cluster.saveConfState(this.#confState);
    if (!isApplied) return;
    effects.membership.push({ change: outcome.change, member: outcome.member });
    if (outcome.change !== "remove") return;
    if (outcome.member.id === this.#id) effects.removed = true;
    else this.#syncRemoval(outcome.member.id, voters, effects);
  }

  /** Whether this peer has been removed, but must not be told yet. */
  hidesRemovalOf(id: bigint): boolean {
    return this.#unsynced?.id === id;
  }

  /** Drops the messages whose commit index would tell a peer of its removal too early. */
  withholdMessages({ messages }: RaftEffects): void {
    if (this.#unsynced === undefined) return;
    for (const message of messages.splice(0)) if (!this.hidesRemovalOf(message.to)) messages.push(message);
  }

  appended({ mustSync, hardState }: Append): void {
    if (this.#unsynced === undefined || !mustSync || hardState === undefined) return;
    if (hardState.commit >= this.#unsynced.commit) this.#unsynced = undefined;
  }

  /** A removed member exits. If a power loss made this one forget the commit, it could wait for that vote forever. */
  #syncRemoval(id: bigint, formerVoters: readonly bigint[], effects: RaftEffects): void {
    const isSyncing = this.#raft.syncCommitIndex(effects);
    if (isSyncing && formerVoters.length === 2 && formerVoters.includes(id))
      this.#unsynced = { id, commit: this.#raft.commitIndex };
  }
}
