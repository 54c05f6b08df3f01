/**
 * The pending leadership transfers. Each is retried until it succeeds or times out, because messages may be lost.
 *
 * A leader accepts no commands during an attempt, which lasts an election timeout if the target does not take over. So
 * an attempt is made only once the target has shown that it is alive and keeps up.
 */
import { NONE, type NodeId } from "@quorate/raft";
import { ReplicaError, type ReplicaErrorCode } from "../errors.ts";
import { ELECTION_TICKS } from "../loop/start-raft.ts";
import type { Members } from "../members.ts";
import type { PeerView } from "../peers/peer-view.ts";
import type { RecentMembers } from "./recent-members.ts";

type Transfer = {
  readonly to: NodeId;
  readonly resolve: () => void;
  readonly reject: (error: ReplicaError) => void;
  readonly signal: AbortSignal | undefined;
  readonly onAttempt: (() => void) | undefined;
  readonly requestedAt: number;
  readonly deadline: number;
  /** The next attempt needs a message from the target after this time. */
  dueAt: number;
  /** The target must also have applied this index, which this replica had at the request or the last attempt. */
  index: number;
};

export type LeaderTransfersOptions = {
  readonly now: () => number;
  readonly tickMs: number;
  readonly members: Members;
  readonly recentMembers: Pick<RecentMembers, "confirm">;
  readonly peers: Pick<PeerView, "liveness" | "statusOf">;
  readonly appliedIndex: () => number;
  readonly transfer: (to: NodeId) => void;
};

export class LeaderTransfers {
  readonly #options: LeaderTransfersOptions;
  readonly #waiting = new Set<Transfer>();
  #leader: NodeId = NONE;

  constructor(options: LeaderTransfersOptions) {
    this.#options = options;
  }

  /** Resolves once `to` is known to be the leader. No attempt begins after `signal` is aborted. */
  to(to: NodeId, withinMs: number, signal?: AbortSignal, onAttempt?: () => void): Promise<void> {
    if (this.#leader === to) return Promise.resolve();
    const now = this.#options.now();
    const index = this.#options.appliedIndex();
    return new Promise((resolve, reject) => {
      const times = { requestedAt: now, deadline: now + withinMs, dueAt: now };
      const transfer = { to, resolve, reject, signal, onAttempt, ...times, index };
      this.#waiting.add(transfer);
      this.#advance(transfer, now);
    });
  }

  leaderChanged(id: NodeId): void {
    this.#leader = id;
    for (const transfer of this.#waiting) if (transfer.to === id && this.#waiting.delete(transfer)) transfer.resolve();
  }

  /** Retries pending transfers and fails those that have timed out. Called at each tick. */
  expire(): void {
    for (const transfer of this.#waiting) this.#advance(transfer, this.#options.now());
  }

  stop(): void {
    for (const transfer of this.#waiting) this.#fail(transfer, "Stopped", "this replica is stopping");
  }

  #advance(transfer: Transfer, now: number): void {
    const { members, recentMembers, tickMs, appliedIndex } = this.#options;
    const { to, signal, deadline, requestedAt } = transfer;
    if (signal?.aborted) return this.#fail(transfer, "Aborted", "the signal was aborted");
    if (deadline <= now) return this.#fail(transfer, "TimedOut", `replica ${to} did not take over in time`);
    if (!members.urls.has(to) && recentMembers.confirm(requestedAt))
      return this.#fail(transfer, "Refused", `member ${to} is not in the cluster`);
    if (members.nonVoters.has(to) && recentMembers.confirm(requestedAt))
      return this.#fail(transfer, "Refused", `member ${to} does not vote; call promoteMember first`);
    if (!this.#isDue(transfer, now)) return;
    transfer.dueAt = now + ELECTION_TICKS * tickMs;
    transfer.index = appliedIndex();
    transfer.onAttempt?.();
    this.#options.transfer(to);
  }

  #isDue({ to, dueAt, index }: Transfer, now: number): boolean {
    const { members, peers } = this.#options;
    if (now < dueAt || this.#leader === NONE || !members.urls.has(to) || members.learners.has(to)) return false;
    return peers.liveness.wasActiveAfter(to, dueAt) && (peers.statusOf(to)?.applied ?? index) >= index;
  }

  #fail(transfer: Transfer, code: ReplicaErrorCode, message: string): void {
    this.#waiting.delete(transfer);
    transfer.reject(new ReplicaError(code, message));
  }
}
