/**
 * Closes the idle sockets that `fetch` keeps for an origin. Such a socket may be dead, or a load balancer may have
 * connected it to a member without a leader. `fetch` has no option to force a new socket.
 *
 * So each idle socket gets a dummy request with the header `Connection: close`. That header closes a live socket,
 * except in browsers, which ignore it. A dead socket is closed when its request is aborted.
 *
 * Without a quorum, new sockets are no better. So while all calls that need a leader are refused, the rounds after the
 * first close only a few sockets, ever more rarely. If one of their successors finds a leader, a full round follows.
 */
import { ignore } from "../core/task.ts";
import { realHost } from "./host.ts";

/**
 * The dummy requests are aborted after this time. It must be long enough for a busy process to send them, because
 * aborting an unsent request leaves the socket open.
 */
const ABORT_MS = 1_000;
/** The minimum time between two rounds of closing sockets, because each round costs the member new connections. */
const PAUSE_MS = 900;
const MAX_REQUESTS = 64;
const FUTILE = { maxRequests: 3, pauseFactor: 1.5, maxPauseMs: 4_000 };
const MAX_ORIGINS = 256;

/** All clients of a process share the runtime's sockets. */
const byOrigin = new Map<string, IdleSockets>();

export class IdleSockets {
  /** The estimated number of idle sockets. A finished call adds one, and a new call takes one. */
  #count = 0;
  #lastRoundMs = Number.NEGATIVE_INFINITY;
  /** Whether a member has refused a call since the last round. Dead sockets bring no refusals. */
  #isRefused = false;
  /** The rounds in a row that have followed a refusal, since a call last found a leader. */
  #futileRounds = 0;

  static of(origin: string): IdleSockets {
    const sockets = byOrigin.get(origin) ?? new IdleSockets();
    if (byOrigin.size >= MAX_ORIGINS) byOrigin.clear();
    byOrigin.set(origin, sockets);
    return sockets;
  }

  take(): void {
    this.#count = Math.max(0, this.#count - 1);
  }

  release(): void {
    this.#count++;
  }

  onRefused(): void {
    this.#isRefused = true;
  }

  onLeaderFound(): void {
    this.#futileRounds = 0;
  }

  /**
   * @param post sends a cheap request.
   */
  discard(post: (headers: Record<string, string>, signal: AbortSignal) => Promise<unknown>): void {
    const futile = this.#futileRounds;
    const pauseMs = Math.min(PAUSE_MS * FUTILE.pauseFactor ** Math.max(0, futile - 1), FUTILE.maxPauseMs);
    if (realHost.now() < this.#lastRoundMs + pauseMs) return;
    const maxRequests = futile > 0 && this.#isRefused ? FUTILE.maxRequests : MAX_REQUESTS;
    this.#lastRoundMs = realHost.now();
    this.#futileRounds = this.#isRefused ? futile + 1 : 0;
    this.#isRefused = false;
    // Send twice as many requests as there seem to be idle sockets. Node frees a socket only after delivering its
    // response, so consecutive calls alternate between two sockets.
    for (let left = Math.min(2 * this.#count + 1, maxRequests); left > 0; left--)
      post({ Connection: "close" }, AbortSignal.timeout(ABORT_MS)).catch(ignore);
    // Halve the count instead of clearing it, so that the next round covers any sockets that this round misses.
    if (maxRequests === MAX_REQUESTS) this.#count >>= 1;
  }
}
