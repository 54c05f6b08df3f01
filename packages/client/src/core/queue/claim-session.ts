/**
 * Tracks the state of a claim after its job has been delivered, whether or not its lease is shared. A claim only moves
 * to states further down this list:
 *
 *     running    The job's signal has not fired.
 *     storing    The attempt has timed out or was interrupted. The claim is kept until the worker has stored that.
 *     abandoned  The claim is left to expire with its lease. If the lease is shared, the consumer deletes the claim.
 *     released   The claim is being deleted. If that fails, it is treated as abandoned.
 */
import type { Cancel } from "@quorate/base";
import type { ClientError } from "../errors.ts";
import type { HeldSession, LeaseSession } from "../session.ts";
import { ignore, type Operation, operationOf, perform, type Task, Waiters } from "../task.ts";
import { Flag } from "./flag.ts";

type State = "running" | "storing" | "abandoned" | "released";

export class ClaimSession implements HeldSession {
  readonly id: bigint;
  readonly ttl: number;
  readonly #lease: LeaseSession;
  readonly #delete: () => Task<unknown>;
  readonly #onGivenUp: (reason: ClientError) => void;
  readonly #forgetLease: Cancel;
  readonly #waiters = new Waiters<never>();
  readonly #released = new Flag();
  #state: State = "running";
  /** The reason why the claim has left the state "running". */
  #reason: ClientError | undefined;

  /**
   * @param lease the claim's lease, which must still be alive.
   * @param onGivenUp is called once, when `isKept` becomes false.
   */
  constructor(lease: LeaseSession, deleteClaim: () => Task<unknown>, onGivenUp: (reason: ClientError) => void) {
    this.id = lease.id;
    this.ttl = lease.ttl;
    this.#lease = lease;
    this.#delete = deleteClaim;
    this.#onGivenUp = onGivenUp;
    this.#forgetLease = lease.ended(({ error }) => this.stop(error!));
  }

  get isAlive(): boolean {
    return this.#state === "running" && this.#lease.isAlive;
  }

  get isKept(): boolean {
    return this.#state === "running" || this.#state === "storing";
  }

  readonly ended: Operation<never> = (done) => {
    if (this.#reason === undefined) return this.#waiters.next(done);
    done({ error: this.#reason });
    return ignore;
  };

  timeOut(reason: ClientError): void {
    if (this.#state === "running") this.#enter("storing", reason);
  }

  stop(reason: ClientError): void {
    if (this.isKept) this.#enter("abandoned", reason);
  }

  /**
   * Starts deleting the claim at once, unless an earlier call has done so. The returned task only waits for the
   * deletion, and never fails.
   */
  close(reason: ClientError): Task<void> {
    if (this.#state !== "released") {
      this.#enter("released", reason);
      operationOf(this.#delete())(() => this.#released.raise());
    }
    return perform(this.#released.raised);
  }

  #enter(state: State, reason: ClientError): void {
    const givesUp = this.isKept && state !== "storing";
    this.#state = state;
    this.#reason ??= reason;
    this.#waiters.wake({ error: this.#reason });
    if (!givesUp) return;
    this.#forgetLease();
    this.#onGivenUp(reason);
  }
}
