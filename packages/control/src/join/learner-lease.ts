/**
 * Lets a joining member detect that another member's join was abandoned. A cluster allows only a few learners, so a
 * dead learner can block other joins. But a silent learner cannot simply be removed: an operator may have added the
 * learner and not started it yet.
 *
 * So --join marks its learner with a lease, whose ID is derived from the member ID. Leases work in every version of
 * etcd. This lease has no keys, so it affects neither revisions nor watches.
 *
 * The joining member renews the lease until it becomes a voter. The lease is not meant to expire. Instead, the elapsed
 * part of the TTL shows how long ago the renewals stopped. A new leader may reset the TTL, but that only delays the
 * learner's removal.
 */
import { assert, type Cancel } from "@quorate/base";
import { LeaseService } from "@quorate/proto";
import { type CallError, isDenied, type JoinRuntime } from "./ports.ts";

/** The TTL of the lease that marks a joining learner. A lease with the same ID but another TTL belongs to a client. */
export const LEARNER_LEASE_SECONDS: number = 365 * 24 * 3_600;
const RENEW_MS = 1_000;
/** The pause after the cluster refuses a call, for example during an alarm or for invalid credentials. */
const REFUSED_PAUSE_MS = 10_000;

type Calls = Pick<JoinRuntime, "call">;

export function grantLearnerLease(memberId: bigint, { call }: Calls, done: (error?: CallError) => void): void {
  call(LeaseService.leaseGrant, { ID: leaseIdOf(memberId), TTL: LEARNER_LEASE_SECONDS }, ({ error }) => done(error));
}

/** Revokes the lease that marks a learner as joining. A failure is ignored, because a leftover lease does no harm. */
export function revokeLearnerLease(memberId: bigint, { call }: Calls, done: () => void): void {
  call(LeaseService.leaseRevoke, { ID: leaseIdOf(memberId) }, () => done());
}

/** Calls back with the time since the learner's lease was renewed, or with undefined if no such lease is found. */
export function askIdleMs(memberId: bigint, { call }: Calls, done: (idleMs: number | undefined) => void): void {
  call(LeaseService.leaseTimeToLive, { ID: leaseIdOf(memberId), keys: false }, (result) => {
    if (result.error !== undefined) return done(undefined);
    const { TTL, grantedTTL } = result.value;
    // The server rounds the remaining TTL down, so subtract a second to avoid overestimating the idle time.
    done(TTL > 0 && grantedTTL === LEARNER_LEASE_SECONDS ? Math.max(0, grantedTTL - TTL - 1) * 1_000 : undefined);
  });
}

export type HeldLease = {
  readonly cancel: Cancel;
  /** Stops renewing, and revokes the lease. */
  readonly release: (done: () => void) => void;
};

/** Keeps renewing the lease that shows that this learner is still joining, and grants the lease if it is missing. */
export function holdLearnerLease(memberId: bigint, deps: JoinRuntime): HeldLease {
  /** Renewals continue until `cancel` or `release`. */
  let isHeld = true;
  /** True while a renewal or a grant is in progress. Only one such call runs at a time. */
  let isCalling = false;
  /**
   * Runs when the call in progress ends. `release` defers its revocation to this hook, because a pending grant could
   * otherwise recreate the revoked lease.
   */
  let afterCall = (): void => {};
  const next = (pauseMs: number): void => {
    isCalling = false;
    if (isHeld) deps.timers.after(pauseMs, renew);
    else afterCall();
  };
  const renew = (): void => {
    if (!isHeld) return;
    assert(!isCalling, "one call for the lease runs at a time");
    isCalling = true;
    deps.call(LeaseService.leaseKeepAlive, { ID: leaseIdOf(memberId) }, (result) => {
      if (result.error !== undefined) next(isDenied(result.error) ? REFUSED_PAUSE_MS : RENEW_MS);
      else if (result.value.TTL > 0 || !isHeld) next(RENEW_MS);
      else grantLearnerLease(memberId, deps, (error) => next(error === undefined ? RENEW_MS : REFUSED_PAUSE_MS));
    });
  };
  renew();
  return {
    cancel() {
      isHeld = false;
      afterCall = () => {};
    },
    release(done) {
      isHeld = false;
      afterCall = () => revokeLearnerLease(memberId, deps, done);
      if (!isCalling) afterCall();
    },
  };
}

/** Drops the top bit of the member ID, because a lease ID is a positive int64. */
function leaseIdOf(memberId: bigint): bigint {
  return BigInt.asUintN(63, memberId);
}
