/** The pending leadership transfers. Each is retried until it succeeds or times out, because messages may be lost. */
import { NONE, type NodeId } from "@quorate/raft";
import { ReplicaError } from "./errors.ts";

type Transfer = {
  readonly to: NodeId;
  readonly resolve: () => void;
  readonly reject: (error: ReplicaError) => void;
  readonly deadline: number;
  requestedAt: number;
};

export type LeaderTransfersOptions = {
  readonly now: () => number;
  /** The interval between attempts. It is an election timeout, after which raft aborts a transfer. */
  readonly retryMs: number;
  readonly transfer: (to: NodeId) => void;
};

export class LeaderTransfers {
  readonly #options: LeaderTransfersOptions;
  readonly #waiting = new Set<Transfer>();
  #leader: NodeId = NONE;

  constructor(options: LeaderTransfersOptions) {
    this.#options = options;
  }

  /** Resolves once `to` is known to be the leader. */
  to(to: NodeId, withinMs: number): Promise<void> {
    if (this.#leader === to) return Promise.resolve();
    const now = this.#options.now();
    return new Promise((resolve, reject) => {
      this.#waiting.add({ to, resolve, reject, deadline: now + withinMs, requestedAt: now });
      this.#options.transfer(to);
    });
  }

  leaderChanged(id: NodeId): void {
    this.#leader = id;
    for (const transfer of this.#waiting) if (transfer.to === id) this.#end(transfer)?.resolve();
  }

  /** Retries pending transfers and fails those that have timed out. Called at each tick. */
  expire(): void {
    const now = this.#options.now();
    for (const transfer of this.#waiting) {
      if (transfer.deadline <= now) {
        this.#end(transfer).reject(new ReplicaError("TimedOut", `replica ${transfer.to} did not take over in time`));
      } else if (now - transfer.requestedAt >= this.#options.retryMs) {
        transfer.requestedAt = now;
        this.#options.transfer(transfer.to);
      }
    }
  }

  stop(): void {
    for (const transfer of this.#waiting)
      this.#end(transfer).reject(new ReplicaError("Stopped", "this replica is stopping"));
  }

  #end(transfer: Transfer): Transfer {
    this.#waiting.delete(transfer);
    return transfer;
  }
}
