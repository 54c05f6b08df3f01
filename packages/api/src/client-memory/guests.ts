/**
 * Lets the operator in at the budget. Nobody can tell an operator from other clients before the handshake, so a few
 * connections are accepted beyond the budget, as *guests*. A guest is closed when a later one needs its place.
 *
 * gRPC clients reconnect at once if their connection is closed, and pause only if it is refused. So an address that has
 * lost a guest displaces another one only after a while, which bounds the rate of handshakes.
 */
import type { ConnectionAccount } from "./connection-account.ts";

const MAX_GUESTS = 128;
/** A guest may stay at least this long, unless a new address needs its place. */
const STAY_MS = 1_000;
const MAX_REMEMBERED = 65_536;

export class Guests {
  /** The guests with the times of their arrival, oldest first. */
  readonly #arrivals = new Map<ConnectionAccount, number>();
  /** The addresses that have lost a guest. */
  readonly #displaced = new Set<string>();

  /** Returns false if a new connection from this address must be refused. */
  makeRoom(address: string, nowMs: number): boolean {
    if (this.#arrivals.size < MAX_GUESTS) return true;
    const [oldest, arrivedMs = nowMs] = this.#arrivals.entries().find(([guest]) => !guest.isDownloading(nowMs)) ?? [];
    if (oldest === undefined || (nowMs - arrivedMs < STAY_MS && this.#displaced.has(address))) return false;
    if (this.#displaced.size === MAX_REMEMBERED) this.#displaced.clear();
    this.#displaced.add(oldest.holder.name.address);
    oldest.close();
    return true;
  }

  add(guest: ConnectionAccount, nowMs: number): void {
    this.#arrivals.set(guest, nowMs);
  }

  delete(guest: ConnectionAccount): void {
    this.#arrivals.delete(guest);
  }

  /** Makes ordinary connections of the guests for which there is room now. */
  promote(): void {
    for (const guest of this.#arrivals.keys()) {
      if (!guest.holder.admits("connections")) continue;
      this.delete(guest);
      guest.countSocket();
    }
    if (this.#arrivals.size === 0) this.#displaced.clear();
  }
}
