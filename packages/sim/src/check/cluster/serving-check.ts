/**
 * Rule C33: a member that returns serves nothing older than its start unless it lacks a leader, and members that fall
 * behind send their clients away only while most voters serve.
 */
import type { ServingState } from "@quorate/api";
import type { Running, SimMember } from "../../member/sim-member.ts";
import type { ClusterOps } from "../../run/cluster-ops.ts";
import { RuleBroken } from "../raft/raft-rule-broken.ts";

/** The index that the cluster had applied when a process started, and the time on the clock of that process. */
type Start = { readonly index: number; readonly ms: number };

const LEADERLESS_ELECTIONS = 3;

export class ServingCheck {
  readonly #cluster: ClusterOps;
  readonly #starts = new WeakMap<Running, Start>();
  /** For each member that began with an empty directory, the index that the cluster had applied by then. */
  readonly #joinedAt = new WeakMap<SimMember, number>();
  readonly #served = new WeakSet<Running>();
  /** The processes that have closed because they lag, with the voters of that moment. */
  readonly #closed = new WeakMap<Running, string>();

  constructor(cluster: ClusterOps) {
    this.#cluster = cluster;
  }

  started(member: SimMember, running: Running): void {
    const { index } = this.#cluster.configuration;
    this.#starts.set(running, { index, ms: running.clock.now() });
    // Without a history record, a directory looks like one of an earlier release, which counts as caught up.
    if (member.starts === 1 && running.log.restored.isNew && member.history.kind !== "unmarked")
      this.#joinedAt.set(member, index);
  }

  /**
   * Call it before the policy has seen the step.
   * @param isSameLeader the step has not changed the leader.
   */
  stepped(member: SimMember, isSameLeader: boolean): void {
    const server = member.running?.server;
    if (
      isSameLeader &&
      server?.serving.state === "leaderless" &&
      !server.isLeaving &&
      server.raft.lead !== 0n &&
      !server.diskGuard.isAway
    )
      this.#violate("old data", `${member.lane} has a leader, and serves without asking it for a read index`);
  }

  changed(member: SimMember, state: ServingState): void {
    const { running } = member;
    const start = running && this.#starts.get(running);
    if (running === undefined || start === undefined || member.isLost) return;
    this.#cluster.trace(member, "member", `is ${state}`, state);
    this.#closed.delete(running);
    if (state === "serving") {
      this.#served.add(running);
      this.#checkApplied(member, running, start.index, "started");
    } else if (state === "leaderless") {
      const { electionTicks, tickMs } = member.options.settings;
      if (running.clock.now() - start.ms < (LEADERLESS_ELECTIONS * electionTicks - 1) * tickMs)
        this.#violate("old data", `${member.lane} serves before an election is overdue`);
      this.#checkApplied(member, running, this.#joinedAt.get(member) ?? 0, "joined");
    } else if (state === "behind" && this.#served.has(running) && !running.server.diskGuard.isAway) {
      this.#checkClosing(member, running);
    }
  }

  #checkApplied({ lane }: SimMember, { server }: Running, index: number, event: string): void {
    const { appliedIndex } = server.raft;
    if (appliedIndex < index)
      this.#violate("old data", `${lane} serves at index ${appliedIndex}, but it ${event} after index ${index}`);
  }

  #checkClosing({ lane }: SimMember, running: Running): void {
    const { isLeader, confState } = running.server.raft;
    const voters = `${confState.voters}`;
    if (isLeader) this.#violate("availability", `${lane} sends its clients away as the leader`);
    this.#closed.set(running, voters);
    const closed = this.#cluster.current.filter(
      ({ id, running: one }) => confState.voters.includes(id) && one !== undefined && this.#closed.get(one) === voters,
    );
    if (2 * closed.length >= confState.voters.length)
      this.#violate("availability", `${closed.length} of ${confState.voters.length} voters send their clients away`);
  }

  /** The member's own code is on the stack, and would take an exception for a failure of its process. */
  #violate(what: string, sentence: string): void {
    this.#cluster.queue.after(0, () => {
      throw new RuleBroken(`C33 ${what}`, sentence);
    });
  }
}
