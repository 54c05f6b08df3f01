/** Relays in front of the members' peer ports, which can cut one member off from the others. Clients still reach it. */
import { idToHex } from "@quorate/base";
import { type LabMember, urlOf } from "@quorate/harness";
import { SlowLink } from "@quorate/testkit";

/** The member listens on `hiddenPort`, and the link on the port that it advertises. */
type Relay = { link: SlowLink; readonly hiddenPort: number };

export class PeerNetwork {
  readonly #relays = new Map<LabMember, Relay>();

  async add(member: LabMember): Promise<void> {
    const link = new SlowLink({});
    this.#relays.set(member, { link, hiddenPort: await link.intercept(member.place.peerPort) });
  }

  /** The flags with which a member starts. There are none unless it was added. */
  flagsOf(member: LabMember): string[] {
    const relay = this.#relays.get(member);
    return relay === undefined ? [] : [`--listen-peer-urls=${urlOf(relay.hiddenPort)}`];
  }

  /** Silently drops what is sent on connections to `victim`, and on those whose request names it as the sender. */
  async isolate(victim: LabMember): Promise<void> {
    const id = idToHex((await victim.ready()).header!.memberId);
    for (const [member, { link }] of this.#relays)
      link.shape = { only: member === victim ? "" : id, loses: () => true };
  }

  /** A connection that has lost bytes cannot continue, so the members must connect again. */
  async heal(): Promise<void> {
    this.close();
    for (const [{ place }, relay] of this.#relays) {
      relay.link = new SlowLink({});
      await relay.link.open(relay.hiddenPort, place.peerPort);
    }
  }

  close(): void {
    for (const { link } of this.#relays.values()) link.close();
  }
}
