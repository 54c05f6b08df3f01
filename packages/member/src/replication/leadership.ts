/** Tracks the current leader and the time of its election. They decide which error a timed-out request gets. */
import { NONE, type SoftState, StateType } from "@quorate/raft";
import type { FailureCode } from "../errors.ts";
import type { MemberOptions, MemberPorts } from "../member-options.ts";
import { timeoutCode } from "../requests/timeout-code.ts";

export class Leadership {
  /** The number of leader changes that this member has seen, for metrics. */
  changes = 0;
  readonly #id: bigint;
  readonly #electionMs: number;
  readonly #activeSince: MemberPorts["activeSince"];
  #lead = NONE;
  #isLeader = false;
  /** When the leader was elected, or first seen. */
  #electedMs = Number.NEGATIVE_INFINITY;

  constructor({ id, electionTicks, tickMs }: MemberOptions, activeSince: MemberPorts["activeSince"]) {
    this.#id = id;
    this.#electionMs = electionTicks * tickMs;
    this.#activeSince = activeSince;
  }

  /** The id of the leader, or 0n if no leader is known. */
  get lead(): bigint {
    return this.#lead;
  }

  /** Whether this member leads. */
  get isLeader(): boolean {
    return this.#isLeader;
  }

  get electionMs(): number {
    return this.#electionMs;
  }

  /** Takes raft's current state. Returns true if the leader has changed. */
  update({ lead, raftState }: SoftState, nowMs: number): boolean {
    const isLeader = raftState === StateType.Leader;
    const hasNewLead = lead !== this.#lead && lead !== NONE;
    if (hasNewLead) this.changes++;
    if (hasNewLead || (isLeader && !this.#isLeader)) this.#electedMs = nowMs;
    this.#lead = lead;
    this.#isLeader = isLeader;
    return hasNewLead;
  }

  /**
   * Returns the error code for a request that timed out.
   * @param members the ids of all members of the cluster.
   */
  timeoutCode(startedMs: number, members: Iterable<bigint>): FailureCode {
    return timeoutCode(startedMs, {
      id: this.#id,
      lead: this.#lead,
      leadElectedMs: this.#electedMs,
      electionMs: this.#electionMs,
      members,
      activeSince: this.#activeSince,
    });
  }
}
