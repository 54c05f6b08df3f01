/**
 * Which members of the cluster are of ours, and which are etcd's. A member is asked once for each connection to it: one that another kind replaces
 * under the same id and URL has to connect anew. So a cluster in which nobody comes or goes asks nothing.
 */

import { idToHex } from "@quorate/base";
import { PROGRESS_REPORT_PATH, parseProgressReport } from "@quorate/control";
import type { MemberServer } from "../member/node-member-server.ts";
import type { PeerClient } from "../peers/node-peer-client.ts";

export type MemberKind = "quorate" | "etcd";

/** A host that does not take a connection by then is not there. */
const CONNECT_MS = 500;
const ANSWER_MS = 2_000;

type Known = { readonly kind: MemberKind; readonly activeSince: number };

export class PeerKinds {
  readonly #server: MemberServer;
  readonly #client: PeerClient;
  #known: ReadonlyMap<bigint, Known> = new Map();

  constructor(server: MemberServer, client: PeerClient) {
    this.#server = server;
    this.#client = client;
  }

  /** Asks those that have connected since the last look. True where a member is there that was not, or is of another kind than it was. */
  async look(): Promise<boolean> {
    const { memberId, machine } = this.#server;
    const before = this.#known;
    const known = new Map<bigint, Known>();
    const peers = machine.parts.cluster.list().filter(({ id }) => id !== memberId);
    await Promise.all(
      peers.map(async ({ id, peerUrls }) => {
        const found = (await this.#ask(id, peerUrls)) ?? before.get(id);
        if (found !== undefined) known.set(id, found);
      }),
    );
    this.#known = known;
    return [...known].some(([id, { kind }]) => before.get(id)?.kind !== kind);
  }

  /** Undefined while it is not known. */
  kindOf(id: bigint): MemberKind | undefined {
    return id === this.#server.memberId ? "quorate" : this.#known.get(id)?.kind;
  }

  /** A member of etcd's is in the cluster, though it may be down. */
  get isMixed(): boolean {
    return [...this.#known.values()].some(({ kind }) => kind === "etcd");
  }

  /** Of the members of ours that are up, this one has the lowest id: each of them comes to the same. */
  get isFirst(): boolean {
    const { memberId } = this.#server;
    return ![...this.#known].some(
      ([id, { kind }]) => kind === "quorate" && id < memberId && this.#server.activeSince(id) !== undefined,
    );
  }

  /** Undefined where there is nothing new to learn, or no answer. */
  async #ask(id: bigint, urls: readonly string[]): Promise<Known | undefined> {
    const activeSince = this.#server.activeSince(id);
    if (activeSince === undefined || activeSince === this.#known.get(id)?.activeSince) return undefined;
    // etcd has no such page.
    const path = `${PROGRESS_REPORT_PATH}${idToHex(this.#server.memberId)}`;
    for (const url of urls) {
      const ask = { method: "GET", url, path, connectMs: CONNECT_MS, timeoutMs: ANSWER_MS } as const;
      const reply = await this.#client.ask(ask);
      if (reply === undefined) continue;
      const isOurs = reply.status === 200 && parseProgressReport(new TextDecoder().decode(reply.body)) !== undefined;
      return { kind: isOurs ? "quorate" : "etcd", activeSince };
    }
    return undefined;
  }
}
