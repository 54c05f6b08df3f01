/**
 * etcd's simple tokens, which are short strings that identify a user. Tokens are issued through the log, so every
 * member knows them. They are kept only in memory. An unused token expires, and each member tracks that expiry
 * separately.
 */

/** The user who logged in, and a checksum of the user's password hash at that time. */
export type Login = { readonly user: string; readonly passwordStamp: number };

type Holder = { readonly login: Login; readonly expiryMs: number };
type Stream = { readonly isFinished: boolean };

/** A token does not expire while a gRPC stream uses it. This is how often to check whether such streams have ended. */
const STREAM_POLL_MS = 1_000;

export class SimpleTokens {
  readonly #ttlMs: number;
  /** The logins by token, in order of expiry. Using a token moves it to the end. */
  readonly #holders = new Map<string, Holder>();
  /** The open gRPC streams, by the token with which they authenticated. */
  readonly #streams = new Map<string, Set<Stream>>();
  #nowMs = 0;
  #nextPollMs = 0;

  /**
   * @param ttlMs how long an unused token lasts.
   */
  constructor(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#holders.size;
  }

  /** Sets the current time from a monotonic clock, and drops expired tokens. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs;
    // This runs whenever the member handles events, so keep it cheap for the usual case of no streams and no tokens.
    if (this.#streams.size > 0 && nowMs >= this.#nextPollMs) this.#dropFinishedStreams();
    if (this.#holders.size === 0) return;
    for (const [token, { login, expiryMs }] of this.#holders) {
      if (expiryMs > nowMs) return;
      if (this.#streams.has(token)) this.#renew(token, login);
      else this.#holders.delete(token);
    }
  }

  assign(token: string, user: string, passwordStamp = 0): void {
    this.#renew(token, { user, passwordStamp });
  }

  loginOf(token: string): Login | undefined {
    return this.#holders.get(token)?.login;
  }

  /** Renews a token's TTL and returns its user. Returns undefined for an unknown token. */
  use(token: string): string | undefined {
    const login = this.loginOf(token);
    if (login !== undefined) this.#renew(token, login);
    return login?.user;
  }

  /**
   * Keeps a token from expiring while the stream is open, because a stream cannot switch to a new token. The token can
   * still be revoked.
   */
  keepAlive(token: string, stream: Stream): void {
    this.#streams.set(token, (this.#streams.get(token) ?? new Set<Stream>()).add(stream));
  }

  /** Revokes a user's tokens, after a password change or a deletion. */
  revoke(user: string): void {
    for (const [token, { login }] of this.#holders) if (login.user === user) this.#holders.delete(token);
  }

  clear(): void {
    this.#holders.clear();
  }

  #renew(token: string, login: Login): void {
    this.#holders.delete(token);
    this.#holders.set(token, { login, expiryMs: this.#nowMs + this.#ttlMs });
  }

  /** Forgets the streams that have ended. When a token's last stream ends, the token gets a full TTL again. */
  #dropFinishedStreams(): void {
    this.#nextPollMs = this.#nowMs + STREAM_POLL_MS;
    for (const [token, streams] of this.#streams) {
      for (const stream of streams) if (stream.isFinished) streams.delete(stream);
      if (streams.size > 0) continue;
      this.#streams.delete(token);
      this.use(token);
    }
  }
}
