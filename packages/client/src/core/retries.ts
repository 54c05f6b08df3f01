/** The attempts of one request or stream: where each goes, and whether another follows a failure. */
import { ClientError, clientClosed, isTransient, LoginError } from "./errors.ts";
import type { Failure } from "./failures.ts";
import { type Login, NO_TOKEN } from "./login.ts";
import type { EndpointPool, Picked } from "./pool.ts";
import type { CallHeaders, Host } from "./ports.ts";
import { attempt, backoffMs, delay, type Operation, type Result, race, type Task } from "./task.ts";

export type RetryDeps = {
  readonly host: Host;
  readonly pool: EndpointPool;
  readonly login: Login;
  readonly failsFast?: boolean | undefined;
};

export type Needs = {
  /** The member answers alone, so it may be a learner or lack a leader. */
  readonly isLocal: boolean;
  /** It reads or watches keys, which a replica does from its own store. Other requests prefer voters. */
  readonly isRead?: boolean;
  /** Sent without a token. */
  readonly isAnonymous: boolean;
  /** For all attempts together. May be infinite. */
  readonly timeoutMs: number;
};

export type Route = Picked & { readonly headers: CallHeaders };

export class Retries {
  readonly #deps: RetryDeps;
  readonly #needs: Needs;
  readonly #deadlineMs: number;
  #failures = 0;
  /** The endpoints that have failed this request, if it fails fast. */
  #failedUrls: Set<string> | undefined;
  #hasWaited = false;
  #hasTriedFirstToken = false;
  #hasReplacedToken = false;
  /** The latest reason for a retry: it explains a timeout better than the timeout itself. */
  #lastError: ClientError | undefined;

  constructor(deps: RetryDeps, needs: Needs) {
    this.#deps = deps;
    this.#needs = needs;
    this.#deadlineMs = deps.host.now() + needs.timeoutMs;
  }

  /** Exactly the timeout for an immediate first attempt, so that equal requests have equal headers. */
  get remainingMs(): number {
    return this.#hasWaited ? Math.max(0, this.#deadlineMs - this.#deps.host.now()) : this.#needs.timeoutMs;
  }

  /** A request without a deadline, such as a watch, always waits. */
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

  /** Applies what a failure says about the endpoint or the token. Returns whether another attempt may succeed. */
  learn({ endpoint, connection, headers }: Route, { code, remedy }: Failure): boolean {
    // The token may expire once more during an outage.
    if (remedy !== "firstToken") this.#hasTriedFirstToken = false;
    if (remedy === "otherMember") connection.avoid();
    else if (remedy === "voter") {
      endpoint.markLearner();
      // Not all local methods are served by learners, and a retry may find the same one.
      connection.avoid();
    } else if (remedy === "newToken") return this.#deps.login.reject(headers);
    else if (remedy === "firstToken") {
      // Only once: the message also means that a request to add a user has no name.
      const isFirst = !this.#hasTriedFirstToken;
      this.#hasTriedFirstToken = true;
      // A client with a certificate gets this error if auth is enabled during its request, and needs no token.
      return (
        isFirst && (this.#deps.login.reject(headers) || (code === "Unauthenticated" && headers.token === undefined))
      );
    }
    return remedy !== "none" && (!this.#failsFast || this.#hasUntriedAfter(endpoint.url));
  }

  /** Waits before the next attempt, except before the second. Throws if the time is up. */
  *backOff(cause: ClientError): Task<void> {
    // Tokens expire, so only the rejection of a new one explains why a request has failed.
    const isExpiry = cause instanceof LoginError && !this.#hasReplacedToken;
    const error = isExpiry ? this.timedOut() : cause;
    this.#hasReplacedToken = cause instanceof LoginError;
    this.#hasWaited = true;
    if (this.remainingMs < 1) throw error;
    if (this.#failures > 0) return yield* this.#pause(error);
    this.#lastError = error;
    this.#failures++;
  }

  /** A stream was established, so its next failure is a first one. */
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

  /** What to wait for while no endpoint can be picked. Throws if the request fails fast and none is worth the wait. */
  #endpointChange(): Operation<undefined> {
    const { pool } = this.#deps;
    if (!this.#failsFast || pool.history.isDisputed) return pool.changed;
    if (pool.statuses.every(({ state }) => state === "down" || state === "ready"))
      throw new ClientError("Unavailable", pool.describe());
    return race(pool.changed, pool.lost);
  }

  *#pause(error: ClientError): Task<void> {
    const { host, pool } = this.#deps;
    this.#lastError = error;
    yield* this.wait(race(delay(host, backoffMs(host, this.#failures++)), pool.changed));
  }

  #overdue(): ClientError {
    const { pool } = this.#deps;
    if (pool.pick(this.#needs.isLocal) === undefined) return new ClientError("Unavailable", pool.describe());
    return this.#lastError ?? this.timedOut();
  }
}

/** Marks the end of a wait at its deadline. It is never thrown. */
const OVERDUE = new ClientError("Timeout", "");

export function timedOut(timeoutMs: number): ClientError {
  return new ClientError("Timeout", `no response within ${Math.round(timeoutMs)} ms`);
}
