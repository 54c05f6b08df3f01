/**
 * The lease of a claim that does not share it with other running jobs.
 *
 * Granting and revoking a lease for each job would cost two calls. But if the user has not seen the lease's ID, only
 * the claim is attached to it. So the job lends its lease to a request that acknowledges the job and claims the next.
 * If that request delivers a job, the lease passes to that job. Otherwise the lender revokes it as usual.
 */
import type { Compare } from "@quorate/proto";
import type { ClientError } from "../errors.ts";
import type { Rpc } from "../rpc.ts";
import { type LeaseSession, REVOKE_TIMEOUT_MS, randomId, revokeLease } from "../session.ts";
import { delay, operationOf, perform, race, type Task } from "../task.ts";
import { Flag } from "./flag.ts";

export class ClaimLease {
  /** The guard of the claim that has this lease. */
  readonly guard: Compare;
  readonly #rpc: Rpc;
  readonly #session: LeaseSession;
  /** The ID that the user has seen. */
  #shownId: bigint | undefined;
  /** It is set when the lease is lent, and is raised when the request has ended or has been withdrawn. */
  #loanEnded: Flag | undefined;
  #hasPassed = false;

  constructor(rpc: Rpc, session: LeaseSession, guard: Compare) {
    this.guard = guard;
    this.#rpc = rpc;
    this.#session = session;
  }

  /**
   * A handler may block the event loop for up to half of the TTL, and the previous handler may have done so too. So the
   * next job gets only a lease that has this much time left.
   */
  get canBeLent(): boolean {
    return this.#shownId === undefined && this.#session.isFresh;
  }

  /** Returns the ID for the user. Once the lease has been lent, the job is finished, and shows an ID of no lease. */
  show(): bigint {
    this.#shownId ??= this.#loanEnded === undefined ? this.#session.id : randomId(this.#rpc.host);
    return this.#shownId;
  }

  /** The caller must call `endLoan` later. */
  lend(): LeaseSession {
    this.#loanEnded = new Flag();
    return this.#session;
  }

  endLoan(hasPassed: boolean): void {
    this.#hasPassed ||= hasPassed;
    this.#loanEnded?.raise();
  }

  stop(reason: ClientError): void {
    if (!this.#hasPassed) this.#session.stop(reason);
  }

  /**
   * Revokes the lease, unless it has passed to the next job. If that takes too long, the lease is left to expire. Call
   * `stop` first, so that the lease cannot pass any more.
   */
  *revoke(): Task<void> {
    if (!this.#hasPassed) yield* perform(race(operationOf(this.#revoke()), delay(this.#rpc.host, REVOKE_TIMEOUT_MS)));
  }

  *#revoke(): Task<void> {
    // The request may have claimed a job, which gets its attempt back only if the withdrawal still finds the claim.
    if (this.#loanEnded !== undefined) yield* perform(this.#loanEnded.raised);
    yield* revokeLease(this.#rpc, this.#session.id, REVOKE_TIMEOUT_MS);
  }
}
