/**
 * Chooses the voter that takes over from a leader. Raft prefers the longest log. But a replica can have the whole log
 * while its machine is still restoring a snapshot, and as the leader it could run no leader task until that ends.
 *
 * Such a leader hands over by itself. A transfer stops all commands for a while, and the successor must work off its
 * own backlog too. So the leader first compares how long each of the two would take. If a program has asked for this
 * leader (leader-hold.ts), it stays as long as it makes progress.
 */
import { RingQueue } from "@quorate/base";
import type { Status } from "@quorate/raft";
import { rankSuccessors } from "@quorate/raftkit";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import type { PeerView } from "../peers/peer-view.ts";

/** A new leader measures its speed over this many ticks. A transfer is assumed to take as long. */
const CATCH_UP_TICKS = 3;
/** A voter that lags by more than this many ticks is no successor. */
const MAX_SAMPLES = 10 * ELECTION_TICKS;

export type HandoverDeps = {
  readonly peers: Pick<PeerView, "liveness" | "statusOf">;
  readonly now: () => number;
  readonly tickMs: number;
};

/** The positions in a leader's log. `termStart` is the first entry of its term. */
export type LeaderLog = { readonly applied: number; readonly termStart: number; readonly last: number };

export class Handover {
  readonly #deps: HandoverDeps;
  /** One sample for each recent tick in which this replica was the leader, but had applied no entry of its term. */
  readonly #samples = new RingQueue<LeaderLog & { readonly atMs: number }>(MAX_SAMPLES);
  /** The leader accepts no commands during a transfer, so a failed one is not repeated for this many ticks. */
  #pauseTicks = 0;

  constructor(deps: HandoverDeps) {
    this.#deps = deps;
  }

  /** Returns the successor of a leader that is stopping. Among equal logs, the most current machine wins. */
  successor(status: Status): bigint | undefined {
    return this.#candidates(status, ELECTION_TICKS)[0];
  }

  /** Like `successor`, but chooses among the given voters. */
  successorAmong(status: Status, voters: readonly bigint[]): bigint | undefined {
    return this.#candidates(status, ELECTION_TICKS).find((id) => voters.includes(id));
  }

  /** Called at each tick in which this replica is no leader, or has caught up. */
  rest(): void {
    this.#samples.drain();
    this.#pauseTicks = 0;
  }

  /** Called at each other tick. Returns the voter to which this replica is to transfer the leadership now, if any. */
  tick(status: Status, log: LeaderLog, isHeld = false): bigint | undefined {
    const { now, tickMs } = this.#deps;
    if (this.#samples.length === MAX_SAMPLES) this.#samples.shift();
    this.#samples.push({ ...log, atMs: now() });
    if (this.#pauseTicks-- > 0 || this.#samples.length < CATCH_UP_TICKS) return undefined;
    if (isHeld && !this.#isStalled(log)) return undefined;
    const earlier = this.#samples.at(this.#samples.length - CATCH_UP_TICKS);
    const ownMs = ((log.termStart - log.applied) * (now() - earlier.atMs)) / (log.applied - earlier.applied);
    const servesSooner = (id: bigint): boolean => this.#lagMs(id) + CATCH_UP_TICKS * tickMs < ownMs;
    const successor = this.#candidates(status, CATCH_UP_TICKS).find(
      (id) => this.#appliedBy(id) >= log.termStart && servesSooner(id),
    );
    if (successor !== undefined) this.#pauseTicks = 4 * ELECTION_TICKS;
    return successor;
  }

  /** Returns true if this replica has applied nothing for an election timeout. */
  #isStalled({ applied }: LeaderLog): boolean {
    const at = this.#samples.length - 1 - ELECTION_TICKS;
    return at >= 0 && this.#samples.at(at).applied === applied;
  }

  /** Returns how long ago the log ended where this voter has applied it. Its own first entry would wait as long. */
  #lagMs(id: bigint): number {
    for (let at = this.#samples.length - 1; at >= 0; at--) {
      const { last, atMs } = this.#samples.at(at);
      if (last <= this.#appliedBy(id)) return this.#deps.now() - atMs;
    }
    return Number.POSITIVE_INFINITY;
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
