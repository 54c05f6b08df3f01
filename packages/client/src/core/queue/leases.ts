/** Holds the leases for a consumer's next claims. Either each claim gets its own lease, or all claims share one. */
import { ClientError } from "../errors.ts";
import { persist, type Rpc } from "../rpc.ts";
import { type LeaseSession, openSession, revokeLease } from "../session.ts";
import { allSettled, ignore, operationOf, type Task } from "../task.ts";

/** `ttl` is in seconds. */
export type LeasePlan = { readonly ttl: number; readonly sharedLease?: boolean | undefined };

export class SpareLeases {
  readonly isShared: boolean;
  readonly #rpc: Rpc;
  readonly #ttl: number;
  /** The leases that are ready for new claims. With `isShared` there is at most one. */
  #spares: LeaseSession[] = [];

  constructor(rpc: Rpc, { ttl, sharedLease = false }: LeasePlan) {
    this.isShared = sharedLease;
    this.#rpc = rpc;
    this.#ttl = ttl;
  }

  /**
   * The name of this consumer's key under `waiters/`. The key is attached to the first spare lease, and is named after
   * that lease's ID.
   */
  get place(): string | undefined {
    return this.#spares[0]?.id.toString(16);
  }

  /** Returns the lease for the claim at this position of a batch. */
  at(index: number): LeaseSession | undefined {
    return this.#spares[this.isShared ? 0 : index];
  }

  /**
   * Grants the leases for `count` claims. A cluster may limit the number of leases, so some grants may fail. This
   * throws only if no lease at all is available.
   */
  *grant(count: number): Task<void> {
    const length = Math.max(0, (this.isShared ? 1 : count) - this.#spares.length);
    const [first] = yield* allSettled(Array.from({ length }, () => this.#grantOne()));
    if (this.#spares.length === 0 && first?.error !== undefined) throw first.error;
  }

  /** Removes a lease from the spares because a claim has used it. A shared lease stays. */
  use(lease: LeaseSession): void {
    if (!this.isShared) this.#spares = this.#spares.filter((spare) => spare !== lease);
  }

  /**
   * Forgets and revokes the leases that could not be renewed. A lease that running jobs share is left to expire
   * instead, so that their handlers can stop before other consumers get the jobs.
   */
  dropEnded(): void {
    const ended = this.#spares.filter(({ isAlive }) => !isAlive);
    if (ended.length === 0) return;
    if (this.isShared) this.#spares = [];
    else operationOf(this.revoke(ended))(ignore);
  }

  *revoke(leases: readonly LeaseSession[] = this.#spares): Task<void> {
    const rpc = this.#rpc;
    this.#spares = this.#spares.filter((spare) => !leases.includes(spare));
    for (const lease of leases) lease.stop(new ClientError("LeaseLost", "the lease of the job was revoked"));
    yield* allSettled(leases.map(({ id }) => persist(rpc.host, () => revokeLease(rpc, id))));
  }

  /** Stops renewing the spare leases, and leaves them to expire. */
  stop(reason: ClientError): void {
    for (const lease of this.#spares.splice(0)) lease.stop(reason);
  }

  *#grantOne(): Task<void> {
    const lease = yield* openSession(this.#rpc, this.#ttl);
    this.#spares.push(lease);
  }
}
