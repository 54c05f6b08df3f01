/**
 * Measures how many bytes are in flight on the network (bandwidth times round-trip time). A receive window below that
 * amount would limit throughput.
 *
 * Like grpc-go, the meter sends a ping while data arrives, and counts the bytes until the acknowledgement. That gives
 * the bandwidth. For the round-trip time, the meter uses the shortest time that it has seen. Longer times include
 * waiting in queues, and a larger window would only make those queues longer.
 */

/** If the round trip is shorter than this, the initial windows are large enough, so nothing is measured. */
const MIN_ROUND_TRIP_MS = 10;
/** The bytes that must arrive between two pings. etcd tolerates frequent pings only if it has sent data in between. */
const BYTES_PER_PING = 64 * 1024;

export class LinkMeter {
  readonly #now: () => number;
  readonly #startedMs: number;
  /** The shortest round trip seen, or 0 until the peer has acknowledged our first SETTINGS. */
  #roundTripMs = 0;
  /** The bytes since the last ping or its acknowledgement. */
  #bytes = 0;
  #pingSentMs: number | undefined;

  constructor(now: () => number) {
    this.#now = now;
    this.#startedMs = now();
  }

  settingsAcknowledged(): void {
    this.#roundTripMs ||= Math.max(1, this.#now() - this.#startedMs);
  }

  /** Records `count` received DATA bytes. Returns true if the caller must now send a ping to start a measurement. */
  received(count: number): boolean {
    if (this.#roundTripMs < MIN_ROUND_TRIP_MS) return false;
    this.#bytes += count;
    if (this.#pingSentMs !== undefined || this.#bytes < BYTES_PER_PING) return false;
    this.#pingSentMs = this.#now();
    this.#bytes = 0;
    return true;
  }

  /** Ends a measurement. Returns the estimated bytes in flight, or 0 if the round trip is below MIN_ROUND_TRIP_MS. */
  pingAcknowledged(): number {
    if (this.#pingSentMs === undefined) return 0;
    const elapsedMs = Math.max(1, this.#now() - this.#pingSentMs);
    const bytesPerMs = this.#bytes / elapsedMs;
    this.#roundTripMs = Math.min(this.#roundTripMs, elapsedMs);
    this.#pingSentMs = undefined;
    this.#bytes = 0;
    return this.#roundTripMs < MIN_ROUND_TRIP_MS ? 0 : bytesPerMs * this.#roundTripMs;
  }
}
