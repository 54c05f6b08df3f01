/**
 * etcd's simple tokens: short texts that stand for a user. An entry of the log hands one out, so every member knows it; it lives in memory
 * alone, and for as long as somebody uses it. Each member counts that for itself.
 */

/** Who logged in, and with which password (`Access.passwordStamp`). */
export type Login = { readonly user: string; readonly passwordStamp: number };

type Holder = { readonly login: Login; readonly expiryMs: number };
type Stream = { readonly isFinished: boolean };

/** Streams do not report their end, so they are polled. */
const STREAM_POLL_MS = 1_000;

export class SimpleTokens {
  readonly #ttlMs: number;
  /** In the order in which they end: using a token puts it behind all others. */
  readonly #holders = new Map<string, Holder>();
  /** Open streams by their token. */
  readonly #streams = new Map<string, Set<Stream>>();
  #nowMs = 0;
  #nextPollMs = 0;

  /** @param ttlMs how long a token lasts that nobody uses. */
  constructor(ttlMs: number) {
    this.#ttlMs = ttlMs;
  }

  get size(): number {
    return this.#holders.size;
  }

  /** Tells the host's monotonic time, and forgets what has ended. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs;
    // Told at each step of the member, and mostly there are none.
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

  /** Whom a token stands for, and gives it its whole time again. */
  use(token: string): string | undefined {
    const login = this.loginOf(token);
    if (login !== undefined) this.#renew(token, login);
    return login?.user;
  }

  /** The token does not expire while the stream is open: a client cannot give an open stream a new one. It can still be revoked. */
  keepAlive(token: string, stream: Stream): void {
    this.#streams.set(token, (this.#streams.get(token) ?? new Set<Stream>()).add(stream));
  }

  /** Ends a user's tokens: the password is another one, or the user is gone. */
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
