/** Quorate and etcd in one cluster: a member whose data differs raises the alarm, whichever of them leads. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { get, MixedCluster, put, putOp } from "@quorate/harness";
import { AlarmType, KVService, newRequestOp, newTxnRequest } from "@quorate/proto";
import { skipWithoutEtcd } from "@quorate/testkit";
import { alterNewestRow } from "../testing/node-altered-row.ts";
import { storedIndex } from "../testing/node-stored.ts";

const CORRUPT = "15 etcdserver: corrupt cluster";
/** The initial check would refuse the damaged member. */
const NO_START_CHECK = "--feature-gates=InitialCorruptCheck=false";

async function clusterOf(t, kinds) {
  const cluster = await MixedCluster.start(kinds, { ours: [NO_START_CHECK] });
  t.after(() => cluster.stop());
  for (let i = 0; i < 10; i++) await cluster.members[i % kinds.length].client.ok(KVService.put, put(`k${i}`, `${i}`));
  return cluster;
}

/** Changes what a member of ours has stored. */
async function damage(cluster, member) {
  const { ours } = member;
  await cluster.wait("the member has stored everything", () => {
    const { raft, machine } = ours.running.server.member;
    return machine.parts.store.currentRev === 11 && storedIndex(ours.running.server) >= raft.commitIndex
      ? true
      : undefined;
  });
  await member.stop();
  await alterNewestRow(ours);
  await cluster.boot(member);
}

describe("server/corruption-mixed", { skip: skipWithoutEtcd() }, () => {
  for (const [kinds, leader, blamed] of [
    [["quorate", "etcd", "etcd"], 1, "it"],
    [["quorate", "etcd", "etcd"], 0, "it"],
    [["quorate", "quorate", "etcd"], 2, "it"],
    [["quorate", "quorate", "etcd"], 1, "it"],
    [["quorate", "etcd"], 1, "the whole cluster"],
  ]) {
    it(`raises the alarm for ${blamed} if a member's data differs: ${kinds.join(", ")}, led by ${kinds[leader]}`, async (t) => {
      const cluster = await clusterOf(t, kinds);
      const [member] = cluster.members;
      await damage(cluster, member);
      await cluster.letLead(cluster.members[leader]);
      const memberID = blamed === "it" ? await cluster.idOf(member) : 0n;
      assert.deepEqual(await cluster.untilAlarm(), [{ memberID, alarm: AlarmType.CORRUPT }]);
      for (const { client } of cluster.members)
        assert.equal(await client.failure(KVService.put, put("a", "1")), CORRUPT);
      const line = cluster.members
        .flatMap(({ ours }) => ours.log.split("\n"))
        .find((text) => text.includes('"found hash mismatch"'));
      const { revision, hashes } = JSON.parse(line);
      assert.equal(revision, 11);
      assert.equal(
        Object.keys(hashes).filter((name) => / m\d etcd$/.test(name)).length,
        kinds.filter((kind) => kind === "etcd").length,
      );
    });
  }

  it("raises it for one of two etcds, one of which refused a write that the other applied", async (t) => {
    const cluster = await clusterOf(t, ["quorate", "etcd", "etcd"]);
    const [ours, refuser, other] = cluster.members;
    // Before 3.7 only the member that receives a transaction validates its reads.
    const read = newRequestOp({ request: { kind: "requestRange", value: get("k", { revision: 1_000 }) } });
    const txn = newTxnRequest({ success: [putOp("a", "1"), read] });
    assert.equal(
      await refuser.client.failure(KVService.txn, txn),
      "11 etcdserver: mvcc: required revision is a future revision",
    );
    // Without another write there is no revision at which both have rows that differ.
    await ours.client.ok(KVService.put, put("b", "1"));
    const [{ memberID, alarm }] = await cluster.untilAlarm();
    assert.equal(alarm, AlarmType.CORRUPT);
    // Which one is in the minority depends on what ours did.
    assert.ok([await cluster.idOf(refuser), await cluster.idOf(other)].includes(memberID));
  });

  it("tells etcd from Quorate, also when one replaces the other in place", async (t) => {
    const cluster = await clusterOf(t, ["quorate", "quorate", "etcd"]);
    const [{ ours }, , member] = cluster.members;
    const takeOver = async (kind) => {
      await member.stop();
      member.kind = kind;
      await cluster.boot(member);
    };
    const untilSaid = (text, times) =>
      cluster.wait(`"${text}" ${times} times`, () => (ours.log.split(text).length > times ? true : undefined));
    await untilSaid("members of etcd are in this cluster", 1);
    await takeOver("quorate");
    await untilSaid("no member of etcd is left", 1);
    await takeOver("etcd");
    await untilSaid("members of etcd are in this cluster", 2);
    assert.deepEqual(await cluster.alarms(), []);
  });
});
