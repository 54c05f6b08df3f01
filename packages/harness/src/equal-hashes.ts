/** Compares the data of a cluster's members through HashKV. */
import { assert } from "@quorate/base";
import { KVService, MaintenanceService, newHashKVRequest } from "@quorate/proto";
import type { LabCluster } from "./node-lab-cluster.ts";
import type { LabMember } from "./node-lab-member.ts";
import { get } from "./requests.ts";

/** Whether all have the same hash at a revision that is current now. Undefined if one does not serve. */
export async function haveEqualHashes(members: readonly LabMember[]): Promise<boolean | undefined> {
  const hashes = new Set<number>();
  let revision: number | undefined;
  for (const member of members) {
    // After a linearizable read the member has the revision.
    const read = (await member.client.call(KVService.range, get("any"))).response;
    if (read === undefined) return undefined;
    revision ??= read.header?.revision ?? 0;
    const { response } = await member.client.call(MaintenanceService.hashKV, newHashKVRequest({ revision }));
    if (response === undefined) return undefined;
    hashes.add(response.hash);
  }
  return hashes.size === 1;
}

/** For a cluster without writes: all running members end at the same revision, with the same hash. */
export async function assertSameHash(cluster: LabCluster): Promise<void> {
  await cluster.settled();
  const hashes = await Promise.all(
    cluster.running.map(({ client }) => client.ok(MaintenanceService.hashKV, newHashKVRequest())),
  );
  const states = new Set(hashes.map(({ hash, header }) => `${hash} at ${header?.revision}`));
  assert(states.size === 1, `all members have one hash, but they have ${[...states].join(", ")}`);
}
