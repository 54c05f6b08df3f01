/** Tests a member that starts on its old volume after the others were restored, or one of them was forced. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { get, type LabMember, put, restoreFlags } from "@quorate/harness";
import { KVService, MaintenanceService, newTxnRequest, WatchService } from "@quorate/proto";
import { Ctl } from "../testing/node-ctl.ts";
import { logs, loseVolumes, placeCluster, read } from "../testing/node-restore-from.ts";

const ctl = new Ctl({ ETCDCTL_COMMAND_TIMEOUT: "60s" });
const LOCAL_READ = get("a", { serializable: true });

async function start(t: TestContext) {
  const cluster = await placeCluster(t, 3);
  const members = cluster.members as [LabMember, LabMember, LabMember];
  for (const member of members) await cluster.boot(member);
  for (const member of members) await member.loggedReady();
  await (await cluster.leader()).client.ok(KVService.put, put("a", "old"));
  await cluster.settled();
  return { cluster, members };
}

/** Checks that `status` describes the cluster of `current`, whichever endpoint it gets, and says to stop `old`. */
async function assertAdvice(old: LabMember, current: LabMember): Promise<void> {
  for (const endpoints of [[old], [current, old]]) {
    const { code, out } = await ctl.run("status", `--endpoints=${endpoints.map(({ clientUrl }) => clientUrl)}`);
    assert.match(out, new RegExp(`Error: ${old.clientUrl} runs on a directory of another history`));
    assert.match(out, /--replace/);
    assert.doesNotMatch(out, /network|check the path|no leader|Start .* once/);
    assert.equal(code, 1);
  }
}

describe("cli/process-old-volume", () => {
  it("exits beside a restored quorum with another cluster ID, whether it runs already or starts", async (t) => {
    const { cluster, members } = await start(t);
    const [m1, m2, old] = members;
    const file = join(cluster.root, "saved.db");
    await ctl.run("snapshot", "save", file, `--endpoints=${m1.clientUrl}`);
    await loseVolumes([m1, m2]);
    for (const member of [m1, m2]) {
      await ctl.run(
        "snapshot",
        "restore",
        file,
        ...restoreFlags(member, members),
        "--initial-cluster-token=new",
        "--keep-revisions",
      );
      await cluster.boot(member);
    }
    for (const isRestart of [false, true]) {
      if (isRestart) await cluster.boot(old);
      const { process } = old;
      await cluster.wait("the old member exits", () => old.exitStatus);
      assert.equal((await old.ended()).code, 1);
      assert.match(process.output(), /restored to revision 2 .*keep all of these directories/);
    }
    for (const member of [m1, m2]) assert.deepEqual((await read(member, "a")).found, ["a=old"]);
  });

  it("serves no keys beside a forced member, until its own history has a leader again", async (t) => {
    const { cluster, members } = await start(t);
    const [forced, other, old] = members;
    for (const member of members) await member.stop();
    await cluster.boot(forced, ["--force-new-cluster"]);
    await forced.ready();
    await forced.client.ok(KVService.put, put("a", "forced"));
    await cluster.boot(old);
    await logs(old, /refusing members of another history.*begun by --force-new-cluster/);
    await logs(old, /ready to serve/);
    await old.waitAlive("it refuses a read", () =>
      old.client.ok(KVService.range, LOCAL_READ).then(
        () => undefined,
        ({ message }) => /no leader/.test(message) || undefined,
      ),
    );
    const txn = newTxnRequest({ success: [{ request: { kind: "requestRange", value: LOCAL_READ } }] });
    await assert.rejects(old.client.ok(KVService.txn, txn), /no leader/);
    const snapshot = old.client.stream(MaintenanceService.snapshot);
    snapshot.call.send({});
    for (const { ended } of [snapshot, old.client.stream(WatchService.watch)])
      assert.match((await ended).message, /no leader/);
    for (const path of ["/livez", "/health?serializable=true"])
      assert.equal((await fetch(old.clientUrl + path)).status, 200);
    await assertAdvice(old, forced);

    await cluster.boot(other);
    await old.waitAlive("it serves again", () => old.client.ok(KVService.range, LOCAL_READ).catch(() => undefined));
    assert.deepEqual([(await read(old, "a")).found, (await read(forced, "a")).found], [["a=old"], ["a=forced"]]);
  });
});
