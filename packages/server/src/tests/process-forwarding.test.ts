/** A follower forwards writes on the msgapp stream, so that they never delay its responses to heartbeats. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { get, haveEqualHashes, LabCluster, moveLeader, put, STABLE_LEADER, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { ETCD_RELEASES, SlowLink } from "@quorate/testkit";
import { release } from "../testing/node-release.ts";

const LARGE = "x".repeat(1_500_000);
const LEADERS = [
  { name: "this version" },
  { name: "0.6.0", ...release("1466ccf") },
  ...ETCD_RELEASES.map(({ minor, program, skip }) => ({ name: `etcd ${minor}`, program, skip })),
];

/** Starts two of three members, so the leader needs the follower for a quorum. The link is fast at first. */
async function leaderAndFollower(t, { name, program }) {
  const link = new SlowLink({}, t);
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3 });
  const [leader, follower] = cluster.members;
  if (program !== undefined) leader.use(program);
  await cluster.boot(leader, name.startsWith("etcd") ? ["--election-timeout=3000"] : STABLE_LEADER);
  // The leader dials the streams on which the follower writes.
  const listen = `--listen-peer-urls=${urlOf(await link.intercept(follower.place.peerPort))}`;
  await cluster.boot(follower, [...STABLE_LEADER, listen]);
  await moveLeader([leader, follower], leader);
  return { link, leader, follower };
}

describe("server/process-forwarding", { concurrency: true }, () => {
  for (const kind of LEADERS) {
    it(`keeps the quorum while a large write travels to a leader of ${kind.name}`, { skip: kind.skip }, async (t) => {
      const { link, leader, follower } = await leaderAndFollower(t, kind);
      const both = [leader, follower];
      const { header } = await follower.client.ok(KVService.put, put("small", "v"));

      // At this rate the write would take 30 s. A linearizable read needs the follower's response to a heartbeat.
      link.shape = { bytesPerSecond: 50_000 };
      const before = link.carriedBytes;
      const written = follower.client.call(KVService.put, put("large", LARGE));
      await follower.wait("the write is on its way", () => link.carriedBytes > before + 20_000 || undefined);
      for (const { client } of both) assert.equal((await client.ok(KVService.range, get("large"))).count, 0);
      link.shape = {};
      assert.equal((await written).response?.header.raftTerm, header.raftTerm);

      // The same connection now carries appends, and then proposals again.
      for (const next of [follower, leader]) {
        await moveLeader(both, next);
        for (const { client, place } of [...both, ...both]) await client.ok(KVService.put, put(place.name, "v"));
      }
      assert.equal(await haveEqualHashes(both), true);
    });
  }
});
