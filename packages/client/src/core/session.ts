/**
 * Leases, and a session: a lease that is renewed until it is closed or lost. A session counts its TTL from when a
 * confirmed request was sent, and gives up a little early. So it is over here before the cluster lets the lease expire.
 */
import { type Cancel, hasCode } from "@quorate/base";
import { LeaseService } from "@quorate/proto";
import { ClientError, isRecoverable, underlying } from "./errors.ts";
import type { Host } from "./ports.ts";
import { timedOut } from "./retries.ts";
import { IDEMPOTENT, type Rpc } from "./rpc.ts";
import {
  attempt,
  backoffMs,
  delay,
  ignore,
  type Operation,
  operationOf,
  perform,
  race,
  type Task,
  Waiters,
} from "./task.ts";

/** A lease that was granted or renewed by a request sent at `sentMs`. */
export type LeaseTerm = { readonly id: bigint; readonly ttl: number; readonly sentMs: number };

/** What the holder of a lock or a job needs of its session. */
export type HeldSession = Pick<LeaseSession, "id" | "ttl" | "isAlive" | "ended" | "stop" | "close">;

/** A lease that cannot be revoked by then is left to expire. */
export const REVOKE_TIMEOUT_MS = 5_000;

const MS = 1_000;
/** The part of the TTL that a session relies on. The rest allows for late timers and for clocks of different speed. */
const TRUSTED_PART = 0.9;
const RENEW_PART = 1 / 3;
/** A member that lags keeps a connection for only 5 s after a grant, unless it sees that the lease is being renewed. */
const FIRST_RENEWAL_MS = 4_000;
/** After this part of the TTL, a renewal is also sent to another member, or on another connection. */
const ATTEMPT_PART = 1 / 8;
/** A lease that took longer than this part of its TTL to confirm is renewed before a session relies on it. */
const FRESH_PART = 1 / 2;
/** Besides an outage. The lease may still be there, so a session tries for as long as it has time. */
const RETRIED: readonly string[] = ["Internal", "AuthFailed"];

/** A positive number of 63 bits. */
export function randomId({ random }: Host): bigint {
  return (BigInt(1 + random.below(2 ** 31 - 1)) << 32n) | BigInt(random.below(2 ** 32));
}

/** The client chooses the id, so that a repeated request cannot create a second lease. */
export function* grantLease(
  rpc: Rpc,
  ttl: number,
  timeoutMs?: number,
  id: bigint = randomId(rpc.host),
): Task<LeaseTerm> {
  const sentMs = rpc.host.now();
  const result = yield* attempt(rpc.call(LeaseService.leaseGrant, { ID: id, TTL: ttl }, { ...IDEMPOTENT, timeoutMs }));
  if (result.error === undefined) return { id, ttl: result.value.TTL, sentMs };
  // An earlier attempt was applied.
  if (result.error.code === "OutcomeUnknown" && result.error.reason === "AlreadyExists") return { id, ttl, sentMs };
  // A lease whose id nobody knows has no effect, and expires.
  throw underlying(result.error);
}

/** Deletes a lease and its keys. Returns false if there was no such lease. */
export function* revokeLease(rpc: Rpc, id: bigint, timeoutMs?: number): Task<boolean> {
  const { error } = yield* attempt(rpc.call(LeaseService.leaseRevoke, { ID: id }, { ...IDEMPOTENT, timeoutMs }));
  if (error !== undefined && error.reason !== "LeaseNotFound") throw error;
  return error?.code !== "LeaseNotFound";
}

export function* renewLease(
  rpc: Rpc,
  id: bigint,
  options: { readonly timeoutMs?: number | undefined; readonly attemptMs?: number },
): Task<LeaseTerm> {
  let sentMs = rpc.host.now();
  const onAnswered = (ms: number): void => {
    sentMs = ms;
  };
  const { TTL } = yield* perform(rpc.call(LeaseService.leaseKeepAlive, { ID: id }, { ...options, onAnswered }));
  if (TTL <= 0) throw new ClientError("LeaseNotFound", `lease ${id.toString(16)} has expired or was revoked`);
  return { id, ttl: TTL, sentMs };
}

/** A session on a new lease. It has at least half of its TTL left, also after a stall. */
export function* openSession(rpc: Rpc, ttl: number, timeoutMs: number = rpc.timeoutMs): Task<LeaseSession> {
  const remainingMs = countdown(rpc.host, timeoutMs);
  for (let leftMs = timeoutMs; ; leftMs = remainingMs()) {
    try {
      return yield* freshSession(rpc, yield* grantLease(rpc, ttl, leftMs), remainingMs);
    } catch (error) {
      if (!hasCode(error, "LeaseNotFound")) throw error;
    }
  }
}

/** A session on an existing lease. Throws `LeaseNotFound` if that has ended. */
export function* resumeSession(rpc: Rpc, id: bigint, timeoutMs: number = rpc.timeoutMs): Task<LeaseSession> {
  const remainingMs = countdown(rpc.host, timeoutMs);
  return yield* freshSession(rpc, yield* renewLease(rpc, id, { timeoutMs }), remainingMs);
}

function* freshSession(rpc: Rpc, first: LeaseTerm, remainingMs: () => number): Task<LeaseSession> {
  let term = first;
  while (rpc.host.now() - term.sentMs > term.ttl * MS * FRESH_PART)
    term = yield* renewLease(rpc, term.id, { timeoutMs: remainingMs(), attemptMs: term.ttl * MS * ATTEMPT_PART });
  return new LeaseSession(rpc, term);
}

/** Returns a function that tells the time left, and throws when there is none. */
function countdown(host: Host, timeoutMs: number): () => number {
  const deadlineMs = host.now() + timeoutMs;
  return () => {
    const leftMs = deadlineMs - host.now();
    if (leftMs < 1) throw timedOut(timeoutMs);
    return leftMs;
  };
}

export class LeaseSession {
  readonly id: bigint;
  readonly ttl: number;
  readonly #rpc: Rpc;
  readonly #waiters = new Waiters<never>();
  #trustedUntilMs = 0;
  #end: ClientError | undefined;
  #cancelExpiry: Cancel = ignore;
  #cancelRenewals: Cancel = ignore;

  constructor(rpc: Rpc, term: LeaseTerm) {
    this.id = term.id;
    this.ttl = term.ttl;
    this.#rpc = rpc;
    this.#trust(term);
    this.#cancelRenewals = operationOf(this.#renew(term.sentMs))(({ error }) => {
      if (error !== undefined) this.stop(error);
    });
  }

  /** Reads the clock, so it is right even after the event loop was blocked. */
  get isAlive(): boolean {
    if (this.#end === undefined && this.#rpc.host.now() >= this.#trustedUntilMs) this.#expire();
    return this.#end === undefined;
  }

  /** Fails with the reason when the session ends. */
  readonly ended: Operation<never> = (done) => {
    if (this.#end === undefined) return this.#waiters.next(done);
    done({ error: this.#end });
    return ignore;
  };

  /** Ends the session without revoking the lease. */
  stop(reason: ClientError): void {
    if (this.#end !== undefined) return;
    this.#end = reason;
    this.#cancelExpiry();
    this.#cancelRenewals();
    this.#waiters.wake({ error: reason });
  }

  /** Ends the session and revokes the lease. It never fails: a lease that cannot be revoked expires. */
  *close(reason: ClientError, timeoutMs?: number): Task<void> {
    this.stop(reason);
    yield* attempt(operationOf(revokeLease(this.#rpc, this.id, timeoutMs)));
  }

  *#renew(firstSentMs: number): Task<never> {
    const { host, history } = this.#rpc;
    const ttlMs = this.ttl * MS;
    let dueMs = firstSentMs + Math.min(ttlMs * RENEW_PART, FIRST_RENEWAL_MS);
    for (let failures = 0, doubts = history.doubts; ; ) {
      // A restored cluster may lack the lease.
      if (doubts === history.doubts)
        yield* perform(race(delay(host, Math.max(0, dueMs - host.now())), history.doubted));
      doubts = history.doubts;
      const options = { timeoutMs: ttlMs, attemptMs: ttlMs * ATTEMPT_PART };
      const result = yield* attempt(operationOf(renewLease(this.#rpc, this.id, options)));
      const { error } = result;
      if (error === undefined) {
        if (this.isAlive) this.#trust(result.value);
        failures = 0;
        dueMs = result.value.sentMs + ttlMs * RENEW_PART;
      } else if (RETRIED.includes(error.code) || isRecoverable(error)) dueMs = host.now() + backoffMs(host, failures++);
      else throw error.code === "Closed" ? error : new ClientError("LeaseLost", error.message, { cause: error });
    }
  }

  #trust({ sentMs, ttl }: LeaseTerm): void {
    const { host } = this.#rpc;
    this.#trustedUntilMs = sentMs + ttl * MS * TRUSTED_PART;
    this.#cancelExpiry();
    this.#cancelExpiry = host.after(Math.max(0, this.#trustedUntilMs - host.now()), () => this.#expire());
  }

  #expire(): void {
    this.stop(new ClientError("LeaseLost", `lease ${this.id.toString(16)} could not be renewed in time`));
  }
}
