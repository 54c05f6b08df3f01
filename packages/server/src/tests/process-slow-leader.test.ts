/**
 * Tests the leader policy on real processes, at its default thresholds, under writes and with a lease held. The
 * policy's own tests check its decisions, on a simulated clock.
 *
 * Runs alone: a leader with 5 % of a core must still send its heartbeats, and its peers must not look slow.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { before, describe, it, type TestContext } from "node:test";
import {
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
import { KVService, LeaseService } from "@quorate/proto";
import { skipWithoutLinux, tempFolder } from "@quorate/testkit";

/** The long election timeout keeps a busy machine from replacing a starved leader before the policy does. */
const CLUSTER = { mode: "spawned", size: 3, flags: ["--election-timeout=3000"] } as const;
const LEASE = 7n;
/** The first writes cost a member the most, so they happen before it is slowed down. */
const WARM_UP_WRITES = 60;
const TRANSFER_LINE = "automatic leadership transfer finished";
const SLOW_LINE = "this member is much slower than its peers";

/** Writes at every member and renews a short lease, while `during` runs. Nothing may fail or be lost. */
async function underLoad(cluster: LabCluster, holder: LabMember, during: () => Promise<void>): Promise<void> {
  const { client } = holder;
  await client.ok(LeaseService.leaseGrant, { ID: LEASE, TTL: 4 });
  await client.ok(KVService.put, put("leased", "1", { lease: LEASE }));
  const renewals = client.stream(LeaseService.leaseKeepAlive);
  const renewing = setInterval(() => renewals.call.write({ ID: LEASE }), 1_000);
  const clients = cluster.running.map((member) => member.client);
  const writes = startSteadyLoad(clients, "w/", 200);
  try {
    await cluster.wait("the first writes", () => writes.acknowledged >= WARM_UP_WRITES || undefined);
    await during();
    assert.equal((await client.ok(KVService.range, get("leased"))).count, 1, "the lease is alive");
  } finally {
    clearInterval(renewing);
    await writes.stop();
  }
  assert.deepEqual(writes.failures, []);
  assert.deepEqual(await writes.lostWrites(client), []);
  assert.ok(writes.acknowledged > WARM_UP_WRITES);
}

/** Waits until `old` has given up its leadership once for this reason. An election does not count as a transfer. */
async function transferred(cluster: LabCluster, old: LabMember, reason: "slow" | "priority"): Promise<void> {
  // Polling the metric would use up the processor time that a starved leader needs for its heartbeats.
  await cluster.wait(`${old.place.name} transfers its leadership`, () => old.log.includes(TRANSFER_LINE) || undefined);
  assert.equal(await metricSum(old, `quorate_server_leader_transfers_total{reason="${reason}"}`), 1);
  assert.notEqual(await cluster.leader(), old);
}

/** Starts three members behind the program `slowSync`, so that the disk of each can be slowed down separately. */
async function startWithDisks(t: TestContext, slowSync: string) {
  const cluster = new LabCluster(CLUSTER);
  t.after(() => cluster.stop());
  const fileOf = (name: string): string => join(cluster.root, `${name}.delay`);
  for (const name of ["m1", "m2", "m3"]) {
    const program = [slowSync, fileOf(name), process.execPath, SERVER_MAIN];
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
  const [follower] = await cluster.followers();
  return { leader, follower: follower! };
}

describe("server/process: a slow leader", { skip: skipWithoutLinux("/proc"), concurrency: true }, () => {
  let wrapper: ReturnType<typeof buildSlowSync>;
  // Compiling blocks this process, so it must not happen while another test has stopped a member.
  before(() => {
    wrapper = buildSlowSync(tempFolder());
  });

  it("moves to a preferred member, and away from it when that is starved", async (t) => {
    const cluster = await LabCluster.startFor(t, { ...CLUSTER, later: 1 });
    const { leader, follower } = await rolesOf(cluster);
    const preferred = cluster.members[2]!;
    await cluster.boot(preferred, ["--leader-priority=5"]);
    await preferred.ready();
    await underLoad(cluster, follower, async () => {
      await transferred(cluster, leader, "priority");
      assert.equal(await cluster.leader(), preferred);
      starve(preferred.process.child);
      await transferred(cluster, preferred, "slow");
    });
    assert.equal(await metricSum(preferred, 'quorate_server_slow{cause="event_loop"}'), 1);
    assert.equal(await metricSum(follower, "quorate_server_slow"), 0);
    assert.match(preferred.log, new RegExp(`${SLOW_LINE}.*"cause":"event_loop".*"own-ms":\\d+,"peers-ms":\\d+`));
    assert.equal(await metricSum(preferred, "quorate_server_leader_priority"), 5);
    assert.equal(await metricSum(leader, 'quorate_server_leader_transfers_total{reason="priority"}'), 1);
  });

  it("is replaced when its disk is slow", async (t) => {
    if (typeof wrapper === "string") return t.skip(wrapper);
    const lab = await startWithDisks(t, wrapper[0]);
    const { leader } = await rolesOf(lab.cluster);
    await underLoad(lab.cluster, leader, async () => {
      lab.slowDown(leader, 300);
      await transferred(lab.cluster, leader, "slow");
    });
    assert.equal(await metricSum(leader, 'quorate_server_slow{cause="disk"}'), 1);
  });
});
