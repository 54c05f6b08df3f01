/** Processes are killed, stopped and restarted: acknowledged writes survive, and service resumes. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import {
  assertSameHash,
  get,
  getPrefix,
  LabCluster,
  type LabLoad,
  pairs,
  put,
  STABLE_LEADER,
  startFailoverLoad,
  suiteCluster,
} from "@quorate/harness";
import {
  ClusterService,
  KVService,
  MaintenanceService,
  newDefragmentRequest,
  newMemberListRequest,
  newMoveLeaderRequest,
} from "@quorate/proto";

describe("server/process-failures: three members", () => {
  const cluster = suiteCluster({ mode: "spawned", size: 3, flags: STABLE_LEADER });

  it("notices a killed leader without an election timeout, serves again, and loses no acknowledged write", async (t) => {
    const load = await startLoad(t, cluster);
    const killed = await cluster.leader();
    const { leader, raftTerm } = await killed.ready();
    await killed.kill();
    await moreWrites(cluster, load, 100);
    // Raft logs this line only if a follower learns of the exit before its election timeout expires.
    const forgotten = new RegExp(`forgetting leader ${leader.toString(16)} at term ${raftTerm}`);
    assert.match(cluster.running.map(({ log }) => log).join(""), forgotten);
    await cluster.boot(killed);
    await killed.ready();
    await load.stop();
    assert.deepEqual(load.problems, []);
    await assertNothingLost(cluster, load);
  });

  it("loses no acknowledged write when all members are killed at once", async (t) => {
    const load = await startLoad(t, cluster);
    await Promise.all(cluster.members.map((member) => member.kill()));
    await load.stop();
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    await cluster.leader();
    await assertNothingLost(cluster, load);
  });

  it("transfers leadership before it stops, and exits by the signal that it received", async () => {
    const leader = await cluster.leader();
    const { raftTerm } = await leader.ready();
    assert.deepEqual(await leader.stop(), { code: null, signal: "SIGTERM" });
    assert.match(leader.log, /leadership transfer finished/);
    const next = await (await cluster.leader()).ready();
    // Only the chosen successor campaigned: no member waited for an election timeout.
    assert.equal(next.raftTerm, raftTerm + 1);
    await cluster.boot(leader);
    await leader.ready();
    assert.deepEqual(pairs((await leader.client.ok(KVService.range, get("none"))).kvs), []);
  });

  it("moves leadership to the requested member", async () => {
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    assert.ok(follower !== undefined);
    const targetID = (await follower.ready()).header?.memberId ?? 0n;
    assert.equal(
      await follower.client.failure(MaintenanceService.moveLeader, newMoveLeaderRequest({ targetID })),
      "9 etcdserver: not leader",
    );
    await leader.client.ok(MaintenanceService.moveLeader, newMoveLeaderRequest({ targetID }));
    assert.equal(await cluster.leader(), follower);
  });

  it("compacts and defragments under load", async (t) => {
    const load = await startLoad(t, cluster);
    for (const member of cluster.members) {
      const { header } = await member.client.ok(KVService.range, get("none"));
      await member.client.ok(KVService.compact, { revision: header!.revision, physical: true });
      await member.client.ok(MaintenanceService.defragment, newDefragmentRequest());
      await moreWrites(cluster, load, 50);
    }
    await load.stop();
    assert.deepEqual(load.problems, []);
    await assertNothingLost(cluster, load);
  });

  // This test must be the last, because it leaves the shared cluster with one member.
  it("continues alone with everything that was acknowledged after two of three are lost for good", async () => {
    const [survivor] = await cluster.followers();
    assert.ok(survivor !== undefined);
    for (let n = 0; n < 20; n++) await survivor.client.ok(KVService.put, put(`kept/${n}`, `${n}`));
    await Promise.all(cluster.members.filter((member) => member !== survivor).map((member) => member.kill()));
    // The survivor keeps what it knows to be committed, which it persists at the latest when it stops.
    await survivor.stop();
    await cluster.boot(survivor, ["--force-new-cluster"]);
    await survivor.ready();
    const { members } = await survivor.client.ok(ClusterService.memberList, newMemberListRequest());
    assert.deepEqual(
      members.map(({ name }) => name),
      [survivor.place.name],
    );
    const { count } = await survivor.client.ok(KVService.range, getPrefix("kept/"));
    assert.equal(count, 20);
    await survivor.client.ok(KVService.put, put("after", "1"));
    // The survivor remains the only member after a restart without the flag.
    await survivor.kill();
    await cluster.boot(survivor);
    await survivor.ready();
    assert.deepEqual(pairs((await survivor.client.ok(KVService.range, get("after"))).kvs), ["after=1"]);
  });
});

describe("server/process-failures: one member", () => {
  it("serves what it held before, alone, after the only member was killed", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [member] = cluster.members;
    assert.ok(member !== undefined);
    const load = await startLoad(t, cluster);
    await member.kill();
    await load.stop();
    await cluster.boot(member);
    await member.ready();
    assert.deepEqual(await load.lostWrites(member.client), []);
    assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
  });
});

/** Starts writers on all members, and waits until they have made progress. */
async function startLoad(t: TestContext, cluster: LabCluster): Promise<LabLoad> {
  // The values of an earlier test's load would look like writes that this load never sent.
  const { key, rangeEnd } = getPrefix("load/");
  await (await cluster.leader()).client.ok(KVService.deleteRange, { key, rangeEnd, prevKv: false });
  const ports = cluster.members.map(({ place }) => place.clientPort);
  const load = startFailoverLoad(ports, 8);
  t.after(() => load.stop());
  await moreWrites(cluster, load, 200);
  return load;
}

/** Waits until `count` further writes have been acknowledged. */
async function moreWrites(cluster: LabCluster, load: LabLoad, count: number): Promise<void> {
  const goal = load.acknowledged + count;
  await cluster.wait(`${count} more writes are acknowledged`, () => load.acknowledged >= goal || undefined);
}

async function assertNothingLost(cluster: LabCluster, load: LabLoad): Promise<void> {
  await cluster.settled();
  for (const { client } of cluster.members) assert.deepEqual(await load.lostWrites(client), []);
  await assertSameHash(cluster);
}
