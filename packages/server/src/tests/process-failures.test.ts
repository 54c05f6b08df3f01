/** Processes are killed, stopped and restarted: acknowledged writes survive, and service resumes soon. */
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
  startFailoverLoad,
} from "@quorate/harness";
import {
  ClusterService,
  KVService,
  MaintenanceService,
  newDefragmentRequest,
  newMemberListRequest,
  newMoveLeaderRequest,
} from "@quorate/proto";
import { GivenTime } from "@quorate/testkit";

/** Service is back this soon after the leader was killed, in time that the machine gave: a promise of the server. */
const BACK_WITHIN_MS = 3_000;

describe("server/process-failures", () => {
  it("loses no acknowledged write when the leader is killed under load, and serves again within three seconds", async (t) => {
    const cluster = await startCluster(t, 3);
    const load = startLoad(t, cluster);
    await cluster.wait("there is load", () => (load.acknowledged > 200 ? true : undefined));
    const killed = await cluster.leader();
    load.resetGap();
    const before = load.acknowledged;
    await killed.kill();
    await cluster.wait("writes go on", () => (load.acknowledged > before + 100 ? true : undefined));
    t.diagnostic(`the longest time without an acknowledgement: ${Math.round(load.longestGapMs)} ms`);
    assert.ok(load.longestGapMs < BACK_WITHIN_MS, `service was away for ${load.longestGapMs} ms`);
    await cluster.boot(killed);
    await killed.ready();
    await load.stop();
    assert.deepEqual(load.problems, []);
    await assertNothingLost(cluster, load);
  });

  it("loses no acknowledged write when all members are killed at once", async (t) => {
    const cluster = await startCluster(t, 3);
    const load = startLoad(t, cluster);
    await cluster.wait("there is load", () => (load.acknowledged > 200 ? true : undefined));
    await Promise.all(cluster.members.map((member) => member.kill()));
    await load.stop();
    await Promise.all(cluster.members.map((member) => cluster.boot(member)));
    await cluster.leader();
    await assertNothingLost(cluster, load);
  });

  it("transfers leadership before it stops, and exits by the signal that it received", async (t) => {
    const cluster = await startCluster(t, 3);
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

  it("moves leadership to the requested member", async (t) => {
    const cluster = await startCluster(t, 3);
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

  it("serves what it held before, alone, after the only member was killed", async (t) => {
    const cluster = await startCluster(t, 1);
    const [member] = cluster.members;
    assert.ok(member !== undefined);
    const load = startLoad(t, cluster);
    await cluster.wait("there is load", () => (load.acknowledged > 200 ? true : undefined));
    await member.kill();
    await load.stop();
    await cluster.boot(member);
    await member.ready();
    assert.deepEqual(await load.lostWrites(member.client), []);
    assert.deepEqual(await member.stop(), { code: null, signal: "SIGTERM" });
  });

  it("continues alone with everything that was acknowledged after two of three are lost for good", async (t) => {
    const cluster = await startCluster(t, 3);
    const [survivor] = await cluster.followers();
    assert.ok(survivor !== undefined);
    for (let n = 0; n < 20; n++) await survivor.client.ok(KVService.put, put(`kept/${n}`, `${n}`));
    await Promise.all(cluster.members.filter((member) => member !== survivor).map((member) => member.kill()));
    // It keeps what it knows to be committed, which it persists at the latest when it stops.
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
    // It stays alone, without the flag.
    await survivor.kill();
    await cluster.boot(survivor);
    await survivor.ready();
    assert.deepEqual(pairs((await survivor.client.ok(KVService.range, get("after"))).kvs), ["after=1"]);
  });

  it("compacts and defragments under load", async (t) => {
    const cluster = await startCluster(t, 3, ["--auto-compaction-mode=revision", "--auto-compaction-retention=100"]);
    const load = startLoad(t, cluster);
    for (const { client } of cluster.members) {
      const before = load.acknowledged;
      await client.ok(MaintenanceService.defragment, newDefragmentRequest());
      await cluster.wait("writes go on", () => (load.acknowledged > before + 50 ? true : undefined));
    }
    await load.stop();
    assert.deepEqual(load.problems, []);
    await assertNothingLost(cluster, load);
  });
});

async function startCluster(t: TestContext, size: number, flags: readonly string[] = []): Promise<LabCluster> {
  return LabCluster.startFor(t, { mode: "spawned", size, flags });
}

function startLoad(t: TestContext, cluster: LabCluster): LabLoad {
  const time = new GivenTime();
  t.after(() => time.stop());
  const ports = cluster.members.map(({ place }) => place.clientPort);
  const load = startFailoverLoad(ports, 8, () => time.now());
  t.after(() => load.stop());
  return load;
}

async function assertNothingLost(cluster: LabCluster, load: LabLoad): Promise<void> {
  await cluster.settled();
  for (const { client } of cluster.members) assert.deepEqual(await load.lostWrites(client), []);
  await assertSameHash(cluster);
}
