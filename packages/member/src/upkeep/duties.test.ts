import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeUtf8, MemoryBackend } from "@quorate/base";
import { encodeContext, newMember, openMachine } from "@quorate/machine";
import {
  AlarmAction,
  AlarmType,
  ConfChangeType,
  type InternalRaftRequestBody,
  newAlarmRequest,
  newConfChange,
} from "@quorate/proto";
import { Duties, type Duty } from "./duties.ts";

const ID = 0xabcn;
const LEADER = { isLeader: true, hasLeader: true };
const FOLLOWER = { isLeader: false, hasLeader: true };

function newDuties(version = "3.5.30") {
  const lessor = { minTtlSeconds: 1, maxClockStepMs: 1_000, checkpointIntervalMs: 2_000 };
  const machine = openMachine(new MemoryBackend(), { lessor });
  const { parts } = machine;
  const asked = { versions: 0, leadership: 0 };
  const proposed: InternalRaftRequestBody[] = [];
  const v2: string[] = [];
  const about = { id: ID, name: "n1", clientUrls: ["http://c:1"], version };
  const duties = new Duties({ ...about, autoCompaction: { mode: "off" } });
  const note = (...todo: readonly (Duty | undefined)[]): void => {
    for (const duty of todo) {
      if (duty?.kind === "propose") proposed.push(duty.body);
      else if (duty?.kind === "proposeV2") v2.push(`${duty.path} ${decodeUtf8(duty.value)}`);
      else if (duty?.kind === "confirmLeadership") asked.leadership++;
      else if (duty?.kind === "askVersions") asked.versions++;
    }
  };
  const tick = (nowMs: number, raft: typeof LEADER): void => note(...duties.tick(parts, nowMs, raft));
  const join = (): void => {
    const context = encodeContext({ member: newMember({ id: ID, peerUrls: ["http://p:1"] }), isPromote: false });
    parts.cluster.applyConfChange(newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: ID, context }));
  };
  return { ...parts, parts, duties, proposed, v2, asked, join, note, tick };
}

describe("member/upkeep/duties", () => {
  it("writes nothing that a member of 3.7 cannot read, even before a version is agreed", () => {
    const { duties, parts, cluster, proposed, v2, join, note, tick } = newDuties("3.7.1");
    join();
    note(duties.versions(parts, ["3.7.1", undefined]));
    cluster.setVersion("3.0.0");
    tick(0, FOLLOWER);
    assert.deepEqual(
      proposed.map(({ kind }) => kind),
      ["clusterVersionSet", "clusterMemberAttrSet"],
    );
    assert.deepEqual(v2, []);
  });

  it("publishes only once it is a member and a version is agreed, again every second until it is applied", () => {
    const { duties, parts, cluster, proposed, join, tick } = newDuties();
    tick(0, FOLLOWER);
    cluster.setVersion("3.5.0");
    tick(100, FOLLOWER);
    assert.equal(proposed.length, 0, "an id that nobody added stops every etcd");
    join();
    tick(200, { isLeader: false, hasLeader: false });
    assert.equal(proposed.length, 0);
    for (let nowMs = 300; nowMs < 2_300; nowMs += 100) tick(nowMs, FOLLOWER);
    const value = { memberID: ID, memberAttributes: { name: "n1", clientUrls: ["http://c:1"] } };
    assert.deepEqual(proposed, [
      { kind: "clusterMemberAttrSet", value },
      { kind: "clusterMemberAttrSet", value },
    ]);
    assert.ok(!duties.isPublished(parts));
    cluster.setAttributes(ID, value.memberAttributes);
    assert.ok(duties.isPublished(parts));
    tick(9_000, FOLLOWER);
    assert.equal(proposed.length, 2);
  });

  it("speaks as etcd before 3.5 does to a cluster of that time", () => {
    const { duties, parts, cluster, proposed, v2, join, note, tick } = newDuties();
    join();
    note(duties.versions(parts, ["3.4.23", "3.5.30"]));
    cluster.setVersion("3.4.0");
    tick(0, FOLLOWER);
    assert.deepEqual(v2, ["/0/version 3.4.0", '/0/members/abc/attributes {"name":"n1","clientURLs":["http://c:1"]}']);
    note(duties.versions(parts, ["3.5.30", "3.5.30"]));
    assert.deepEqual(proposed, [{ kind: "clusterVersionSet", value: { ver: "3.5.0" } }]);
    note(duties.versions(parts, ["3.6.0", undefined]));
    assert.equal(proposed.length, 1, "nobody knows what the silent one speaks");
  });

  it("lowers the cluster version in a downgrade, which ends when every member claims the target", () => {
    const { duties, parts, cluster, proposed, note } = newDuties();
    cluster.setVersion("3.6.0");
    cluster.setDowngrade({ enabled: true, ver: "3.5.0" });
    note(duties.versions(parts, ["3.6.4", undefined]));
    assert.deepEqual(proposed, []);
    note(duties.versions(parts, ["3.6.4", "3.6.4"]));
    assert.deepEqual(proposed.splice(0), [{ kind: "clusterVersionSet", value: { ver: "3.5.0" } }]);
    cluster.setVersion("3.5.0");
    for (const other of ["3.6.4", undefined]) note(duties.versions(parts, ["3.5.30", other]));
    assert.deepEqual(proposed, []);
    note(duties.versions(parts, ["3.5.30", "3.5.30"]));
    assert.deepEqual(proposed, [{ kind: "downgradeInfoSet", value: { enabled: false, ver: "" } }]);
    cluster.setDowngrade({ enabled: false, ver: "" });
    note(duties.versions(parts, ["3.5.30", "3.5.30"]));
    assert.equal(proposed.length, 1);
  });

  it("asks for versions at its first commit and then every four seconds, as a leader", () => {
    const { duties, asked, note, tick } = newDuties();
    for (let nowMs = 0; nowMs < 10_000; nowMs += 100) tick(nowMs, FOLLOWER);
    assert.equal(asked.versions, 0);
    note(duties.firstCommitInTerm(10_000));
    for (let nowMs = 10_000; nowMs <= 18_000; nowMs += 100) tick(nowMs, LEADER);
    assert.equal(asked.versions, 3);
  });

  it("revokes only what has expired, and only once its leadership is confirmed", () => {
    const { duties, parts, lessor, asked, proposed, note, tick } = newDuties();
    tick(1_000, LEADER);
    assert.equal(asked.leadership, 0, "nothing to confirm without leases");
    lessor.promote(0);
    lessor.advance(1_000);
    lessor.grant(7n, 1);
    lessor.grant(8n, 60);
    for (let nowMs = 1_000; nowMs <= 2_000; nowMs += 100) lessor.advance(nowMs);
    tick(2_000, LEADER);
    tick(3_000, LEADER);
    assert.equal(asked.leadership, 1, "one question at a time");
    note(...duties.leaseRound(parts, false));
    assert.deepEqual(proposed, []);
    tick(4_000, LEADER);
    assert.equal(asked.leadership, 2);
    note(...duties.leaseRound(parts, true));
    assert.deepEqual(proposed, [{ kind: "leaseRevoke", value: { ID: 7n } }]);
  });

  it("proposes checkpoints of leases that run for long", () => {
    const { duties, parts, lessor, proposed, note } = newDuties();
    lessor.promote(0);
    lessor.grant(8n, 60);
    for (let nowMs = 0; nowMs <= 3_000; nowMs += 500) lessor.advance(nowMs);
    note(...duties.leaseRound(parts, true));
    assert.deepEqual(proposed, [{ kind: "leaseCheckpoint", value: { checkpoints: [{ ID: 8n, remainingTTL: 57 }] } }]);
  });

  it("raises the alarm of its own space until it is there, and again only when space runs out again", () => {
    const { duties, alarms, proposed, tick, join } = newDuties();
    const alarm = newAlarmRequest({ action: AlarmAction.ACTIVATE, memberID: ID, alarm: AlarmType.NOSPACE });
    duties.overQuota();
    tick(0, FOLLOWER);
    assert.deepEqual(proposed, [], "it may turn out to be a read replica");
    join();
    for (let nowMs = 0; nowMs < 2_000; nowMs += 100) tick(nowMs, FOLLOWER);
    assert.deepEqual(proposed, [
      { kind: "alarm", value: alarm },
      { kind: "alarm", value: alarm },
    ]);
    alarms.apply(alarm);
    tick(2_000, FOLLOWER);
    alarms.apply({ ...alarm, action: AlarmAction.DEACTIVATE });
    for (let nowMs = 2_100; nowMs < 6_000; nowMs += 100) tick(nowMs, FOLLOWER);
    assert.equal(proposed.length, 2);
  });

  for (const [own, peer, count] of [
    ["3.5.30", "3.5.30", 0],
    ["3.5.30", "3.4.45", 2],
    ["3.4.45", "3.5.30", 2],
  ])
    it(`writes ${count} v2 requests as ${own} beside ${peer}, while a founder is missing`, () => {
      const { duties, parts, cluster, proposed, v2, join, note, tick } = newDuties(own);
      join();
      note(duties.versions(parts, [own, peer, undefined]));
      cluster.setVersion("3.0.0");
      tick(0, FOLLOWER);
      assert.deepEqual([v2.length, proposed.length], [count, 2 - count]);
    });
});
