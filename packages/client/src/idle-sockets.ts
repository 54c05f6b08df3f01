/**
 * Gets rid of the idle sockets that `fetch` keeps for an origin. They may be dead, or lead through a load balancer to
 * a member without a leader, and `fetch` cannot be asked for a new one. So each gets a request that closes it: a dead
 * socket when the request is aborted, and a live one by a header, which only browsers ignore.
 */
import { ignore } from "./core/task.ts";
import { realHost } from "./host.ts";

/** A request that is aborted before a busy process has written it leaves its socket open. */
const ABORT_MS = 1_000;
/** Each round costs the member some new connections. */
const PAUSE_MS = 900;
const MAX_REQUESTS = 64;
const MAX_ORIGINS = 256;

/** All clients of a process share the runtime's sockets. */
const byOrigin = new Map<string, IdleSockets>();

export class IdleSockets {
  /** How many sockets the finished calls have left, and later calls have not taken. */
  #count = 0;
  #discardFromMs = 0;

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

  /** @param post sends a cheap request. */
  discard(post: (headers: Record<string, string>, signal: AbortSignal) => Promise<unknown>): void {
    if (realHost.now() < this.#discardFromMs) return;
    this.#discardFromMs = realHost.now() + PAUSE_MS;
    // Node frees a socket only after its response has been delivered, so a series of calls alternates between two.
    for (let left = Math.min(2 * this.#count + 1, MAX_REQUESTS); left > 0; left--)
      post({ Connection: "close" }, AbortSignal.timeout(ABORT_MS)).catch(ignore);
    // If this round misses some sockets, the next one still covers them.
    this.#count >>= 1;
  }
}
