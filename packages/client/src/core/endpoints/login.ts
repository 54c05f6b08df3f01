/** The client's auth token. One Authenticate call serves all requests that need a new token. */
import type { AuthenticateRequest, AuthenticateResponse } from "@quorate/proto";
import { LoginError } from "../errors.ts";
import type { CallHeaders } from "../ports.ts";
import { attempt, DONE, type Operation, operationOf, type Task, Waiters } from "../task.ts";

/** A password or token. It is either a fixed string, or an operation that fetches the current value for each login. */
export type Secret = string | Operation<string>;

export type Credentials =
  | { readonly kind: "none" }
  /** If `token` is given, the client uses it until it is rejected, and only then logs in with the password. */
  | { readonly kind: "password"; readonly user: string; readonly password: Secret; readonly token?: string | undefined }
  /** A fixed token cannot be renewed. */
  | { readonly kind: "token"; readonly token: Secret };

type HeaderPair = { readonly withLeader: CallHeaders; readonly local: CallHeaders };
type Authenticate = (request: AuthenticateRequest) => Operation<AuthenticateResponse>;

/** Matches etcd's simple tokens, which end with the raft index of the login. */
const SIMPLE_TOKEN = /^[^.]+\.\d+$/;

export const NO_TOKEN: HeaderPair = headersOf(undefined);

export class Login {
  readonly #credentials: Credentials;
  readonly #authenticate: Authenticate;
  readonly #waiters = new Waiters();
  /** The headers that carry the current token. They are undefined while a login is needed. */
  #headers: HeaderPair | undefined;
  #isRenewing = false;

  constructor(credentials: Credentials, authenticate: Authenticate) {
    this.#credentials = credentials;
    this.#authenticate = authenticate;
    if (credentials.kind === "none") this.#headers = NO_TOKEN;
    else if (typeof credentials.token === "string") this.#headers = headersOf(credentials.token);
  }

  get headers(): HeaderPair | undefined {
    return this.#headers;
  }

  /** The credentials with the current token, for another client of the same user. */
  get credentials(): Credentials {
    const credentials = this.#credentials;
    return credentials.kind === "password" ? { ...credentials, token: this.#headers?.local.token } : credentials;
  }

  get canRenew(): boolean {
    const credentials = this.#credentials;
    return credentials.kind === "password" || (credentials.kind === "token" && typeof credentials.token !== "string");
  }

  /** Discards the token in `headers` after a member has rejected it. Returns whether the client can get a new token. */
  reject(headers: CallHeaders): boolean {
    if (!this.canRenew) return false;
    if (headers === this.#headers?.withLeader || headers === this.#headers?.local) this.#headers = undefined;
    return true;
  }

  /**
   * Discards a simple token, because the cluster may have been restored. A restored member would delay each request
   * with the old token for seconds, waiting for its log to reach the raft index in that token.
   */
  doubt(): void {
    const headers = this.#headers?.local;
    if (headers !== undefined && SIMPLE_TOKEN.test(headers.token ?? "")) this.reject(headers);
  }

  /** Gets a new token. Concurrent callers share one login. */
  readonly renew: Operation<undefined> = (done) => {
    const cancel = this.#waiters.next(done);
    if (this.#isRenewing) return cancel;
    this.#isRenewing = true;
    operationOf(this.#newToken())((result) => {
      this.#isRenewing = false;
      if (result.error !== undefined) return this.#waiters.wake(result);
      this.#headers = headersOf(result.value);
      this.#waiters.wake(DONE);
    });
    return cancel;
  };

  /** Returns undefined if no token is needed. It is not an error to have credentials while auth is disabled. */
  *#newToken(): Task<string | undefined> {
    const credentials = this.#credentials;
    if (credentials.kind === "none") return undefined;
    if (credentials.kind === "token") return yield* current(credentials.token);
    const password = yield* current(credentials.password);
    const result = yield* attempt(this.#authenticate({ name: credentials.user, password }));
    const { error } = result;
    if (error === undefined) return result.value.token;
    if (error.code === "AuthNotEnabled") return undefined;
    // The password may come from a user's function. During a rotation, that function and the cluster can briefly
    // disagree, so a wrong password is thrown as a `LoginError`, which long-running operations retry.
    const isRotating = error.code === "AuthFailed" && typeof credentials.password !== "string";
    throw isRotating || error.code === "Internal" ? new LoginError(error.code, error.message, { cause: error }) : error;
  }
}

function* current(secret: Secret): Task<string> {
  if (typeof secret === "string") return secret;
  const result = yield* attempt(secret);
  if (result.error === undefined) return result.value;
  throw new LoginError("Unauthenticated", result.error.message, { cause: result.error.cause });
}

function headersOf(token: string | undefined): HeaderPair {
  return { withLeader: { token, requiresLeader: true }, local: { token, requiresLeader: false } };
}
