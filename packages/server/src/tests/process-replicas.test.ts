/** Read replicas on real processes: what they serve, and that the voters do not depend on them. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { createInterface } from "node:readline";
import { pipeline, Readable } from "node:stream";
import { describe, it } from "node:test";
import { idToHex } from "@quorate/base";
import { get, haveEqualHashes, LabCluster, pairs, put, startSteadyLoad, urlOf } from "@quorate/harness";
import { ClusterService, KVService, LeaseService, MaintenanceService, newAlarmRequest } from "@quorate/proto";
import { request } from "@quorate/testkit";
import { alterNewestRow } from "../testing/node-altered-row.ts";
import { addReplica, joinFlag, rolesAt } from "../testing/node-replica.ts";

const alarmsAt = async ({ client }) => (await client.ok(MaintenanceService.alarm, newAlarmRequest())).alarms;
const readiness = async ({ place }) =>
  (await request(place.clientPort, "GET", "/readyz", { timeoutMs: 60_000 })).status;

/** Yields the lines of a watch through the JSON gateway that requires a leader. */
async function* watchAt({ clientUrl }, key) {
  const body = JSON.stringify({ create_request: { key: btoa(key) } });
  const headers = { "Grpc-Metadata-hasleader": "true" };
  const response = await fetch(`${clientUrl}/v3/watch`, { method: "POST", headers, body });
  yield* createInterface({ input: Readable.fromWeb(response.body) });
}

describe("server/process-replicas", () => {
  it("serves every kind of request, is never promoted, and says when it is cut off", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [voter] = cluster.members;
    const replica = await addReplica(cluster);
    await replica.kill();
    await replica.start([joinFlag([voter])]);
    await replica.loggedReady();
    const { client } = replica;
    const watch = watchAt(replica, "a");
    assert.match((await watch.next()).value, /"created":true/);
    await voter.client.ok(KVService.put, put("a", "1"));
    assert.deepEqual(pairs((await client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
    assert.match((await watch.next()).value, /"value":"MQ=="/);
    const { ID } = await client.ok(LeaseService.leaseGrant, { ID: 0n, TTL: 600 });
    await client.ok(KVService.put, { ...put("b", "2"), lease: ID });
    assert.equal((await client.ok(LeaseService.leaseKeepAlive, { ID })).TTL, 600);
    assert.equal((await client.ok(LeaseService.leaseTimeToLive, { ID, keys: true })).keys.length, 1);
    assert.equal(await readiness(replica), 200);

    const { header, isLearner, isReplica } = await replica.ready();
    assert.deepEqual([isLearner, isReplica], [true, true]);
    assert.match(
      await voter.client.failure(ClusterService.memberPromote, { ID: header.memberId }),
      /cannot be promoted/,
    );
    assert.equal((await request(voter.place.peerPort, "POST", `/members/promote/${header.memberId}`)).status, 412);
    assert.equal(await rolesAt(voter), "m1 voter, m2 replica");

    voter.process.child.kill("SIGSTOP");
    assert.match((await watch.next()).value, /no leader/);
    assert.equal(await readiness(replica), 503);
    assert.deepEqual(pairs((await client.ok(KVService.range, get("b", { serializable: true }))).kvs), ["b=2"]);
  });

  it("replaces a voter and repairs another, beside a live and a dead replica", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const [first, damaged, lost] = cluster.members;
    const [live, dead] = [await addReplica(cluster), await addReplica(cluster)];
    await dead.kill();
    const writes = startSteadyLoad([live.client], "w/", 20);
    t.after(() => writes.stop());

    await lost.kill();
    rmSync(lost.place.dataDir, { recursive: true });
    await lost.start([joinFlag([first]), "--replace"]);
    await lost.logged("joined the cluster as a voter");
    await damaged.stop();
    await alterNewestRow(damaged);
    await cluster.boot(damaged);
    await damaged.logged("repaired the backend");
    await damaged.loggedReady();

    await writes.stop();
    await cluster.settled();
    assert.ok(writes.acknowledged > 0);
    for (const member of cluster.running) {
      assert.equal(await rolesAt(member), "m1 voter, m2 voter, m3 voter, m4 replica, m5 replica");
      assert.deepEqual(await writes.lostWrites(member.client), []);
    }
    assert.deepEqual(await alarmsAt(first), []);
  });

  it("raises no alarm for its quota or its data, and repairs itself or exits", async (t) => {
    const flags = ["--compact-hash-check-time=300ms"];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 2, flags });
    const [voter] = cluster.members;
    const large = put("large", "x".repeat(200_000));
    await voter.client.ok(KVService.put, large);
    const replica = await addReplica(cluster, ["--quota-backend-bytes=100000"]);
    await replica.client.ok(KVService.put, large);
    const diverge = async (key, ...more) => {
      await replica.client.ok(KVService.put, put(key, "value"));
      await replica.stop();
      await alterNewestRow(replica);
      await replica.start([...flags, "--feature-gates=InitialCorruptCheck=false", ...more]);
      await replica.loggedReady();
      const { header } = await voter.client.ok(KVService.put, put("later", "value"));
      await voter.client.ok(KVService.compact, { revision: header.revision, physical: true });
    };

    await diverge("first");
    await replica.logged("repaired the backend");
    // At a compacted revision, only the members that ran the compaction return its stored hash.
    await voter.client.ok(KVService.put, put("last", "value"));
    assert.equal(await cluster.wait("all serve", () => haveEqualHashes(cluster.members)), true);
    await diverge("second", "--auto-repair=false");
    await replica.logged("this read replica has other data than the voters");
    assert.deepEqual(await replica.ended(), { code: 1, signal: null });
    assert.deepEqual(await alarmsAt(voter), []);
  });

  it("gives up the snapshot for a replica that freezes, and sends the next one", async (t) => {
    const flags = ["--snapshot-count=5", "--snapshot-catchup-entries=1"];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags });
    const [voter] = cluster.members;
    for (let i = 0; i < 10; i++) await voter.client.ok(KVService.put, put(`k${i}`, "value"));
    const frozen = await cluster.place();
    const relay = await startFreezingRelay(t, frozen);
    await frozen.start([joinFlag([voter]), "--replica", `--initial-advertise-peer-urls=${relay.url}`]);
    await frozen.waitAlive("its snapshot begins", () => relay.hasFrozen || undefined);
    const next = await addReplica(cluster);
    const nextId = idToHex((await next.ready()).header.memberId);
    const [before, after] = voter.log.split("aborting the snapshot for a read replica");
    const sent = new RegExp(`sending database snapshot at index \\d+ to ${nextId}`);
    assert.doesNotMatch(before, sent);
    assert.match(after, sent);
  });
});

/** Relays a member's peer port, and stops its process just before a snapshot reaches it. */
async function startFreezingRelay(t, member) {
  const relay = { url: "", hasFrozen: false };
  const server = createServer((socket) => {
    socket.on("data", (chunk) => {
      if (chunk.includes("POST /raft/snapshot")) relay.hasFrozen = member.process.child.kill("SIGSTOP");
    });
    pipeline(socket, connect(member.place.peerPort, "127.0.0.1"), socket, () => {});
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  relay.url = urlOf(server.address().port);
  return relay;
}
