/** A first start in which the peer URL of another founder leads to a restored member with other IDs. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { LabCluster, restoreFlags, SERVER_MAIN } from "@quorate/harness";
import { commandOutput } from "@quorate/testkit";

const SNAPSHOT = join(import.meta.dirname, "../../../../testdata/etcd/snapshot-save-3.5.30.db");

/** Runs a restored member at the port of the third founder. */
async function besideRestored(t, flagsOf) {
  const cluster = await LabCluster.placeFor(t, { mode: "inside", size: 3 });
  const third = cluster.members[2];
  const flags = [...flagsOf(third, cluster.members), "--initial-cluster-token=other", "--keep-revisions"];
  await commandOutput(process.execPath, [SERVER_MAIN, "snapshot", "restore", SNAPSHOT, ...flags]);
  await third.start([]);
  return cluster;
}

describe("cli/process-restored-neighbour", () => {
  it("starts if a member of an unrelated cluster only has the address", async (t) => {
    const cluster = await besideRestored(t, (third) =>
      restoreFlags(third).map((flag) => flag.replace("127.0.0.1", "localhost")),
    );
    const [a, b] = cluster.members;
    for (const member of [a, b]) await cluster.boot(member);
    const db = await cluster.connect({ endpoints: a.clientUrl, sync: false });
    await db.put("a", "1");
    assert.equal(await db.count(), 1);
  });

  it("advises a restore if the restored cluster expects this member", async (t) => {
    const cluster = await besideRestored(t, restoreFlags);
    await assert.rejects(cluster.boot(cluster.members[0]), /restore its data directory from the same file/);
  });

  it("names the URL of a founder that was restored without this member", async (t) => {
    const cluster = await besideRestored(t, (third) => restoreFlags(third));
    const [a, , third] = cluster.members;
    await assert.rejects(cluster.boot(a), new RegExp(`${third.peerUrl} belongs to.*--join.*--initial-cluster`));
  });
});
