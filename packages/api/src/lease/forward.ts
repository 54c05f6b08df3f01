/**
 * Routes lease requests to the leader: locally if this member leads, else over the peer port. Retries until the request
 * timeout if there is no leader, the response is lost, or the leader changes.
 */
import type { LeaseTimeToLiveRequest, LeaseTimeToLiveResponse } from "@quorate/proto";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";
import type { LeaseKeeper, LeaseResult } from "./keeper.ts";
import { type Attempt, LeaderClient } from "./leader-client.ts";
import { RenewalBatcher } from "./renewal-batcher.ts";

/** The delay before a retry. */
const RETRY_MS = 50;
/**
 * These errors mean that the member lost its leadership during the request, or is a new leader that has not yet applied
 * the first entry of its term.
 */
const LEADER_CHANGED: ReadonlySet<ServiceErrorCode> = new Set(["NotPrimary", "TimeoutDueToLeaderFail"]);

/** The waiting call, which may be cancelled before the response. */
type Waiter = { readonly isFinished: boolean };
type Pending<T> = { readonly waiter: Waiter; readonly done: (result: LeaseResult<T>) => void };
/** A pending renewal, whose result is the lease's TTL in seconds. */
type Renewal = Pending<number> & { readonly id: bigint };

export class LeaseForwarder {
  readonly #server: EtcdServer;
  readonly #keeper: LeaseKeeper;
  readonly #leader: LeaderClient;
  readonly #batcher: RenewalBatcher<Renewal>;
  /**
   * For each keep-alive stream, the renewals that wait to be sent one by one, because the leader does not support
   * batches. A stream has at most `MAX_READ_AHEAD` of them.
   */
  readonly #singles = new Map<Waiter, Renewal[]>();

  constructor(server: EtcdServer, keeper: LeaseKeeper) {
    this.#server = server;
    this.#keeper = keeper;
    this.#leader = new LeaderClient(server);
    this.#batcher = new RenewalBatcher(server.timers, (batch, done) =>
      this.#sendBatch(batch, this.#deadlineMs(), done),
    );
  }

  /** Renews a lease. Returns false if the renewal's stream should stop reading until it has its results. */
  renew(renewal: Renewal): boolean {
    return this.#batcher.add(renewal);
  }

  /** Gets a lease's remaining TTL from the leader. The caller must replace the response's header. */
  timeToLive(request: LeaseTimeToLiveRequest, waiter: Waiter, done: Pending<LeaseTimeToLiveResponse>["done"]): void {
    this.#sendOne({ waiter, done }, this.#deadlineMs(), (settle) => {
      if (this.#server.raft.isLeader) this.#keeper.timeToLive(request.ID, request.keys, settle);
      else this.#leader.timeToLive(request, settle);
    });
  }

  #sendBatch(renewals: readonly Renewal[], deadlineMs: number, done: () => void): void {
    const batch = renewals.filter(({ waiter }) => !waiter.isFinished);
    if (batch.length === 0) return done();
    const { raft, timers } = this.#server;
    const settle = (results: readonly Attempt<number>[]): void => {
      const left = batch.filter((renewal, i) => !this.#settle(renewal, results[i], deadlineMs));
      if (left.length === 0) return done();
      if (this.#leader.takesBatches) return void timers.after(RETRY_MS, () => this.#sendBatch(left, deadlineMs, done));
      for (const renewal of left) this.#queueSingle(renewal);
      done();
    };
    const ids = batch.map(({ id }) => id);
    if (raft.isLeader) this.#keeper.renewBatch({ ids }, settle);
    else if (raft.lead !== 0n && this.#leader.takesBatches) this.#leader.renewBatch(ids, settle);
    else settle([]);
  }

  /** Each unbatched renewal occupies a connection to the leader, so a stream sends one at a time, as in etcd. */
  #queueSingle(renewal: Renewal): void {
    const { waiter } = renewal;
    const queue = this.#singles.get(waiter);
    if (queue !== undefined) return void queue.push(renewal);
    this.#singles.set(waiter, [renewal]);
    this.#sendNextSingle(waiter);
  }

  #sendNextSingle(waiter: Waiter): void {
    const renewal = this.#singles.get(waiter)?.shift();
    if (renewal === undefined || waiter.isFinished) return void this.#singles.delete(waiter);
    const done = (result: LeaseResult<number>): void => {
      renewal.done(result);
      this.#sendNextSingle(waiter);
    };
    this.#sendOne({ waiter, done }, this.#deadlineMs(), (settle) =>
      (this.#server.raft.isLeader ? this.#keeper : this.#leader).renew(renewal.id, settle),
    );
  }

  #sendOne<T>(pending: Pending<T>, deadlineMs: number, attempt: (settle: (result: Attempt<T>) => void) => void): void {
    const { raft, timers } = this.#server;
    const settle = (result: Attempt<T>): void => {
      if (this.#settle(pending, result, deadlineMs)) return;
      timers.after(RETRY_MS, () => this.#sendOne(pending, deadlineMs, attempt));
    };
    if (raft.lead === 0n) settle(undefined);
    else attempt(settle);
  }

  /** Completes a request with the result of an attempt, or returns false if the request must be retried. */
  #settle<T>({ waiter, done }: Pending<T>, result: Attempt<T>, deadlineMs: number): boolean {
    const server = this.#server;
    if (result !== undefined && (result.kind === "ok" || !LEADER_CHANGED.has(result.code))) done(result);
    else if (!waiter.isFinished && server.now() < deadlineMs) return false;
    else done({ kind: "failed", code: server.raft.lead === 0n ? "NoLeader" : "Timeout" });
    return true;
  }

  #deadlineMs(): number {
    return this.#server.now() + this.#server.limits.requestTimeoutMs;
  }
}
