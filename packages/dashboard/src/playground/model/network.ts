/**
 * The modelled network: each link delays messages and keeps their order, as a TCP stream does. Messages travel encoded,
 * so members share no objects.
 */
import { encodeMessage, type Message } from "@quorate/proto";
import { MAX_PACKETS_PER_LINK, type MemberId, NETWORK_MS } from "./settings.ts";
import { linkKey, type Packet } from "./state.ts";
import { draw, type Surroundings } from "./surroundings.ts";

export class Network {
  readonly #around: Surroundings;
  #packets: readonly Packet[] = [];
  #cutLinks: ReadonlySet<string> = new Set();
  #sent = 0;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  /** The packets in flight, in order of arrival. Like `cutLinks`, the result is never modified afterwards. */
  get packets(): readonly Packet[] {
    return this.#packets;
  }

  get cutLinks(): ReadonlySet<string> {
    return this.#cutLinks;
  }

  /** Returns false if the message was dropped, because the link is cut or full. */
  send(from: MemberId, message: Message): boolean {
    const { now, random } = this.#around;
    const to = Number(message.to);
    const ahead = this.#packets.filter((packet) => packet.from === from && packet.to === to);
    if (this.#cutLinks.has(linkKey(from, to)) || ahead.length >= MAX_PACKETS_PER_LINK) return false;
    const arrivesAt = Math.max(now() + draw(random, NETWORK_MS), ahead.at(-1)?.arrivesAt ?? 0);
    const packet = { id: ++this.#sent, from, to, bytes: encodeMessage(message), sentAt: now(), arrivesAt };
    this.#packets = [...this.#packets, packet].sort((a, b) => a.arrivesAt - b.arrivesAt);
    return true;
  }

  remove(packet: Packet): void {
    this.#packets = this.#packets.filter((other) => other !== packet);
  }

  /** Cuts a link. Returns the packets in flight on it, which the caller must drop. */
  cut(a: MemberId, b: MemberId): Packet[] {
    const key = linkKey(a, b);
    this.#cutLinks = new Set(this.#cutLinks).add(key);
    return this.#packets.filter(({ from, to }) => linkKey(from, to) === key);
  }

  restore(a: MemberId, b: MemberId): void {
    this.#cutLinks = new Set([...this.#cutLinks].filter((key) => key !== linkKey(a, b)));
  }
}
