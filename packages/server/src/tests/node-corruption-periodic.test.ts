/** The leader of a running cluster finds the member whose data differs, and the operator recovers from the alarm. */
import assert from "node:assert/strict";
import { rm } from "node:fs/promises";
import { describe, it } from "node:test";
import { compactAll, LabCluster, put } from "@quorate/harness";
import {
  AlarmAction,
  AlarmType,
  ClusterService,
  KVService,
  MaintenanceService,
  newAlarmRequest,
  newCompactionRequest,
  newMemberListRequest,
  newMemberRemoveRequest,
} from "@quorate/proto";
import { alterNewestRow } from "../testing/node-altered-row.ts";
import { storedIndex } from "../testing/node-stored.ts";

const CORRUPT = "15 etcdserver: corrupt cluster";
/** The initial check would refuse the damaged member. */
const NO_START_CHECK = "--feature-gates=InitialCorruptCheck=false";
const CHECKED = "successfully checked hash on whole cluster";

/** Three members that hold ten keys, one of them a follower whose newest row differs. */
async function clusterWithDamage(t, flags, isCompacted = false) {
  const cluster = await LabCluster.startFor(t, { mode: "inside", size: 3, flags: [NO_START_CHECK, ...flags] });
  const leader = await cluster.leader();
  for (let i = 0; i < 10; i++) await leader.client.ok(KVService.put, put(`k${i}`, `${i}`));
  if (isCompacted) await compactAll(leader.client);
  const applied = await cluster.settled();
  const [member] = await cluster.followers();
  await cluster.wait("the member has stored everything", () =>
    storedIndex(member.running.server) >= applied ? true : undefined,
  );
  const id = member.running.server.member.memberId;
  await member.stop();
  await alterNewestRow(member);
  await cluster.boot(member);
  return { cluster, member, id };
}

async function alarmsOf(cluster) {
  const leader = await cluster.leader();
  return (await leader.client.ok(MaintenanceService.alarm, newAlarmRequest())).alarms;
}

function untilAlarm(cluster) {
  return cluster.wait("the alarm", async () => {
    const all = await alarmsOf(cluster);
    return all.length > 0 ? all : undefined;
  });
}

describe("server/corruption-periodic", () => {
  it("raises the alarm for the member whose data differs, and for no other", async (t) => {
    const { cluster, member, id } = await clusterWithDamage(t, ["--corrupt-check-time=200ms"]);
    assert.deepEqual(await untilAlarm(cluster), [{ memberID: id, alarm: AlarmType.CORRUPT }]);
    const leader = await cluster.leader();
    assert.equal(await leader.client.failure(KVService.put, put("a", "1")), CORRUPT);
    // Logged by the leader at that time.
    assert.ok(
      cluster.members.some(({ log }) => /found hash mismatch.*alarm disarm.*--join ENDPOINTS --replace/.test(log)),
    );
    // Recovery: without that member the cluster is consistent.
    await member.stop();
    const disarm = newAlarmRequest({ action: AlarmAction.DEACTIVATE, memberID: id, alarm: AlarmType.CORRUPT });
    const next = await cluster.leader();
    await next.client.ok(MaintenanceService.alarm, disarm);
    await next.client.ok(KVService.put, put("a", "1"));
  });

  it("finds it after a compaction too, and the member can be removed while the alarm is active", async (t) => {
    // Two checks are made: all members must have compacted by the second.
    const { cluster, member, id } = await clusterWithDamage(t, ["--compact-hash-check-time=3s", "--auto-repair=false"]);
    const leader = await cluster.leader();
    assert.deepEqual(await alarmsOf(cluster), []);
    await leader.client.ok(KVService.compact, newCompactionRequest({ revision: 11 }));
    assert.deepEqual(await untilAlarm(cluster), [{ memberID: id, alarm: AlarmType.CORRUPT }]);
    assert.equal(await leader.client.failure(KVService.put, put("a", "1")), CORRUPT);

    await member.stop();
    await rm(member.place.dataDir, { recursive: true });
    const next = await cluster.leader();
    await next.client.ok(ClusterService.memberRemove, newMemberRemoveRequest({ ID: id }));
    await next.client.ok(
      MaintenanceService.alarm,
      newAlarmRequest({ action: AlarmAction.DEACTIVATE, memberID: id, alarm: AlarmType.CORRUPT }),
    );
    await next.client.ok(KVService.put, put("a", "1"));
    const { members } = await next.client.ok(ClusterService.memberList, newMemberListRequest());
    assert.equal(members.length, 2);
  });

  it("finds it in an idle cluster that is compacted at its current revision", async (t) => {
    const flags = ["--corrupt-check-time=200ms", "--compact-hash-check-time=1h"];
    const { cluster, id } = await clusterWithDamage(t, flags, true);
    assert.deepEqual(await untilAlarm(cluster), [{ memberID: id, alarm: AlarmType.CORRUPT }]);
  });

  it("raises no alarm in a healthy cluster", async (t) => {
    const cluster = await LabCluster.startFor(t, {
      mode: "inside",
      size: 3,
      flags: ["--compact-hash-check-time=50ms"],
    });
    const leader = await cluster.leader();
    for (let i = 0; i < 40; i++) await leader.client.ok(KVService.put, put(`k${i % 7}`, `${i}`));
    for (const revision of [5, 20, 41]) {
      await leader.client.ok(KVService.compact, newCompactionRequest({ revision, physical: true }));
    }
    await cluster.wait("a comparison of the newest compaction", () =>
      cluster.members.some(({ log }) => log.includes(`"${CHECKED}","revision":41`)) ? true : undefined,
    );
    assert.deepEqual(await alarmsOf(cluster), []);
  });
});
