/** After a downgrade, the older etcd starts in a member's directory. */
import assert from "node:assert/strict";
import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { ETCD_RELEASES, get, LabCluster, LabMember, pairs, put } from "@quorate/harness";
import { DowngradeAction, KVService, MaintenanceService } from "@quorate/proto";

const stateOf = ({ running }) => running.server.member.machine.parts.cluster;

/** Returns a cluster of one member, which was stopped as soon as its version had fallen. */
async function downgraded(t: TestContext, from: string, to: string): Promise<LabCluster> {
  const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 1 });
  const member = cluster.members[0]!;
  // A snapshot waits for a commit of the backend, so with this interval only the stop can save it.
  await member.start([`--advertise-version=${from}`, "--backend-batch-interval=1h"]);
  await member.running.server.ready;
  await member.client.ok(KVService.put, put("a", "1"));
  await member.client.ok(MaintenanceService.downgrade, { action: DowngradeAction.ENABLE, version: to });
  await member.wait("the version falls", () => stateOf(member).version === `${to}.0` || undefined);
  await member.stop();
  return cluster;
}

async function assertServes(cluster: LabCluster, program: readonly string[]): Promise<void> {
  const etcd = new LabMember(cluster.members[0]!.place, "spawned", program);
  cluster.members.push(etcd);
  await etcd.start([]);
  await etcd.ready();
  assert.deepEqual(pairs((await etcd.client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
  await etcd.client.ok(KVService.put, put("b", "2"));
}

function removeSnapshots({ place }: LabMember): void {
  const folder = join(place.dataDir, "member/snap");
  for (const name of readdirSync(folder)) if (name.endsWith(".snap")) rmSync(join(folder, name));
}

describe("server/way-back", { concurrency: true }, () => {
  for (const [i, { minor, program, skip }] of ETCD_RELEASES.slice(0, -1).entries()) {
    it(`starts etcd ${minor} after a stop right after the downgrade`, { skip }, async (t) => {
      await assertServes(await downgraded(t, ETCD_RELEASES[i + 1]!.claim, minor), program!);
    });
  }

  const { program, skip } = ETCD_RELEASES.find(({ minor }) => minor === "3.6")!;
  it("makes up for a snapshot that a crash or an earlier release has left out", { skip }, async (t) => {
    const cluster = await downgraded(t, "3.7.1", "3.6");
    const member = cluster.members[0]!;
    // The first start is during the downgrade, and the second after its end.
    for (let start = 0; start < 2; start++) {
      removeSnapshots(member);
      const { length } = member.log;
      await member.start([]);
      await member.wait("a snapshot", () => member.log.includes("saved snapshot", length) || undefined);
      await member.wait("the downgrade ends", () => stateOf(member).downgradeTo === undefined || undefined);
      await member.stop();
    }
    await assertServes(cluster, program!);
  });
});
