/** The revision that --force-new-cluster raises is in no log entry. All members must get it all the same. */
import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { describe, it } from "node:test";
import { assertSameHash, ETCD_RELEASES, getPrefix, LabCluster, pairs, put, SERVER_MAIN } from "@quorate/harness";
import { ClusterService, KVService, newMemberAddRequest } from "@quorate/proto";
import { release } from "../testing/node-release.ts";

const FORCE = "--force-new-cluster";
const JOINERS = [
  { name: "this release", program: [process.execPath, SERVER_MAIN], skip: false },
  { name: "0.7.0", ...release("bb4a519") },
  ...ETCD_RELEASES.map((etcd) => ({ ...etcd, name: `etcd ${etcd.minor}` })),
];

const write = async ({ client }, key) => (await client.ok(KVService.put, put(key, "v"))).header.revision;

async function restart(cluster, member, flags) {
  await member.kill();
  await cluster.boot(member, flags);
  return (await member.ready()).header.revision;
}

describe("server/process-forced-revision", () => {
  for (const { name, program, skip, claim } of JOINERS) {
    it(`gives the raised revision to a new member that runs ${name}`, { skip }, async (t) => {
      const flags = claim === undefined ? [] : [`--advertise-version=${claim}`];
      const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 2 });
      const [survivor, lost] = cluster.members;
      await Promise.all(cluster.members.map((member) => cluster.boot(member, flags)));
      await cluster.leader();
      // The kill comes before the backend commits these, so they are only in the log.
      for (const key of ["k1", "k2"]) await write(survivor, key);
      await lost.kill();
      const raised = await restart(cluster, survivor, [...flags, FORCE]);
      assert.ok(raised > 1e13, `the revision is ${raised}`);
      const joiner = await cluster.place();
      joiner.use(program);
      await survivor.client.ok(ClusterService.memberAdd, newMemberAddRequest({ peerURLs: [joiner.peerUrl] }));
      await cluster.join(joiner, [survivor]);
      await cluster.leader();
      assert.equal(await write(joiner, "k3"), raised + 1);
      assert.deepEqual(pairs((await joiner.client.ok(KVService.range, getPrefix("k"))).kvs), ["k1=v", "k2=v", "k3=v"]);
      await assertSameHash(cluster);
    });
  }

  it("raises the revision on a copy of a forced member's directory, which may be outdated", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [member] = cluster.members;
    const { dataDir } = member.place;
    await restart(cluster, member, [FORCE]);
    await member.stop();
    cpSync(dataDir, `${dataDir}.copy`, { recursive: true, preserveTimestamps: true });
    await cluster.boot(member);
    await member.ready();
    const seen = await write(member, "k");
    assert.ok((await restart(cluster, member, [FORCE, `--data-dir=${dataDir}.copy`])) > seen);
  });

  it("raises nothing while the flag stays set on a member that is alone, and again once it is set anew", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
    const [member] = cluster.members;
    await restart(cluster, member, [FORCE]);
    const written = await write(member, "k");
    assert.ok(written > 1e13, `the revision is ${written}`);
    assert.equal(await restart(cluster, member, [FORCE]), written);
    assert.equal(await restart(cluster, member, []), written);
    assert.ok((await restart(cluster, member, [FORCE])) > written);
  });
});
