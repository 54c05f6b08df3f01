/** Tracks when each peer was last heard from, by this replica or by another. */
import type { PeerStatus } from "./status.ts";

type Contact = {
  /** When this replica learned that the peer exists. */
  readonly knownSinceMs: number;
  /** When this replica last accepted a message from the peer. */
  receivedMs: number | undefined;
  /** When any replica last did so, as far as this replica knows. */
  activeMs: number;
};

export class Liveness {
  readonly #id: bigint;
  readonly #now: () => number;
  readonly #contacts = new Map<bigint, Contact>();

  constructor(id: bigint, now: () => number) {
    this.#id = id;
    this.#now = now;
  }

  /** Returns true if this replica or any peer has received a message from `id` after the given time. */
  wasActiveAfter(id: bigint, ms: number): boolean {
    return id === this.#id || (this.#contacts.get(id)?.activeMs ?? ms) > ms;
  }

  silentMs(id: bigint): number {
    const contact = this.#contacts.get(id);
    return contact === undefined ? 0 : Math.round(this.#now() - (contact.receivedMs ?? contact.knownSinceMs));
  }

  track(id: bigint): void {
    this.#contacts.set(id, { knownSinceMs: this.#now(), receivedMs: undefined, activeMs: Number.NEGATIVE_INFINITY });
  }

  forget(id: bigint): void {
    this.#contacts.delete(id);
  }

  received(id: bigint): void {
    const contact = this.#contacts.get(id);
    if (contact === undefined) return;
    contact.receivedMs = this.#now();
    contact.activeMs = contact.receivedMs;
  }

  /** Takes over the contacts in a peer's report. */
  learn(report: PeerStatus["silentMs"]): void {
    for (const [id, ms] of report) {
      const contact = this.#contacts.get(BigInt(id));
      if (contact !== undefined) contact.activeMs = Math.max(contact.activeMs, this.#now() - ms);
    }
  }

  /**
   * Lists only this replica's own contacts. A report makes a contact seem newer by its time in transit. So a dead peer
   * would seem alive if replicas passed their reports back and forth.
   */
  report(): PeerStatus["silentMs"] {
    return [...this.#contacts].flatMap(([id, { receivedMs }]) =>
      receivedMs === undefined ? [] : [[`${id}`, Math.ceil(this.#now() - receivedMs)] as const],
    );
  }
}
