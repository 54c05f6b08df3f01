/** The leader policy on real processes, at its default thresholds, under writes and with a lease held. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import {
  automaticTransfers,
  buildSlowSync,
  get,
  LabCluster,
  LabMember,
  metricSum,
  newPlace,
  put,
  SERVER_MAIN,
  startSteadyLoad,
  starve,
} from "@quorate/harness";
import { KVService, LeaseService, MaintenanceService } from "@quorate/proto";
import { skipWithoutLinux } from "@quorate/testkit";

const LIMIT_MS = 15_000;
const LEASE = 7n;
const SLOW_LINE = "this member is much slower than its peers";

/** Writes at every member and renews a short lease, while `during` runs. Nothing may fail or be lost. */
async function underLoad(cluster: LabCluster, holder: LabMember, during: () => Promise<void>): Promise<void> {
  const { client } = holder;
  await client.ok(LeaseService.leaseGrant, { ID: LEASE, TTL: 4 });
  await client.ok(KVService.put, put("leased", "1", { lease: LEASE }));
  const renewals = client.stream(LeaseService.leaseKeepAlive);
  const renewing = setInterval(() => renewals.call.write({ ID: LEASE }), 1_000);
  const clients = cluster.running.map((member) => member.client);
  const writes = startSteadyLoad(clients, "w/", 50);
  try {
    await during();
    assert.equal((await client.ok(KVService.range, get("leased"))).count, 1, "the lease is alive");
  } finally {
    clearInterval(renewing);
    await writes.stop();
  }
  assert.deepEqual(writes.failures, []);
  assert.deepEqual(await writes.lostWrites(client), []);
  assert.ok(writes.acknowledged > 0);
}

/** Waits until `witness` follows another leader than `old`, or is that leader. */
async function replacedInTime(t: TestContext, old: bigint, witness: LabMember): Promise<void> {
  const startedMs = performance.now();
  await witness.wait("another member leads", async () => (await witness.ready()).leader !== old || undefined);
  const tookMs = Math.round(performance.now() - startedMs);
  t.diagnostic(`replaced after ${tookMs} ms`);
  assert.ok(tookMs < LIMIT_MS, `replaced after ${tookMs} ms`);
}

/** Observes for as long as a transfer may take. */
async function keepsLeader(witness: LabMember): Promise<void> {
  const { raftTerm } = await witness.ready();
  await delay(LIMIT_MS);
  assert.equal((await witness.ready()).raftTerm, raftTerm);
}

/** Three members, each with a disk of its own. Returns undefined, and skips the test, without the wrapper. */
async function startWithDisks(t: TestContext) {
  const cluster = new LabCluster({ mode: "spawned", size: 3 });
  t.after(() => cluster.stop());
  const wrapper = buildSlowSync(cluster.root);
  if (typeof wrapper === "string") return void t.skip(wrapper);
  const fileOf = (name: string): string => join(cluster.root, `${name}.delay`);
  for (const name of ["m1", "m2", "m3"]) {
    const program = [wrapper[0], fileOf(name), process.execPath, SERVER_MAIN];
    cluster.members.push(new LabMember(await newPlace(cluster.root, name), "spawned", program));
  }
  await Promise.all(cluster.members.map((member) => cluster.boot(member)));
  return {
    cluster,
    slowDown: ({ place }: LabMember, ms: number) => writeFileSync(fileOf(place.name), `${ms * 1_000}`),
  };
}

async function rolesOf(cluster: LabCluster) {
  const leader = await cluster.leader();
  const [follower, other] = await cluster.followers();
  return { leader, leaderId: (await leader.ready()).leader, follower: follower!, other: other! };
}

describe("server/process: a slow leader", { skip: skipWithoutLinux("/proc") }, () => {
  it("is replaced when it is starved, and stays a follower", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const { leader, leaderId, follower } = await rolesOf(cluster);
    await underLoad(cluster, follower, async () => {
      starve(leader.process.child);
      await replacedInTime(t, leaderId, follower);
      await keepsLeader(follower);
    });
    assert.equal(await metricSum(leader, 'quorate_server_slow{cause="event_loop"}'), 1);
    assert.equal(await metricSum(leader, 'quorate_server_leader_transfers_total{reason="slow"}'), 1);
    assert.equal(await metricSum(follower, "quorate_server_slow"), 0);
    assert.match(leader.log, new RegExp(`${SLOW_LINE}.*"cause":"event_loop".*"own-ms":\\d+,"peers-ms":\\d+`));
  });

  it("only reports its slowness with --auto-leader-transfer=false", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags: ["--auto-leader-transfer=false"] });
    const { leader, follower } = await rolesOf(cluster);
    starve(leader.process.child);
    await keepsLeader(follower);
    await leader.logged(SLOW_LINE);
  });

  it("is replaced when its disk is slow", async (t) => {
    const lab = await startWithDisks(t);
    if (lab === undefined) return;
    const { leader, leaderId, follower } = await rolesOf(lab.cluster);
    await underLoad(lab.cluster, leader, async () => {
      lab.slowDown(leader, 300);
      await replacedInTime(t, leaderId, follower);
      await leader.wait("it counts the transfer", async () => (await automaticTransfers([leader])) === 1 || undefined);
    });
    assert.equal(await metricSum(leader, 'quorate_server_slow{cause="disk"}'), 1);
  });

  it("stays if all disks are slow", async (t) => {
    const lab = await startWithDisks(t);
    if (lab === undefined) return;
    const { cluster, slowDown } = lab;
    const { follower } = await rolesOf(cluster);
    await underLoad(cluster, follower, async () => {
      for (const member of cluster.members) slowDown(member, 300);
      await keepsLeader(follower);
    });
    for (const { log } of cluster.members) assert.ok(!log.includes(SLOW_LINE));
  });

  it("moves to a preferred member, and away from it when that is starved", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, later: 1 });
    const { leader, leaderId, follower } = await rolesOf(cluster);
    const preferred = cluster.members[2]!;
    await cluster.boot(preferred, ["--leader-priority=5"]);
    const preferredId = (await preferred.ready()).header!.memberId;
    await underLoad(cluster, follower, async () => {
      await replacedInTime(t, leaderId, follower);
      assert.equal(await cluster.leader(), preferred);
      starve(preferred.process.child);
      await replacedInTime(t, preferredId, follower);
    });
    assert.equal(await metricSum(preferred, "quorate_server_leader_priority"), 5);
    assert.equal(await metricSum(leader, 'quorate_server_leader_transfers_total{reason="priority"}'), 1);
  });

  it("does not undo an operator's transfer for a priority", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, later: 1 });
    const { leader, follower } = await rolesOf(cluster);
    await cluster.boot(cluster.members[2]!, ["--leader-priority=5"]);
    await leader.client.ok(MaintenanceService.moveLeader, { targetID: (await follower.ready()).header!.memberId });
    await keepsLeader(follower);
    assert.equal(await cluster.leader(), follower);
  });
});
