/** The retry policy for one request or stream. It picks the endpoint for each attempt, and decides whether to retry. */

import { type Login, NO_TOKEN } from "../endpoints/login.ts";
import type { EndpointPool, Picked } from "../endpoints/pool.ts";
import { ClientError, clientClosed, isTransient, LoginError } from "../errors.ts";
import type { CallHeaders, Host } from "../ports.ts";
import { attempt, backoffMs, delay, type Operation, type Result, race, type Task } from "../task.ts";
import type { Failure } from "./failures.ts";

export type RetryDeps = {
  readonly host: Host;
  readonly pool: EndpointPool;
  readonly login: Login;
  readonly failsFast?: boolean | undefined;
};

export type Needs = {
  /** A member can serve the request without its peers, so a learner or a member without a leader will do. */
  readonly isLocal: boolean;
  /**
   * The request reads or watches keys, which a read replica serves from its own store. Other requests prefer voters.
   */
  readonly isRead?: boolean;
  /** The request is sent without a token. */
  readonly isAnonymous: boolean;
  /** The timeout for all attempts together. It may be infinite. */
  readonly timeoutMs: number;
};

export type Route = Picked & { readonly headers: CallHeaders };

export class Retries {
  readonly #deps: RetryDeps;
  readonly #needs: Needs;
  readonly #deadlineMs: number;
  #failures = 0;
  /** The endpoints at which this request has failed. They are recorded only with `failsFast`. */
  #failedUrls: Set<string> | undefined;
  #hasWaited = false;
  #hasTriedFirstToken = false;
  #hasReplacedToken = false;
  /** The error that caused the latest retry. It is thrown at the deadline, because it says more than "timeout". */
  #lastError: ClientError | undefined;

  constructor(deps: RetryDeps, needs: Needs) {
    this.#deps = deps;
    this.#needs = needs;
    this.#deadlineMs = deps.host.now() + needs.timeoutMs;
  }

  /**
   * The time left until the deadline. If the request has not waited yet, this is exactly the configured timeout. That
   * way, most requests have the same timeout header.
   */
  get remainingMs(): number {
    return this.#hasWaited ? Math.max(0, this.#deadlineMs - this.#deps.host.now()) : this.#needs.timeoutMs;
  }

  /** A request without a deadline, such as a watch, never fails fast. It always waits for an endpoint. */
  get #failsFast(): boolean {
    return this.#deps.failsFast === true && Number.isFinite(this.#needs.timeoutMs);
  }

  /** Waits for a token and a ready endpoint. */
  *route(): Task<Route> {
    const { pool, login } = this.#deps;
    const { isLocal, isAnonymous, isRead = false } = this.#needs;
    for (;;) {
      if (pool.isClosed) throw clientClosed();
      const { mismatch } = pool.history;
      if (mismatch !== undefined) throw mismatch;
      const headers = isAnonymous ? NO_TOKEN : login.headers;
      const picked = headers === undefined ? undefined : pool.pick(isLocal, undefined, isRead && pool.preferReplicas);
      if (headers !== undefined && picked !== undefined)
        return {
          endpoint: picked.endpoint,
          connection: picked.connection,
          headers: isLocal ? headers.local : headers.withLeader,
        };
      const { error } = yield* this.wait(headers === undefined ? login.renew : this.#endpointChange());
      if (error === undefined) continue;
      if (!isTransient(error) || this.#failsFast) throw error;
      yield* this.#pause(error);
    }
  }

  /** Waits for an operation. Throws when the deadline comes first. */
  *wait(operation: Operation<undefined>): Task<Result<undefined>> {
    this.#hasWaited = true;
    const deadline: Operation<undefined> = (done) =>
      delay(this.#deps.host, this.remainingMs)(() => done({ error: OVERDUE }));
    const result = yield* attempt(race(operation, deadline));
    if (result.error === OVERDUE) throw this.#overdue();
    return result;
  }

  timedOut(): ClientError {
    return timedOut(this.#needs.timeoutMs);
  }

  errorOf({ code, advice }: Failure, message: string, cause?: unknown): ClientError {
    const isRenewable = code === "Unauthenticated" && this.#deps.login.canRenew;
    const text = advice === undefined ? message : `${message}\n${advice}`;
    return new (isRenewable ? LoginError : ClientError)(code, text, { cause });
  }

  /** Reacts to a failure by avoiding the endpoint or discarding the token. Returns whether a retry may succeed. */
  learn({ endpoint, connection, headers }: Route, { code, remedy }: Failure): boolean {
    // The error "user name is empty" triggers only one login in a row. Allow another login after any other failure,
    // because the new token may have expired during an outage.
    if (remedy !== "firstToken") this.#hasTriedFirstToken = false;
    if (remedy === "otherMember") connection.avoid();
    else if (remedy === "voter") {
      endpoint.markLearner();
      // A request that needs no leader may still be routed to a learner, so steer the retry away from this connection.
      connection.avoid();
    } else if (remedy === "newToken") return this.#deps.login.reject(headers);
    else if (remedy === "firstToken") {
      // Retry only once, because "user name is empty" is also the error for adding a user without a name.
      const isFirst = !this.#hasTriedFirstToken;
      this.#hasTriedFirstToken = true;
      // Also retry a request that had no token. A client that authenticates by certificate needs no token, but still
      // gets this error if someone turns auth on while the request is in flight.
      return (
        isFirst && (this.#deps.login.reject(headers) || (code === "Unauthenticated" && headers.token === undefined))
      );
    }
    return remedy !== "none" && (!this.#failsFast || this.#hasUntriedAfter(endpoint.url));
  }

  /** Waits before the next attempt. The first retry is not delayed. Throws if the deadline has passed. */
  *backOff(cause: ClientError, maxMs?: number): Task<void> {
    // Choose the error to throw if the deadline passes. The first rejection of a token is a normal expiry, so it is
    // reported as a timeout. The auth error is reported only if the new token was rejected too.
    const isExpiry = cause instanceof LoginError && !this.#hasReplacedToken;
    const error = isExpiry ? this.timedOut() : cause;
    this.#hasReplacedToken = cause instanceof LoginError;
    this.#hasWaited = true;
    if (this.remainingMs < 1) throw error;
    if (this.#failures > 0) return yield* this.#pause(error, maxMs);
    this.#lastError = error;
    this.#failures++;
  }

  /** Resets the backoff. Call it when a stream has been established. */
  reset(): void {
    this.#failures = 0;
    this.#hasTriedFirstToken = false;
  }

  #hasUntriedAfter(failedUrl: string): boolean {
    this.#failedUrls ??= new Set();
    const failed = this.#failedUrls.add(failedUrl);
    const { statuses } = this.#deps.pool;
    return statuses.some(({ url, state, isLearner }) => state !== "down" && !isLearner && !failed.has(url));
  }

  /**
   * Returns the operation that waits for an endpoint to become usable. With `failsFast`, the request waits only for
   * endpoints that are connecting or unresponsive. If there are none, this throws.
   */
  #endpointChange(): Operation<undefined> {
    const { pool } = this.#deps;
    if (!this.#failsFast || pool.history.isDisputed) return pool.changed;
    if (pool.statuses.every(({ state }) => state === "down" || state === "ready"))
      throw new ClientError("Unavailable", pool.describe());
    return race(pool.changed, pool.lost);
  }

  *#pause(error: ClientError, maxMs?: number): Task<void> {
    const { host, pool } = this.#deps;
    this.#lastError = error;
    yield* this.wait(race(delay(host, backoffMs(host, this.#failures++, maxMs)), pool.changed));
  }

  #overdue(): ClientError {
    const { pool } = this.#deps;
    if (pool.pick(this.#needs.isLocal) === undefined) return new ClientError("Unavailable", pool.describe());
    return this.#lastError ?? this.timedOut();
  }
}

/** A sentinel by which `wait` recognizes that the deadline came first. It is never thrown. */
const OVERDUE = new ClientError("Timeout", "");

export function timedOut(timeoutMs: number): ClientError {
  return new ClientError("Timeout", `no response within ${Math.round(timeoutMs)} ms`);
}
