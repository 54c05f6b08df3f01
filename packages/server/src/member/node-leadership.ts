/** Connects a running member to the two decisions that give up its leadership: the leader policy and the hand-over. */
import {
  DEFAULT_LEADER_TUNING,
  type HandOverDeps,
  handOver,
  LeaderPolicy,
  type LeaderPolicyDeps,
  type LeaderPolicyOptions,
  type StoppingMember,
} from "@quorate/control";
import { nodeTimers } from "@quorate/http";

type LeadershipOptions = Pick<LeaderPolicyOptions, "transfers" | "priority">;

export type NodeLeadershipDeps = LeaderPolicyDeps &
  Pick<HandOverDeps, "hasDiskSpace" | "lastForwardedMs"> & { readonly member: Omit<StoppingMember, "moveLeader"> };

export class NodeLeadership {
  readonly policy: LeaderPolicy;
  /** Notified when a transfer that the member itself began has succeeded. */
  onTransferred: ((target: bigint) => void) | undefined = undefined;
  readonly #deps: NodeLeadershipDeps;
  readonly #tickMs: number;

  constructor(options: LeadershipOptions, tickMs: number, deps: NodeLeadershipDeps) {
    const moveLeader: NodeLeadershipDeps["moveLeader"] = (target, done) =>
      deps.moveLeader(target, (failure) => {
        if (failure === undefined) this.onTransferred?.(target);
        done(failure);
      });
    this.#deps = { ...deps, moveLeader };
    this.policy = new LeaderPolicy({ ...DEFAULT_LEADER_TUNING, ...options, tickMs }, this.#deps);
    this.#tickMs = tickMs;
  }

  handOver(): Promise<void> {
    const { member, moveLeader } = this.#deps;
    // The member's own `moveLeader` would count as an operator's request.
    const stopping: StoppingMember = {
      raft: member.raft,
      now: () => member.now(),
      activeSince: (id) => member.activeSince(id),
      moveLeader,
    };
    const deps: HandOverDeps = {
      ...this.#deps,
      heartbeatMs: this.#tickMs,
      preferenceFor: (id) => this.policy.preferenceFor(id),
      timers: nodeTimers,
    };
    return new Promise((done) => handOver(stopping, deps, done));
  }
}
