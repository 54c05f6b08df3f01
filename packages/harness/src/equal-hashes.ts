/** Compares the data of a cluster's members through HashKV. */
import { KVService, MaintenanceService, newHashKVRequest } from "@quorate/proto";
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
