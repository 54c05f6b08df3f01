/** Starts read replicas whose peer connections pass through delaying relays. The voters' own links stay direct. */
import { LabClient, LabMember, newPlace, urlOf } from "@quorate/harness";
import { ClusterService } from "@quorate/proto";
import { removeFolder, SlowLink, tempFolder } from "@quorate/testkit";
import type { Cluster } from "../cluster.ts";
import { findSubject } from "../systems.ts";
import { BRIEF } from "./queries.ts";

export const ONE_WAY_MS = 50;

/** The cluster has two replicas while `use` runs. */
export async function withDistantReplicas<T>(
  cluster: Cluster,
  use: (first: LabMember, second: LabMember) => Promise<T>,
): Promise<T> {
  const [folder, relays] = [tempFolder(), new SlowLink({ roundTripMs: 2 * ONE_WAY_MS })];
  const replicas: LabMember[] = [];
  try {
    const redirect = new URL("../redirect-main.ts", import.meta.url);
    for (const port of cluster.peerPorts) redirect.searchParams.set(String(port), String(await relays.open(port)));
    const { command, args } = findSubject([`--import=${redirect.href}`]);
    for (const name of ["r1", "r2"]) {
      const replica = new LabMember(await newPlace(folder, name), "spawned", [command, ...args]);
      replicas.push(replica);
      const advertise = `--initial-advertise-peer-urls=${urlOf(await relays.open(replica.place.peerPort))}`;
      await replica.start([`--join=${urlOf(cluster.leaderPort)}`, "--replica", advertise, "--log-level=error"]);
    }
    for (const replica of replicas) await replica.healthy();
    const statuses = await Promise.all(replicas.map((replica) => replica.ready()));
    const result = await use(replicas[0]!, replicas[1]!);
    await LabClient.with(cluster.leaderPort, async (client) => {
      for (const { header } of statuses) await client.ok(ClusterService.memberRemove, { ID: header!.memberId }, BRIEF);
    });
    return result;
  } finally {
    await Promise.all(replicas.map((replica) => replica.dispose()));
    relays.close();
    removeFolder(folder);
  }
}
