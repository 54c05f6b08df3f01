/** Members join and restart while the cluster version is below what the running members claim. */
import assert from "node:assert/strict";
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabCluster, restoreFlags, SERVER_MAIN } from "@quorate/harness";
import { DowngradeAction, MaintenanceService } from "@quorate/proto";
import { commandOutput, request } from "@quorate/testkit";

const SNAPSHOT_35 = join(import.meta.dirname, "../../../../testdata/etcd/snapshot-save-3.5.30.db");
const AS_37 = ["--advertise-version=3.7.1"];
/** With the check, each change of the membership waits until the members have been connected for five seconds. */
const NO_WAIT = "--strict-reconfig-check=false";

const versionsOf = async ({ place }) => JSON.parse((await request(place.peerPort, "GET", "/version")).body);

function untilVersion(cluster, version) {
  return cluster.wait(`the cluster has version ${version}`, async () => {
    const all = await Promise.all(cluster.running.map(versionsOf));
    return all.every(({ etcdcluster }) => etcdcluster === version) || undefined;
  });
}

/** Restores and starts two members of three, so the cluster version cannot rise. */
async function restoredAs37(t) {
  const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 3 });
  for (const member of cluster.members.slice(0, 2)) {
    const flags = [...restoreFlags(member, cluster.members), "--keep-revisions"];
    await commandOutput(process.execPath, [SERVER_MAIN, "snapshot", "restore", SNAPSHOT_35, ...flags]);
    await member.start([...AS_37, NO_WAIT]);
  }
  await cluster.leader();
  return cluster;
}

/** Replaces the third member, and returns its claim. */
async function replaceThird({ members: [first, , third] }, flags = []) {
  rmSync(third.place.dataDir, { recursive: true, force: true });
  await third.start([`--join=${first.clientUrl}`, "--replace", ...flags]);
  await third.logged("joined the cluster as a voter");
  return (await versionsOf(third)).etcdserver;
}

describe("cli/process-join-versions", () => {
  for (const flags of [AS_37, []]) {
    it(`replaces a member after a restore from 3.5 as 3.7, with ${flags[0] ?? "no flag"}`, async (t) => {
      const cluster = await restoredAs37(t);
      assert.equal(await replaceThird(cluster, flags), "3.7.1");
      await untilVersion(cluster, "3.7.0");
      const [first] = cluster.members;
      await first.stop();
      await first.start(flags);
      assert.equal(existsSync(join(first.place.dataDir, "member/restored-version")), false);
    });
  }

  it("joins with the lower version during a downgrade, and with the higher one once it is cancelled", async (t) => {
    const flags = ["--advertise-version=3.6.14", NO_WAIT];
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 3, flags });
    const downgrade = async (action) =>
      (await cluster.leader()).client.ok(MaintenanceService.downgrade, { action, version: "3.5" });
    await untilVersion(cluster, "3.6.0");
    await downgrade(DowngradeAction.ENABLE);
    await untilVersion(cluster, "3.5.0");
    await cluster.members[2].stop();
    assert.equal(await replaceThird(cluster), "3.5.30");
    await cluster.members[2].stop();
    await downgrade(DowngradeAction.CANCEL);
    assert.equal(await replaceThird(cluster), "3.6.14");
    await untilVersion(cluster, "3.6.0");
  });

  it("lets no member skip again after the restored cluster has gone back to 3.5", async (t) => {
    const cluster = await restoredAs37(t);
    const [a, b] = cluster.members;
    await (await cluster.connect({ endpoints: a.clientUrl, sync: false })).put("a", "1");
    await cluster.dispose();
    await Promise.all([a.start([]), b.start([])]);
    await a.stop();
    await assert.rejects(a.start(AS_37), /more than one minor version/);
  });
});
