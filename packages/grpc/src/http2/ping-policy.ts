/**
 * Decides when the peer has sent too many pings, and when to send our own. The options correspond to etcd's flags
 * --grpc-keepalive-min-time, --grpc-keepalive-interval and --grpc-keepalive-timeout.
 */

export type KeepaliveOptions = {
  /** The minimum time between the peer's pings. An earlier ping is a strike, and three strikes close the connection. */
  readonly minTimeMs: number;
  /** A connection that is idle for this long is pinged. Infinity for never. */
  readonly intervalMs: number;
  /** The connection closes if nothing arrives for this long after a ping. */
  readonly timeoutMs: number;
  /** Whether keepalive pings are also sent and permitted while no stream is open. */
  readonly withoutStreams: boolean;
};

const HOUR_MS = 3_600_000;

/** etcd's defaults for a server. */
export const SERVER_KEEPALIVE: KeepaliveOptions = {
  minTimeMs: 5_000,
  intervalMs: 2 * HOUR_MS,
  timeoutMs: 20_000,
  withoutStreams: false,
};

/** A client pings only if it is configured to. */
export const CLIENT_KEEPALIVE: KeepaliveOptions = {
  minTimeMs: 0,
  intervalMs: Number.POSITIVE_INFINITY,
  timeoutMs: 20_000,
  withoutStreams: true,
};

/** The minimum time between pings while no stream is open, unless `withoutStreams` is set. */
const IDLE_MIN_TIME_MS = 2 * HOUR_MS;
const MAX_STRIKES = 2;

export class PingPolicy {
  readonly #options: KeepaliveOptions;
  #strikes = 0;
  #lastPingAtMs = Number.NEGATIVE_INFINITY;
  #lastReadAtMs: number;
  #pingSentAtMs: number | undefined;
  #isProbing = false;

  constructor(options: KeepaliveOptions, nowMs: number) {
    this.#options = options;
    this.#lastReadAtMs = nowMs;
  }

  get lastReadAtMs(): number {
    return this.#lastReadAtMs;
  }

  /** Clears the count of the peer's too-early pings. Call it when we have sent headers or data. */
  resetStrikes(): void {
    this.#strikes = 0;
    this.#lastPingAtMs = Number.NEGATIVE_INFINITY;
  }

  /** Records a ping from the peer. Returns true if more than MAX_STRIKES of its pings have come too early. */
  isTooMany(nowMs: number, hasStreams: boolean): boolean {
    const { minTimeMs, withoutStreams } = this.#options;
    const minimum = hasStreams || withoutStreams ? minTimeMs : IDLE_MIN_TIME_MS;
    if (nowMs < this.#lastPingAtMs + minimum) this.#strikes++;
    this.#lastPingAtMs = nowMs;
    return this.#strikes > MAX_STRIKES;
  }

  /** Records that bytes have arrived, which shows that the peer is alive. */
  read(nowMs: number): void {
    this.#lastReadAtMs = nowMs;
    this.#pingSentAtMs = undefined;
    this.#isProbing = false;
  }

  /** Returns true if a ping must be sent to get a sign of life. One ping is enough until more bytes have arrived. */
  beginProbe(): boolean {
    const isNew = !this.#isProbing;
    this.#isProbing = true;
    return isNew;
  }

  /** Returns "ping" if a keepalive ping must be sent now, or "dead" if the last ping has timed out. */
  tick(nowMs: number, hasStreams: boolean): "nothing" | "ping" | "dead" {
    const { intervalMs, timeoutMs } = this.#options;
    if (this.#pingSentAtMs !== undefined) return nowMs >= this.#pingSentAtMs + timeoutMs ? "dead" : "nothing";
    if (nowMs < this.#lastReadAtMs + intervalMs) return "nothing";
    if (!hasStreams && !this.#options.withoutStreams && intervalMs < IDLE_MIN_TIME_MS) return "nothing";
    this.#pingSentAtMs = nowMs;
    return "ping";
  }
}
