/**
 * Measures how many bytes a link holds in flight: its rate times its round trip. A receive window below that limits the
 * rate. The meter sends a ping while data arrives, and counts the bytes until its acknowledgement, as grpc-go does. It
 * uses the shortest round trip that it has seen, because a longer one shows a queue, which a larger window would only
 * lengthen.
 */

/** On a shorter round trip the initial windows are enough, and no ping is sent. */
const MIN_ROUND_TRIP_MS = 10;
/** The data that must arrive between two measurements. etcd allows a ping after it has sent data. */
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

  /** Counts DATA. Returns true if the caller must send the ping now. */
  received(count: number): boolean {
    if (this.#roundTripMs < MIN_ROUND_TRIP_MS) return false;
    this.#bytes += count;
    if (this.#pingSentMs !== undefined || this.#bytes < BYTES_PER_PING) return false;
    this.#pingSentMs = this.#now();
    this.#bytes = 0;
    return true;
  }

  /** Returns the bytes in flight that the ping has shown, or 0 on a short link. */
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
