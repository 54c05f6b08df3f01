/**
 * Grants, renews and revokes leases, and implements sessions. A session is a lease that is renewed until it is closed
 * or lost.
 *
 * The client must consider a session lost before the cluster lets its lease expire. So it counts the TTL from the time
 * at which the last successful request was sent, and gives up slightly early.
 */
import { type Cancel, hasCode } from "@quorate/base";
import { LeaseService } from "@quorate/proto";
import type { RequestOptions } from "./calls/call.ts";
import { timedOut } from "./calls/retries.ts";
import { ClientError, isRecoverable, underlying } from "./errors.ts";
import type { Host } from "./ports.ts";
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

/** The part of a session that the holder of a lock or a job uses. */
export type HeldSession = Pick<LeaseSession, "id" | "ttl" | "isAlive" | "ended" | "stop" | "close">;

/** A lease that cannot be revoked within this time is left to expire. */
export const REVOKE_TIMEOUT_MS = 5_000;

const MS = 1_000;
/** The fraction of the TTL that a session relies on. The rest is a margin for late timers and clock drift. */
const TRUSTED_PART = 0.9;
const RENEW_PART = 1 / 3;
/**
 * The first renewal is sent within this time, whatever the TTL. A member that falls behind disconnects its clients, but
 * spares the clients that hold a lease. After a grant, the member treats the client as a lease holder for only 5 s, so
 * a renewal must arrive before then.
 */
const FIRST_RENEWAL_MS = 4_000;
/**
 * A renewal that is unanswered after this fraction of the TTL is sent again, to another member or on another socket.
 */
const ATTEMPT_PART = 1 / 8;
/**
 * A new session needs a lease with enough time left. If the grant or renewal took more than this fraction of the TTL,
 * the lease is first renewed again.
 */
const FRESH_PART = 1 / 2;
/** Renewals are retried after these errors as well as after outages, because the lease may still exist. */
const RETRIED: readonly string[] = ["Internal", "AuthFailed"];

/** Returns a random positive number of up to 63 bits. */
export function randomId({ random }: Host): bigint {
  return (BigInt(1 + random.below(2 ** 31 - 1)) << 32n) | BigInt(random.below(2 ** 32));
}

/** Grants a lease. The client chooses the ID, so that a repeated request cannot create a second lease. */
export function* grantLease(
  rpc: Rpc,
  ttl: number,
  timeoutMs?: number,
  id: bigint = randomId(rpc.host),
): Task<LeaseTerm> {
  const sentMs = rpc.host.now();
  const result = yield* attempt(rpc.call(LeaseService.leaseGrant, { ID: id, TTL: ttl }, { ...IDEMPOTENT, timeoutMs }));
  if (result.error === undefined) return { id, ttl: result.value.TTL, sentMs };
  // A retry found that the lease exists, so an earlier attempt has granted it.
  if (result.error.code === "OutcomeUnknown" && result.error.reason === "AlreadyExists") return { id, ttl, sentMs };
  // The unknown outcome is harmless: if the lease was granted, nobody uses it and it expires.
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
  options: Pick<RequestOptions, "timeoutMs" | "attemptMs" | "isBackground">,
): Task<LeaseTerm> {
  let sentMs = rpc.host.now();
  const onAnswered = (ms: number): void => {
    sentMs = ms;
  };
  const { TTL } = yield* perform(rpc.call(LeaseService.leaseKeepAlive, { ID: id }, { ...options, onAnswered }));
  if (TTL <= 0) throw new ClientError("LeaseNotFound", `lease ${id.toString(16)} has expired or was revoked`);
  return { id, ttl: TTL, sentMs };
}

/** Opens a session on a new lease. At least half of the TTL is left when it returns, even if the cluster stalled. */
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

/** Opens a session on an existing lease. Throws `LeaseNotFound` if the lease has expired or was revoked. */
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

/** Returns a function that gives the remaining time, and that throws `Timeout` once the time is up. */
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

  /** Checks the clock directly, because the expiry timer may not have fired yet if the event loop was blocked. */
  get isAlive(): boolean {
    if (this.#end === undefined && this.#rpc.host.now() >= this.#trustedUntilMs) this.#expire();
    return this.#end === undefined;
  }

  /** Whether the session would outlast half of the TTL without a renewal. That holds unless a renewal is overdue. */
  get isFresh(): boolean {
    return this.#end === undefined && this.#trustedUntilMs - this.#rpc.host.now() > this.ttl * MS * FRESH_PART;
  }

  /** Waits until the session ends, and then fails with the reason. */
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
    if (reason.code === "LeaseLost" || reason.code === "LockLost")
      this.#rpc.host.observer?.sessionLost(this.id, reason);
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
    for (let failures = 0, doubts = history.doubts; ;) {
      // Renew at once if the cluster may have been restored, to find out whether the lease still exists.
      if (doubts === history.doubts)
        yield* perform(race(delay(host, Math.max(0, dueMs - host.now())), history.doubted));
      doubts = history.doubts;
      const options = { timeoutMs: ttlMs, attemptMs: ttlMs * ATTEMPT_PART, isBackground: true };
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
