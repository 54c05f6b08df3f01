/**
 * Makes a claim on a shared lease behave like one with a lease of its own. Closing it deletes the claim, where the
 * other revokes its lease. Stopping it deletes the claim later, when the other's lease would expire.
 */
import type { Cancel } from "@quorate/base";
import { ClientError } from "../errors.ts";
import type { Host } from "../ports.ts";
import { timedOut } from "../retries.ts";
import { type HeldSession, type LeaseSession, REVOKE_TIMEOUT_MS } from "../session.ts";
import {
  attempt,
  delay,
  ignore,
  type Operation,
  operationOf,
  perform,
  race,
  type Task,
  Waiters,
  within,
} from "../task.ts";
import { Flag } from "./flag.ts";

/** A lease that is renewed has at least this part of its TTL left. */
const REMAINING_PART = 2 / 3;

export class SharedSession implements HeldSession {
  readonly id: bigint;
  readonly ttl: number;
  readonly #host: Host;
  readonly #lease: LeaseSession;
  readonly #release: () => Task<unknown> | undefined;
  readonly #waiters = new Waiters<never>();
  #end: ClientError | undefined;
  /** Ends the wait for the lease's end, and after `stop` that for the deletion. */
  #cancel: Cancel = ignore;

  /** @param release returns the task that deletes the claim, unless that is known to be gone. */
  constructor(host: Host, lease: LeaseSession, release: () => Task<unknown> | undefined) {
    this.id = lease.id;
    this.ttl = lease.ttl;
    this.#host = host;
    this.#lease = lease;
    this.#release = release;
    this.#cancel = lease.ended(({ error }) => this.#finish(error!));
  }

  get isAlive(): boolean {
    return this.#end === undefined && this.#lease.isAlive;
  }

  readonly ended: Operation<never> = (done) => {
    if (this.#end === undefined) return this.#waiters.next(done);
    done({ error: this.#end });
    return ignore;
  };

  stop(reason: ClientError): void {
    if (this.#end !== undefined) return;
    this.#finish(reason);
    const expiry = race(this.#lease.ended, delay(this.#host, this.ttl * 1_000 * REMAINING_PART));
    this.#cancel = expiry(({ error }) => error ?? operationOf(this.close(reason))(ignore));
  }

  *close(reason: ClientError, timeoutMs: number = REVOKE_TIMEOUT_MS): Task<void> {
    this.#finish(reason);
    const release = this.#release();
    if (release === undefined) return;
    const released = new Flag();
    operationOf(releaseOrExpire(this.#host, this.#lease, release))(() => released.raise());
    yield* perform(race(released.raised, delay(this.#host, timeoutMs)));
  }

  #finish(reason: ClientError): void {
    this.#cancel();
    this.#end ??= reason;
    this.#waiters.wake({ error: this.#end });
  }
}

/** A claim that cannot be deleted must not last for as long as its worker, so the lease is then given up. */
export function* releaseOrExpire(host: Host, lease: LeaseSession, release: Task<unknown>): Task<void> {
  const ms = lease.ttl * 1_000;
  const { error } = yield* attempt(within(host, ms, operationOf(release), () => timedOut(ms)));
  if (error === undefined) return;
  lease.stop(new ClientError("LeaseLost", `the worker cannot release a job: ${error.message}`, { cause: error }));
}
