/** Starts a whole cluster inside one program, and elects its first leader without waiting for a timeout. */
import { assert } from "@quorate/base";
import type { Client } from "@quorate/client";
import { checkedOptions } from "./check-options.ts";
import {
  type EmbeddedClientOptions,
  type EmbeddedMember,
  EmbedError,
  type MemberGroup,
  type StartOptions,
} from "./embedded.ts";
import { closedOnFailure, HostedMember, onFreePorts, placeOf } from "./node-embedded-member.ts";
import { findLeader } from "./node-find-leader.ts";
import { PeerNetwork } from "./node-peer-network.ts";
import { OwnedClients } from "./owned-clients.ts";
import { separatedPairs } from "./partition-groups.ts";

/** Options for all members. They are named m1, m2 and so on, and use free ports and temporary data directories. */
export type ClusterOptions = Pick<StartOptions, "flags" | "host"> & {
  /** The number of members. Default: 3. */
  readonly size?: number | undefined;
  /** Receives each log line, with the name of its member. */
  readonly log?: ((line: string, name: string) => void) | undefined;
};

export type EmbeddedCluster = {
  readonly members: readonly EmbeddedMember[];
  /** The endpoints of all members: `["127.0.0.1:PORT", ...]`. */
  readonly endpoints: readonly string[];
  /** A new client of all members. `close` closes it. */
  client(options?: EmbeddedClientOptions): Client;
  /**
   * Waits for a leader that a quorum confirms. It never returns a leader that is deposed or cut off.
   * @throws EmbedError `NoLeader` after `timeoutMs` (default: 30 s).
   */
  leader(options?: { readonly timeoutMs?: number | undefined }): Promise<EmbeddedMember>;
  /**
   * Silently drops all traffic between members of different groups until `heal`, also across restarts. A single group
   * is cut off from the rest. Clients still reach every member.
   */
  partition(...groups: readonly MemberGroup[]): void;
  /** Ends all partitions. */
  heal(): void;
  /** Stops all members and removes their data. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

/**
 * Disables the shortened first election timeout. `elect` makes one member campaign, and a second early candidate could
 * split the vote.
 */
const FLAGS = { "initial-election-tick-advance": false };
const LEADER_TIMEOUT_MS = 30_000;

/**
 * Starts a cluster; resolves once every member serves.
 * @example
 * import { startCluster } from "quorate";
 *
 * await using cluster = await startCluster({ size: 3 });
 * const db = cluster.client();
 * await db.put("stock", "5");
 * await (await cluster.leader()).kill();
 * console.log((await db.get("stock"))?.text()); // prints 5
 */
export async function startCluster(clusterOptions: ClusterOptions = {}): Promise<EmbeddedCluster> {
  const { size = 3, log, ...given } = checkedOptions("startCluster", clusterOptions);
  const options = { ...given, flags: { ...FLAGS, ...given.flags } };
  return onFreePorts(true, async () => {
    const places = await Promise.all(Array.from({ length: size }, () => placeOf(options)));
    const names = places.map((_, i) => `m${i + 1}`);
    const initialCluster = places.map(({ peerUrl }, i) => `${names[i]}=${peerUrl}`).join(",");
    const network = new PeerNetwork();
    const members = places.map((place, i) => {
      const name = names[i] ?? "";
      const own = log === undefined ? {} : { log: (line: string) => log(line, name) };
      return new HostedMember({ ...options, ...own, name }, place, { initialCluster, network });
    });
    await closedOnFailure(members, async () => {
      await Promise.all(members.map((member) => member.open()));
      await Promise.all([elect(members), ...members.map((member) => member.start())]);
    });
    return clusterOf(members, network);
  });
}

function clusterOf(members: readonly HostedMember[], network: PeerNetwork): EmbeddedCluster {
  const urls = members.map(({ clientUrl }) => clientUrl);
  const isSelfSigned = members.some((member) => member.isSelfSigned);
  const clients = new OwnedClients(urls, isSelfSigned);
  const close = async (): Promise<void> => {
    // The data is discarded, so locks and leases need not be released.
    await Promise.all([clients.close({ force: true }), ...members.map((member) => member.close())]);
  };
  return {
    members,
    endpoints: members.map(({ endpoint }) => endpoint),
    client: (options = {}) => {
      if (members.every(({ isClosed }) => isClosed)) throw new EmbedError("Ended", "the cluster is closed");
      return clients.create(options);
    },
    leader: async (options = {}) =>
      findLeader(members, checkedOptions("leader", options).timeoutMs ?? LEADER_TIMEOUT_MS),
    partition: (...groups) => {
      for (const [one, other] of separatedPairs(members, groups)) network.cut(one.peerUrl, other.peerUrl);
    },
    heal: () => network.heal(),
    close,
    [Symbol.asyncDispose]: close,
  };
}

/**
 * Makes the first member campaign as soon as it reaches a peer. Waiting for a timeout would dominate the start time.
 */
async function elect([first, ...others]: readonly HostedMember[]): Promise<void> {
  assert(first !== undefined, "a cluster has members");
  // A single member campaigns by itself.
  if (others.length === 0) return;
  const { transport, host } = first.server.member;
  await Promise.race(others.map(({ server }) => transport.whenActive(server.member.memberId)));
  host.push({ kind: "campaign" });
}
