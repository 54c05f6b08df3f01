/** Starts read replicas beside a cluster under test, and reads the roles that a member has applied. */
import type { LabCluster, LabMember } from "@quorate/harness";
import { parseMembers } from "@quorate/machine";
import { request } from "@quorate/testkit";

/** The endpoints have no scheme, so that they use TLS if the `--join-` flags name a CA. */
export function joinFlag(members: readonly LabMember[]): string {
  return `--join=${members.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",")}`;
}

/** Joins through the first member, and resolves when the replica serves. */
export async function addReplica(cluster: LabCluster, flags: readonly string[] = []): Promise<LabMember> {
  const replica = await cluster.place();
  await replica.start([joinFlag(cluster.members.slice(0, 1)), "--replica", ...flags]);
  await replica.loggedReady();
  return replica;
}

/** Returns a text such as "m1 voter, m2 replica". etcd and earlier releases call a replica a learner. */
export async function rolesAt({ place }: LabMember): Promise<string> {
  const members = parseMembers((await request(place.peerPort, "GET", "/members")).body) ?? [];
  return members
    .map(({ name, isLearner, isReplica }) => `${name} ${isReplica ? "replica" : isLearner ? "learner" : "voter"}`)
    .sort()
    .join(", ");
}
