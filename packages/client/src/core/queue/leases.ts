/** The leases for a consumer's next claims: one for each, or one that they all share. */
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
  /** If they are shared, there is at most one. */
  #spares: LeaseSession[] = [];

  constructor(rpc: Rpc, { ttl, sharedLease = false }: LeasePlan) {
    this.isShared = sharedLease;
    this.#rpc = rpc;
    this.#ttl = ttl;
  }

  /** The first lease also holds the consumer's place in the wait list, under this name. */
  get place(): string | undefined {
    return this.#spares[0]?.id.toString(16);
  }

  /** Returns the lease for the claim at this position of a batch. */
  at(index: number): LeaseSession | undefined {
    return this.#spares[this.isShared ? 0 : index];
  }

  /** Prepares for `count` claims. Fewer leases will do, as under a limit on leases, but not none. */
  *grant(count: number): Task<void> {
    const length = Math.max(0, (this.isShared ? 1 : count) - this.#spares.length);
    const [first] = yield* allSettled(Array.from({ length }, () => this.#grantOne()));
    if (this.#spares.length === 0 && first?.error !== undefined) throw first.error;
  }

  /** A job has been delivered with this lease. */
  use(lease: LeaseSession): void {
    if (!this.isShared) this.#spares = this.#spares.filter((spare) => spare !== lease);
  }

  /** A shared lease is left to expire, so that its handlers have time to stop. */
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

  /** Leaves them to expire. */
  stop(reason: ClientError): void {
    for (const lease of this.#spares.splice(0)) lease.stop(reason);
  }

  *#grantOne(): Task<void> {
    const lease = yield* openSession(this.#rpc, this.#ttl);
    this.#spares.push(lease);
  }
}
