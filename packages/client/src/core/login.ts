/** The client's auth token. One Authenticate call serves all requests that need a new token. */
import type { AuthenticateRequest, AuthenticateResponse } from "@quorate/proto";
import type { CallHeaders } from "./ports.ts";
import { DONE, type Operation, Waiters } from "./task.ts";

export type Credentials =
  | { readonly kind: "none" }
  /** `token` is tried first, if the user has one already. */
  | { readonly kind: "password"; readonly user: string; readonly password: string; readonly token?: string | undefined }
  /** Cannot be renewed. */
  | { readonly kind: "token"; readonly token: string };

type HeaderPair = { readonly withLeader: CallHeaders; readonly local: CallHeaders };
type Authenticate = (request: AuthenticateRequest) => Operation<AuthenticateResponse>;

/** Ends with the raft index of the login. */
const SIMPLE_TOKEN = /^[^.]+\.\d+$/;

export const NO_TOKEN: HeaderPair = headersOf(undefined);

export class Login {
  readonly #credentials: Credentials;
  readonly #authenticate: Authenticate;
  readonly #waiters = new Waiters();
  /** Undefined while a login is needed. */
  #headers: HeaderPair | undefined;
  #isRenewing = false;

  constructor(credentials: Credentials, authenticate: Authenticate) {
    this.#credentials = credentials;
    this.#authenticate = authenticate;
    if (credentials.kind === "none") this.#headers = NO_TOKEN;
    else if (credentials.token !== undefined) this.#headers = headersOf(credentials.token);
  }

  get headers(): HeaderPair | undefined {
    return this.#headers;
  }

  /** The credentials with the current token, for another client of the same user. */
  get credentials(): Credentials {
    const credentials = this.#credentials;
    return credentials.kind === "password" ? { ...credentials, token: this.#headers?.local.token } : credentials;
  }

  /** A member has rejected these headers. Returns whether new ones can be had. */
  reject(headers: CallHeaders): boolean {
    if (this.#credentials.kind !== "password") return false;
    if (headers === this.#headers?.withLeader || headers === this.#headers?.local) this.#headers = undefined;
    return true;
  }

  /**
   * The token may be from another history. A restored member would hold each request with a simple token for seconds,
   * waiting for its log to reach the token's index.
   */
  doubt(): void {
    const headers = this.#headers?.local;
    if (headers !== undefined && SIMPLE_TOKEN.test(headers.token ?? "")) this.reject(headers);
  }

  /** Logs in. Credentials for a cluster without auth are harmless. */
  readonly renew: Operation<undefined> = (done) => {
    const cancel = this.#waiters.next(done);
    const credentials = this.#credentials;
    if (this.#isRenewing || credentials.kind !== "password") return cancel;
    this.#isRenewing = true;
    this.#authenticate({ name: credentials.user, password: credentials.password })((result) => {
      this.#isRenewing = false;
      if (result.error !== undefined && result.error.code !== "AuthNotEnabled") return this.#waiters.wake(result);
      this.#headers = headersOf(result.error === undefined ? result.value.token : undefined);
      this.#waiters.wake(DONE);
    });
    return cancel;
  };
}

function headersOf(token: string | undefined): HeaderPair {
  return { withLeader: { token, requiresLeader: true }, local: { token, requiresLeader: false } };
}
