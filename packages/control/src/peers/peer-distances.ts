/**
 * Adjusts request timeouts to each peer's round-trip time. Callers give short timeouts that suit a nearby peer, so that
 * they do not wait long for a dead peer. For a distant peer, several round trips are added to cover the handshakes and
 * the request.
 *
 * The round-trip time is first estimated from the election timeout. A read replica may be further away than that
 * estimate. So when a request times out, the real round-trip time is measured for use in later requests. The
 * measurement fails for a dead peer, so that peer's timeouts stay short.
 */

export type PeerLimits = {
  /** The time limit for opening the TCP connection. */
  readonly connectMs: number;
  /** The time limit for the connection, its handshakes and the response together. */
  readonly timeoutMs: number;
};

/** The limits for a cheap request to a nearby peer. They exceed etcd's one second, because the peer may be busy. */
export const QUICK_REQUEST: PeerLimits = { connectMs: 500, timeoutMs: 2_000 };

/** A request whose timeout is longer than this, such as a hash request, fails early if its connection is lost. */
export const LONG_REQUEST_MS = 20_000;

const DEFAULT_ELECTION_MS = 1_000;
const MEASUREMENT: PeerLimits = { connectMs: 5_000, timeoutMs: 15_000 };
/** The round trips added to each limit. TCP and TLS need up to three, the request needs one, and one is spare. */
const ROUND_TRIPS = { connect: 2, total: 5 };
const MAX_MEASURED_MS = 2_000;
const MAX_URLS = 256;

export type PeerDistancesDeps = {
  readonly now: () => number;
  /** Sends any cheap request with exactly these limits. Calls back with true if there is a response. */
  readonly ping: (url: string, limits: PeerLimits, done: (hasResponded: boolean) => void) => void;
};

export class PeerDistances {
  readonly #deps: PeerDistancesDeps;
  readonly #leastMs: number;
  /** The round-trip time assumed for a URL that has not been measured. It is at most `MAX_MEASURED_MS`. */
  #assumedMs = 0;
  /** The round trip of each URL, at most `MAX_MEASURED_MS`. The map is emptied when it reaches `MAX_URLS`. */
  readonly #measuredMs = new Map<string, number>();
  /** The URLs with a measurement in progress. Each has at most one. */
  readonly #measuring = new Set<string>();

  constructor(electionMs: number, deps: PeerDistancesDeps) {
    this.#deps = deps;
    this.#leastMs = Math.max(0, electionMs - DEFAULT_ELECTION_MS) / 2;
  }

  /**
   * Sets the round-trip time to assume for peers that have not been measured. A member that has just joined takes this
   * value from the duration of its join requests.
   */
  assume(roundTripMs: number): void {
    this.#assumedMs = Math.min(roundTripMs, MAX_MEASURED_MS);
  }

  limitsOf(url: string, { connectMs, timeoutMs }: PeerLimits): PeerLimits {
    const roundTripMs = Math.max(this.#leastMs, this.#measuredMs.get(url) ?? this.#assumedMs);
    return {
      connectMs: connectMs + ROUND_TRIPS.connect * roundTripMs,
      timeoutMs: timeoutMs + ROUND_TRIPS.total * roundTripMs,
    };
  }

  /** Records that a response took `ms`, which is an upper bound for the round-trip time. */
  responded(url: string, ms: number): void {
    if (ms < (this.#measuredMs.get(url) ?? this.#assumedMs)) this.#set(url, ms);
  }

  timedOut(url: string): void {
    const { now, ping } = this.#deps;
    if (this.#measuring.has(url)) return;
    this.#measuring.add(url);
    // Ping twice, and time only the second ping. The first includes the handshakes, or waits for a paused peer.
    ping(url, MEASUREMENT, (isUp) => {
      if (!isUp) return void this.#measuring.delete(url);
      const sentMs = now();
      ping(url, MEASUREMENT, (hasResponded) => {
        this.#measuring.delete(url);
        if (hasResponded) this.#set(url, Math.min(now() - sentMs, MAX_MEASURED_MS));
      });
    });
  }

  #set(url: string, ms: number): void {
    if (this.#measuredMs.size >= MAX_URLS) this.#measuredMs.clear();
    this.#measuredMs.set(url, ms);
  }
}
