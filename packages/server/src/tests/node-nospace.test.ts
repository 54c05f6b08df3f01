/** The NOSPACE alarm ends by itself. Each test waits for real settling times, so they run side by side. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { compactAll, get, LabCluster, type LabMember, put } from "@quorate/harness";
import {
  AlarmAction,
  AlarmType,
  ClusterService,
  DashboardService,
  KVService,
  LeaseService,
  MaintenanceService,
  newAlarmRequest,
} from "@quorate/proto";
import { startLearner } from "../testing/node-learner.ts";
import { statusAt } from "../testing/node-status.ts";

/** Far less than automatic defragmentation otherwise waits for. */
const QUOTA = `--quota-backend-bytes=${4 * 1024 * 1024}`;
const KEEPS_ALARM = "--auto-disarm-nospace=false";
const VALUE = "x".repeat(200_000);

async function alarmsOf({ client }: LabMember): Promise<bigint[]> {
  const { alarms } = await client.ok(MaintenanceService.alarm, newAlarmRequest());
  return alarms.map(({ memberID }) => memberID);
}

/** Overwrites one key up to the quota, and discards the history. */
async function fillAndCompact(cluster: LabCluster): Promise<void> {
  const leader = await cluster.leader();
  await cluster.wait("the quota is reached", async () => {
    await leader.client.call(KVService.put, put("big", VALUE));
    return (await alarmsOf(leader)).length > 0 || undefined;
  });
  await compactAll(leader.client);
}

/** Listing alarms is a proposal, so the members' own state is polled. */
function disarmed(cluster: LabCluster): Promise<true> {
  const isClear = ({ running }: LabMember): boolean =>
    running.kind === "inside" && !running.server.member.machine.parts.alarms.isAnyRaised;
  return cluster.wait("the alarm is gone", () => cluster.running.every(isClear) || undefined);
}

describe("server/nospace", { concurrency: true }, () => {
  it("accepts writes again after a compaction, without an operator", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 3, flags: [QUOTA] });
    await fillAndCompact(cluster);
    await disarmed(cluster);
    await (await cluster.leader()).client.ok(KVService.put, put("a", "1"));
  });

  it("names the client and the key that fill the quota, from its refused writes alone", async (t) => {
    const [{ client, clientUrl }] = (
      await LabCluster.startFor(t, { mode: "inside", size: 1, flags: [QUOTA, KEEPS_ALARM] })
    ).members;
    await client.ok(KVService.put, put("small", "1"));
    await client.ok(MaintenanceService.alarm, { action: AlarmAction.ACTIVATE, memberID: 0n, alarm: AlarmType.NOSPACE });
    assert.deepEqual((await statusAt([clientUrl])).problems[0].largestUser.command, ["top", "--sort=written"]);
    await client.failure(KVService.put, put("/jobs/big", VALUE));
    const { text } = (await statusAt([clientUrl])).problems[0].largestUser;
    assert.match(text, /100% from the address 127\.0\.0\.1, 100% for the key "\/jobs\/big"/);
  });

  it("points to the leases, and to their client, if they fill the quota", async (t) => {
    const [{ client, clientUrl }] = (
      await LabCluster.startFor(t, { mode: "inside", size: 1, flags: [QUOTA, KEEPS_ALARM] })
    ).members;
    await Promise.all(Array.from({ length: 2_000 }, () => client.ok(LeaseService.leaseGrant, { ID: 0n, TTL: 600 })));
    await client.ok(MaintenanceService.alarm, { action: AlarmAction.ACTIVATE, memberID: 0n, alarm: AlarmType.NOSPACE });
    const [{ advice, largestUser }] = (await statusAt([clientUrl])).problems;
    assert.match(advice[0].text, /^There are 2000 leases for 0 keys/);
    assert.match(largestUser.text, /from the address 127\.0\.0\.1/);
  });

  it("counts the writes that it refuses for the dashboard's chart", async (t) => {
    const [{ client, clientUrl }] = (await LabCluster.startFor(t, { mode: "inside", size: 1 })).members;
    await client.ok(KVService.put, put("a", "1"));
    await client.failure(KVService.put, { ...put("a", "1"), lease: 7n });
    await client.ok(MaintenanceService.alarm, { action: AlarmAction.ACTIVATE, memberID: 0n, alarm: AlarmType.NOSPACE });
    await client.failure(KVService.put, put("a", "2"));
    await (await fetch(`${clientUrl}/kv/a`, { method: "PUT", body: "3" })).text();
    await (await fetch(`${clientUrl}/v3/kv/put`, { method: "POST", body: '{"key":"YQ=="}' })).text();
    await client.failure(KVService.range, { ...get("a"), revision: 99 });
    const { load, history } = (await client.ok(DashboardService.report, { history: {} })).members[0].report;
    assert.deepEqual([load.failures, history.intervals.reduce((sum, { failures }) => sum + failures, 0)], [5, 5]);
  });

  it("leaves the alarm while a member has the flag off, and then disarms it", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 2, flags: [QUOTA] });
    const [first, second] = cluster.members as [LabMember, LabMember];
    const restart = async (member: LabMember, flags: readonly string[]): Promise<void> => {
      await member.stop();
      await cluster.boot(member, flags);
    };
    await restart(second, ["--auto-disarm-nospace=false"]);
    await second.ready();
    await fillAndCompact(cluster);
    const obstacle = /stays raised.*m2.* has --auto-disarm-nospace=false/;
    await cluster.wait("the leader says why", () => obstacle.test(first.log + second.log) || undefined);
    // The other remedy: a higher quota.
    for (const member of cluster.members) await restart(member, ["--quota-backend-bytes=100000000"]);
    await cluster.leader();
    await disarmed(cluster);
  });

  it("leaves an alarm that was raised by hand", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: [QUOTA] });
    const member = cluster.members[0]!;
    const memberID = (await member.ready()).header!.memberId;
    const request = newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.NOSPACE });
    await member.client.ok(MaintenanceService.alarm, request);
    await member.logged("it was raised by hand");
    assert.deepEqual(await alarmsOf(member), [memberID]);
  });
});

// This runs afterwards, because more members in one process would starve each other on a busy machine.
describe("server/nospace: learners", () => {
  it("waits for no learner that is down or has never started, even if an alarm names it", async (t) => {
    const flags = [QUOTA, "--max-learners=2", "--strict-reconfig-check=false"];
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags });
    const { client } = cluster.members[0]!;
    const learner = await startLearner(cluster);
    const memberID = (await learner.ready()).header!.memberId;
    await learner.stop();
    await client.ok(ClusterService.memberAdd, { peerURLs: [(await cluster.place()).peerUrl], isLearner: true });
    await fillAndCompact(cluster);
    await client.ok(MaintenanceService.alarm, { action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.NOSPACE });
    await disarmed(cluster);
    await client.ok(KVService.put, put("a", "1"));
  });
});
