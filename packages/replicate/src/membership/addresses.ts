/**
 * Chooses the URL at which each member is dialled. The log records a member's original URL, but a URL in the options
 * overrides it. Members can therefore move to new addresses even while the cluster has no quorum. The new URL is not
 * written to the log. Replicas of release 0.3.0 would refuse such an entry, and the member lists would then diverge.
 */
import type { Logger } from "@quorate/base";
import type { Members } from "../members.ts";
import type { ReplicaTransport } from "../ports.ts";

export type AddressesDeps = {
  readonly id: bigint;
  readonly configured: ReadonlyMap<bigint, string>;
  readonly members: Members;
  readonly transport: Pick<ReplicaTransport, "addPeer" | "removePeer">;
  readonly logger: Logger;
};

export class Addresses {
  readonly #deps: AddressesDeps;
  /** The peers that have been added to the transport. */
  readonly #dialled = new Set<bigint>();
  readonly #warned = new Set<bigint>();

  constructor(deps: AddressesDeps) {
    this.#deps = deps;
  }

  urlOf(id: bigint): string | undefined {
    return this.#deps.configured.get(id) ?? this.#deps.members.urls.get(id);
  }

  /** Brings the transport in line with the members. Call it whenever they have changed. */
  update(): void {
    const { id: self, configured, members, transport } = this.#deps;
    for (const id of members.removed) if (this.#dialled.delete(id)) transport.removePeer(id);
    // Also dial members that are only in the options. The leader may be a new member that this replica's log lacks.
    for (const [id, url] of new Map([...members.urls, ...configured])) {
      this.#warnIfMoved(id, url);
      if (id === self || members.removed.has(id) || this.#dialled.has(id)) continue;
      this.#dialled.add(id);
      transport.addPeer(id, url);
    }
  }

  #warnIfMoved(id: bigint, url: string): void {
    const stored = this.#deps.members.urls.get(id) ?? url;
    if (stored === url || this.#warned.has(id)) return;
    this.#warned.add(id);
    this.#deps.logger.warn(`member ${id} was added with the URL ${stored}; using the configured ${url} instead`);
  }
}
