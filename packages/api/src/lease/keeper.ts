/**
 * Serves lease renewals and TimeToLive on the leader. The requests come from the leader's own clients, or are forwarded
 * by other members.
 *
 * These requests bypass the log, so a deposed leader could answer them wrongly. The keeper therefore responds only
 * after a quorum has confirmed that this member is still the leader.
 *
 * The confirmation must be newer than the request, because leadership can change very quickly. If this member's port
 * refuses connections, the other members elect a new leader within one tick. That leader may then revoke the lease.
 */
import { type LeaseTimeToLiveResponse, newLeaseCheckpointRequest, newLeaseTimeToLiveResponse } from "@quorate/proto";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { EtcdServer } from "../etcd-server.ts";

/** How long to wait for the committed entries to be applied (etcd: applyTimeout). */
const APPLY_WAIT_MS = 1_000;
/** Renewing a checkpointed lease needs a raft proposal. The other renewals of its batch wait at most this long. */
const CHECKPOINT_WAIT_MS = 100;
/** The largest number of voters for which the leader and one other voter are a quorum. */
const MAX_VOTERS_FOR_TWO = 3;

/** The leader's result for a lease. `LeaseNotFound` is final; other errors may be retried elsewhere. */
export type LeaseResult<T> =
  { readonly kind: "ok"; readonly value: T } | { readonly kind: "failed"; readonly code: ServiceErrorCode };

type Done<T> = (result: LeaseResult<T>) => void;
type BatchDone = (results: readonly LeaseResult<number>[]) => void;

/**
 * A batch of renewals. A follower that forwards a batch adds its own member ID and term. The follower must read the
 * term after it has received the renewals.
 */
type Batch = { readonly ids: readonly bigint[]; readonly sender?: bigint; readonly term?: number };

export class LeaseKeeper {
  readonly #server: EtcdServer;

  constructor(server: EtcdServer) {
    this.#server = server;
  }

  /**
   * Renews a lease and returns its TTL in seconds. Errors: `LeaseNotFound`, `NotPrimary`, `TimeoutWaitAppliedIndex`,
   * and those of a proposal if a checkpoint must be reset.
   */
  renew(id: bigint, done: Done<number>): void {
    this.renewBatch({ ids: [id] }, ([result]) => done(result!));
  }

  /** Renews several leases with one confirmation of the leadership. The results are in the order of the IDs. */
  renewBatch(batch: Batch, done: BatchDone): void {
    const failAll: Done<never> = (failure) => done(batch.ids.map(() => failure));
    // Apply the committed grants and revocations first, so that a revoked lease is never renewed.
    const go = (): void => this.#whenApplied(failAll, () => this.#renew(batch.ids, done));
    if (this.#isConfirmedBySender(batch)) go();
    else this.#whenLeading(failAll, go);
  }

  /** A lease's remaining TTL. The response has an empty header. Errors are those of `renew`. */
  timeToLive(id: bigint, withKeys: boolean, done: Done<LeaseTimeToLiveResponse>): void {
    this.#whenApplied(done, () => this.#whenLeading(done, () => this.#timeToLive(id, withKeys, done)));
  }

  #renew(ids: readonly bigint[], done: BatchDone): void {
    const { lessor } = this.#server.machine.parts;
    if (!lessor.isPrimary) return done(ids.map(() => failed("NotPrimary")));
    const checkpointed = new Set<bigint>();
    // The lessor's clock advances only when it is told to. Update it, or the renewed leases would expire too early.
    lessor.advance(this.#server.now());
    const results = ids.map((id): LeaseResult<number> => {
      const renewal = lessor.renew(id);
      if (renewal === undefined) return failed("LeaseNotFound");
      if (renewal.clearsCheckpoint) checkpointed.add(id);
      return { kind: "ok", value: renewal.ttlSeconds };
    });
    if (checkpointed.size === 0) return done(results);
    const delaysOthers = ids.some((id) => !checkpointed.has(id));
    this.#clearCheckpoints([...checkpointed], delaysOthers, (code) =>
      done(results.map((result, i) => (code !== undefined && checkpointed.has(ids[i]!) ? failed(code) : result))),
    );
  }

  /**
   * Clears the checkpoints of renewed leases. Otherwise the next leader would give them only the checkpointed time.
   * @param delaysOthers whether other renewals wait for this proposal. If so, the wait ends after `CHECKPOINT_WAIT_MS`
   * with an error that callers retry.
   */
  #clearCheckpoints(ids: readonly bigint[], delaysOthers: boolean, done: (code?: ServiceErrorCode) => void): void {
    const server = this.#server;
    const { term } = server.raft;
    let isLate = false;
    const giveUp = (): void => {
      isLate = true;
      done("NotPrimary");
    };
    const cancel = delaysOthers ? server.timers.after(CHECKPOINT_WAIT_MS, giveUp) : undefined;
    const value = newLeaseCheckpointRequest({ checkpoints: ids.map((ID) => ({ ID, remainingTTL: 0 })) });
    server.propose(server.machine.parts.auth.ofMembers, { kind: "leaseCheckpoint", value }, (settled) => {
      if (isLate) return;
      cancel?.();
      if (settled.kind === "failed") return done(settled.code);
      // If the term has changed, the new leader has already restarted the lease from its checkpoint. The caller must
      // retry.
      done(server.raft.term === term ? undefined : "NotPrimary");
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

  /**
   * Whether the batch itself confirms that this member is the leader. A batch that carries the leader's term is as good
   * as a heartbeat response. It proves that the sender had not voted for a new leader when the sender received the
   * renewals. If the sender and the leader form a quorum, no round of heartbeats is needed.
   */
  #isConfirmedBySender({ sender, term }: Batch): boolean {
    const { raft, machine, memberId } = this.#server;
    const { cluster, lessor } = machine.parts;
    if (term !== raft.term || !raft.isLeader || !lessor.isPrimary) return false;
    const voters = [...cluster.members.values()].filter(({ isLearner }) => !isLearner);
    return (
      voters.length <= MAX_VOTERS_FOR_TWO && voters.filter(({ id }) => id === sender || id === memberId).length === 2
    );
  }

  /** Calls `go` once a heartbeat round that starts after this call has confirmed that this member is the leader. */
  #whenLeading(done: Done<never>, go: () => void): void {
    const server = this.#server;
    const { term, isLeader } = server.raft;
    if (!isLeader) return done(failed("NotPrimary"));
    server.confirmRead((failure) => {
      const { raft } = server;
      if (failure !== undefined || !raft.isLeader || raft.term !== term) return done(failed("NotPrimary"));
      go();
    });
  }
}

function failed(code: ServiceErrorCode): { readonly kind: "failed"; readonly code: ServiceErrorCode } {
  return { kind: "failed", code };
}
