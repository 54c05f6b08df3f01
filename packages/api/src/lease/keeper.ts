/**
 * Serves lease renewals and TimeToLive on the leader, for its own clients and for requests that other members forward.
 * Neither goes through the log, so the keeper responds only after a quorum has confirmed, since the request arrived,
 * that this member leads. No earlier confirmation counts, however recent: when this member's port refuses connections,
 * the others elect a successor within a tick, and that one may revoke the lease.
 */
import { type LeaseTimeToLiveResponse, newLeaseCheckpointRequest, newLeaseTimeToLiveResponse } from "@quorate/proto";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";

/** How long what is committed may take to be applied, in milliseconds; etcd's applyTimeout. */
const APPLY_WAIT_MS = 1_000;

/** The leader's result for a lease. `LeaseNotFound` is final; other errors may be retried elsewhere. */
export type LeaseResult<T> =
  | { readonly kind: "ok"; readonly value: T }
  | { readonly kind: "failed"; readonly code: ServiceErrorCode };

type Done<T> = (result: LeaseResult<T>) => void;

export class LeaseKeeper {
  readonly #server: EtcdServer;
  #startedRounds = 0;
  /** The latest round that confirmed leadership, and its term. */
  #confirmed = { round: 0, term: 0 };

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  /** The confirmations started so far. A queued request notes this on arrival: any later one is valid for it. */
  get startedRounds(): number {
    return this.#startedRounds;
  }

  /**
   * Renews a lease and returns its TTL in seconds. Errors: `LeaseNotFound`, `NotPrimary`, `TimeoutWaitAppliedIndex`,
   * and those of a proposal if a checkpoint must be reset.
   * @param arrivedAfter `startedRounds` when the request arrived.
   */
  renew(id: bigint, done: Done<number>, arrivedAfter: number = this.#startedRounds): void {
    // A grant or a revocation may be committed and not applied yet: a lease that is gone must not be found again.
    this.#whenLeading(arrivedAfter, done, () => this.#whenApplied(done, () => this.#renew(id, done)));
  }

  /** A lease's remaining TTL. The response has an empty header. Errors are those of `renew`. */
  timeToLive(id: bigint, withKeys: boolean, done: Done<LeaseTimeToLiveResponse>): void {
    const arrivedAfter = this.#startedRounds;
    this.#whenApplied(done, () => this.#whenLeading(arrivedAfter, done, () => this.#timeToLive(id, withKeys, done)));
  }

  #renew(id: bigint, done: Done<number>): void {
    const { lessor, auth } = this.#server.machine.parts;
    if (!lessor.isPrimary) return done(failed("NotPrimary"));
    // A keep-alive comes at any moment: counted from the member's last step, the lease would end that much too early.
    lessor.advance(this.#server.now());
    const renewal = lessor.renew(id);
    if (renewal === undefined) return done(failed("LeaseNotFound"));
    const renewed: LeaseResult<number> = { kind: "ok", value: renewal.ttlSeconds };
    if (!renewal.clearsCheckpoint) return done(renewed);
    // Otherwise the next leader would give it no more than the checkpoint left.
    const value = newLeaseCheckpointRequest({ checkpoints: [{ ID: id, remainingTTL: 0 }] });
    const { term } = this.#server.raft;
    this.#server.propose(auth.ofMembers, { kind: "leaseCheckpoint", value }, (settled) => {
      if (settled.kind === "failed") return done(settled);
      // If the proposal went to a successor, that had already started the lease from the checkpoint.
      done(this.#server.raft.term === term ? renewed : failed("NotPrimary"));
    });
  }

  #timeToLive(id: bigint, withKeys: boolean, done: Done<LeaseTimeToLiveResponse>): void {
    const { lessor } = this.#server.machine.parts;
    if (!lessor.isPrimary) return done(failed("NotPrimary"));
    lessor.advance(this.#server.now());
    const left = lessor.timeToLive(id);
    if (left === undefined) return done(failed("LeaseNotFound"));
    const { ttlSeconds: TTL, grantedSeconds: grantedTTL } = left;
    const keys = withKeys ? lessor.keysOf(id) : [];
    const header = { clusterId: 0n, memberId: 0n, revision: 0, raftTerm: 0 };
    done({ kind: "ok", value: newLeaseTimeToLiveResponse({ header, ID: id, TTL, grantedTTL, keys }) });
  }

  #whenApplied(done: Done<never>, go: () => void): void {
    this.#server.whenApplied(APPLY_WAIT_MS, (failure) => {
      if (failure === undefined) go();
      else done(failed(failure));
    });
  }

  /** Continues once a round that started after the request arrived has confirmed that this member leads. */
  #whenLeading(arrivedAfter: number, done: Done<never>, go: () => void): void {
    const server = this.#server;
    const { term, isLeader } = server.raft;
    if (!isLeader) return done(failed("NotPrimary"));
    if (this.#confirmed.round > arrivedAfter && this.#confirmed.term === term) return go();
    const round = ++this.#startedRounds;
    server.confirmRead((failure) => {
      const { raft } = server;
      if (failure !== undefined || !raft.isLeader || raft.term !== term) return done(failed("NotPrimary"));
      this.#confirmed = { round, term };
      go();
    });
  }
}

function failed(code: ServiceErrorCode): { readonly kind: "failed"; readonly code: ServiceErrorCode } {
  return { kind: "failed", code };
}
