/**
 * Chooses the voter that takes over from a leader. Raft prefers the longest log. But a replica can have the whole log
 * while its machine is still restoring a snapshot, and as the leader it could run no leader task until that ends.
 */
import { rankSuccessors } from "@quorate/control";
import type { Status } from "@quorate/raft";
import type { PeerView } from "./peers/peer-view.ts";
import { ELECTION_TICKS } from "./start-raft.ts";

/** A new leader that has not caught up after this many ticks hands over to a voter that has. */
const CATCH_UP_TICKS = 3;

export type HandoverDeps = {
  readonly peers: Pick<PeerView, "liveness" | "statusOf">;
  readonly now: () => number;
  readonly tickMs: number;
};

export class Handover {
  readonly #deps: HandoverDeps;
  /** Ticks in a row in which this replica was the leader, but had applied no entry of its term. */
  #ticksBehind = 0;

  constructor(deps: HandoverDeps) {
    this.#deps = deps;
  }

  /** Returns the successor of a leader that is stopping. Among equal logs, the most current machine wins. */
  successor(status: Status): bigint | undefined {
    return this.#candidates(status, ELECTION_TICKS)[0];
  }

  /**
   * Called at each tick. Returns the voter to which this replica is to transfer the leadership now, if any.
   * @param isCurrent tells whether the entry at an index is of the current term.
   */
  tick(status: Status | undefined, applied: number, isCurrent: (index: number) => boolean): bigint | undefined {
    const isBehind = status !== undefined && status.lead === status.id && !isCurrent(applied);
    this.#ticksBehind = isBehind ? this.#ticksBehind + 1 : 0;
    if (!isBehind || this.#ticksBehind < CATCH_UP_TICKS) return undefined;
    const successor = this.#candidates(status, CATCH_UP_TICKS).find((id) => isCurrent(this.#appliedBy(id)));
    // The leader accepts no commands during a transfer, so a failed one must not be repeated at once.
    if (successor !== undefined) this.#ticksBehind = -4 * ELECTION_TICKS;
    return successor;
  }

  #candidates(status: Status, silentTicks: number): bigint[] {
    const { peers, now, tickMs } = this.#deps;
    const isAlive = (id: bigint): boolean => peers.liveness.wasActiveAfter(id, now() - silentTicks * tickMs);
    return rankSuccessors(status, isAlive, (id) => this.#appliedBy(id));
  }

  #appliedBy(id: bigint): number {
    return this.#deps.peers.statusOf(id)?.applied ?? 0;
  }
}
