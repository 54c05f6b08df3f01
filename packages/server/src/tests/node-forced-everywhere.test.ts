/** Every member has --force-new-cluster, as the pods of a StatefulSet would. At most one cluster may result. */
import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { describe, it, type TestContext } from "node:test";
import { get, LabCluster, type LabMember, pairs, put } from "@quorate/harness";
import { ClusterService, KVService, newMemberListRequest } from "@quorate/proto";

const FORCE = "--force-new-cluster";
/** By default, no member is added or removed until the others have been connected for five seconds. */
const OPTIONS = { mode: "inside", size: 3, flags: ["--strict-reconfig-check=false"] } as const;

function untilVoters(member: LabMember, count: number): Promise<true> {
  return member.wait(`${count} voters have started`, async () => {
    const { response } = await member.client.call(ClusterService.memberList, newMemberListRequest());
    return response?.members.filter(({ name, isLearner }) => name !== "" && !isLearner).length === count || undefined;
  });
}

/** Returns three stopped members that hold one key. */
async function stoppedCluster(t: TestContext): Promise<LabCluster> {
  const cluster = await LabCluster.startFor(t, OPTIONS);
  await untilVoters(cluster.members[0]!, 3);
  await (await cluster.leader()).client.ok(KVService.put, put("a", "1"));
  await cluster.settled();
  for (const member of cluster.members) await member.stop();
  return cluster;
}

async function assertHasKey(member: LabMember): Promise<void> {
  await member.ready();
  assert.deepEqual(pairs((await member.client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
}

describe("server/forced-everywhere", () => {
  it("bootstraps one cluster on empty directories, and does not split it at the next start", async (t) => {
    const cluster = await LabCluster.placeFor(t, OPTIONS);
    await Promise.all(cluster.members.map((member) => cluster.boot(member, [FORCE])));
    for (const member of cluster.members) await untilVoters(member, 3);
    for (const member of cluster.members) await member.stop();
    await assert.rejects(cluster.boot(cluster.members[0]!, [FORCE]), { message: /refused: .* every start/ });
  });

  it("lets only one of several members with data continue, at once or in turn", async (t) => {
    const cluster = await stoppedCluster(t);
    await Promise.allSettled(cluster.members.map((member) => cluster.boot(member, [FORCE])));
    // They may all have refused each other.
    if (cluster.running.length === 0) await cluster.boot(cluster.members[0]!, [FORCE]);
    assert.equal(cluster.running.length, 1);
    await assertHasKey(cluster.running[0]!);
    const late = cluster.members.find(({ isRunning }) => !isRunning)!;
    await assert.rejects(cluster.boot(late, [FORCE]), { message: /has already forced a new cluster.*--join/ });
  });

  it("lets empty members join the survivor, but not bootstrap beside it", async (t) => {
    const cluster = await stoppedCluster(t);
    const [survivor, empty] = cluster.members as [LabMember, LabMember];
    rmSync(empty.place.dataDir, { recursive: true });
    const flags = [FORCE, `--join=${survivor.clientUrl}`, "--replace"];
    await cluster.boot(survivor, flags);
    await untilVoters(survivor, 1);
    await assert.rejects(cluster.boot(empty, [FORCE]), { message: /has already forced a new cluster.*--join/ });
    await cluster.boot(empty, flags);
    await untilVoters(empty, 2);
    await assertHasKey(empty);
  });
});
