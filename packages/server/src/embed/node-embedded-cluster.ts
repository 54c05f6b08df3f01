/** Starts a whole cluster inside one program, and elects its first leader without waiting for a timeout. */
import { assert } from "@quorate/base";
import { checkOptions, definedFlags } from "./check-options.ts";
import type { EmbeddedMember, StartOptions } from "./embedded.ts";
import { closedOnFailure, HostedMember, onFreePorts, placeOf } from "./node-embedded-member.ts";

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
  /** Stops all members and removes their data. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
};

/** Only one member campaigns; others that campaigned at the same time would split the vote. */
const FLAGS = { "initial-election-tick-advance": false };

/** Starts a cluster; resolves once every member serves. */
export async function startCluster(clusterOptions: ClusterOptions = {}): Promise<EmbeddedCluster> {
  checkOptions("startCluster", clusterOptions);
  const { size = 3, log, ...given } = clusterOptions;
  const options = { ...given, flags: { ...FLAGS, ...definedFlags(given.flags) } };
  return onFreePorts(true, async () => {
    const places = await Promise.all(Array.from({ length: size }, () => placeOf(options)));
    const names = places.map((_, i) => `m${i + 1}`);
    const cluster = places.map(({ peerUrl }, i) => `${names[i]}=${peerUrl}`).join(",");
    const members = places.map((place, i) => {
      const name = names[i] ?? "";
      const own = log === undefined ? {} : { log: (line: string) => log(line, name) };
      return new HostedMember({ ...options, ...own, name }, place, cluster);
    });
    await closedOnFailure(members, async () => {
      await Promise.all(members.map((member) => member.open()));
      await Promise.all([elect(members), ...members.map((member) => member.start())]);
    });
    const close = async (): Promise<void> => void (await Promise.all(members.map((member) => member.close())));
    return { members, endpoints: members.map(({ endpoint }) => endpoint), close, [Symbol.asyncDispose]: close };
  });
}

/** The first member campaigns as soon as it reaches another: an election timeout would be most of the start. */
async function elect([first, ...others]: readonly HostedMember[]): Promise<void> {
  assert(first !== undefined, "a cluster has members");
  // A single member campaigns by itself.
  if (others.length === 0) return;
  const { transport, host } = first.server.member;
  await Promise.race(others.map(({ server }) => transport.whenActive(server.member.memberId)));
  host.push({ kind: "campaign" });
}
