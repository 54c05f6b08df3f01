/**
 * Chooses the URL at which each member is dialled. The log records a member's original URL, but a URL in the options
 * or from `setUrls` overrides it. Members can therefore move even while the cluster has no quorum. The new URL is not
 * written to the log. Replicas of release 0.3.0 would refuse such an entry, and the member lists would then diverge.
 *
 * A replica that has missed a move still exchanges messages over the connections that the moved member has opened. Only
 * a snapshot would fail. So each member reports its own URL, which is compared with the one that is dialled.
 */
import type { Logger } from "@quorate/base";
import { bad } from "../check-options.ts";
import type { Members } from "../members.ts";
import type { ReplicaTransport } from "../ports.ts";

export type AddressesDeps = {
  readonly id: bigint;
  readonly configured: ReadonlyMap<bigint, string>;
  readonly members: Members;
  readonly transport: Pick<ReplicaTransport, "addPeer" | "removePeer" | "checkUrl">;
  readonly logger: Logger;
};

export class Addresses {
  readonly #deps: AddressesDeps;
  #configured: ReadonlyMap<bigint, string>;
  /** The peers that have been added to the transport. */
  readonly #dialled = new Set<bigint>();
  readonly #warned = new Set<bigint>();
  /** The last warning about each member that is dialled at another URL than its own. */
  readonly #mismatches = new Map<bigint, string>();

  constructor(deps: AddressesDeps) {
    this.#deps = deps;
    this.#configured = deps.configured;
  }

  urlOf(id: bigint): string | undefined {
    return this.#configured.get(id) ?? this.#deps.members.urls.get(id);
  }

  /** Changes all of these URLs, or throws and changes none. The connections to the other peers stay open. */
  set(urls: ReadonlyMap<bigint, string>): void {
    const { id: self, members, transport, configured, logger } = this.#deps;
    const given = new Map([...urls].filter(([id]) => id !== self && !members.removed.has(id)));
    const moved = [...given].filter(([id, url]) => url !== this.urlOf(id));
    for (const [id, url] of moved) {
      transport.checkUrl?.(url);
      const holder = [self, ...members.urls.keys()].find((other) => !given.has(other) && this.urlOf(other) === url);
      if (holder !== undefined) throw bad(`member ${id} cannot have the URL ${url}, which member ${holder} has`);
    }
    // The members of the options count too, because this replica may not have read its log yet.
    for (const id of given.keys())
      if (!members.urls.has(id) && !configured.has(id))
        logger.warn(`setUrls got a URL for the id ${id}, which is not a member as far as this replica knows`);
    this.#configured = new Map([...this.#configured, ...given]);
    for (const [id] of moved) {
      this.#warned.delete(id);
      if (this.#dialled.delete(id)) transport.removePeer(id);
    }
    this.update();
  }

  /** Warns if a member is dialled at another URL than the one that it reports as its own. */
  compare(id: bigint, reported: string): void {
    const dialled = this.urlOf(id) ?? reported;
    if (dialled === reported) return void this.#mismatches.delete(id);
    const warning =
      `member ${id} is at ${reported}, but this replica dials ${dialled}, where a snapshot may not reach it; ` +
      "if it has moved, pass its new URL to setUrls, and put it into members";
    if (this.#mismatches.get(id) !== warning) this.#deps.logger.warn(warning);
    this.#mismatches.set(id, warning);
  }

  /** Brings the transport in line with the members. Call it whenever they have changed. */
  update(): void {
    const { id: self, members, transport } = this.#deps;
    for (const id of members.removed) if (this.#dialled.delete(id)) transport.removePeer(id);
    // Also dial members that are only in the options. The leader may be a new member that this replica's log lacks.
    for (const [id, url] of new Map([...members.urls, ...this.#configured])) {
      this.#warnIfMoved(id, url);
      if (id === self || members.removed.has(id) || this.#dialled.has(id)) continue;
      transport.addPeer(id, url);
      this.#dialled.add(id);
    }
  }

  #warnIfMoved(id: bigint, url: string): void {
    const stored = this.#deps.members.urls.get(id) ?? url;
    if (stored === url || this.#warned.has(id)) return;
    this.#warned.add(id);
    this.#deps.logger.warn(`member ${id} was added with the URL ${stored}; using the configured ${url} instead`);
  }
}
