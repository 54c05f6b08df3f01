/**
 * etcd's simple tokens: short strings that identify a user. A log entry issues one, so every member knows it. It is
 * kept only in memory, and expires when it is unused; each member tracks that itself.
 */

/** Who logged in, and with which password (`Access.passwordStamp`). */
export type Login = { readonly user: string; readonly passwordStamp: number };

type Holder = { readonly login: Login; readonly expiryMs: number };
type Stream = { readonly isFinished: boolean };

/** Streams do not report their end, so they are polled. */
const STREAM_POLL_MS = 1_000;

export class SimpleTokens {
  readonly #ttlMs: number;
  /** In order of expiry: using a token moves it to the end. */
  readonly #holders = new Map<string, Holder>();
  /** Open streams by their token. */
  readonly #streams = new Map<string, Set<Stream>>();
  #nowMs = 0;
  #nextPollMs = 0;

  /** @param ttlMs how long an unused token lasts. */
  constructor(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#holders.size;
  }

  /** Advances to the host's monotonic time, and drops expired tokens. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs;
    // Called at each step of the member, and usually there are none.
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

  /** The user of a token. Renews its TTL. */
  use(token: string): string | undefined {
    const login = this.loginOf(token);
    if (login !== undefined) this.#renew(token, login);
    return login?.user;
  }

  /** The token does not expire while the stream is open, since a stream cannot get a new one. It can be revoked. */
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

  /** The end of a token's last stream counts as a use. */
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
