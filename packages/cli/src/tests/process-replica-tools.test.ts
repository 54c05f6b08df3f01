/** Tests the client and the commands against one voter and one read replica. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { startBackup } from "@quorate/backup";
import { gaugeIn } from "@quorate/diagnosis";
import {
  ETCD_RELEASES,
  LabCluster,
  LabMember,
  LabProxy,
  newPlace,
  restoreFlags,
  stateOf,
  urlOf,
} from "@quorate/harness";
import { ClusterService } from "@quorate/proto";
import { startMember } from "@quorate/server";
import { request, until } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

async function withReplica(t: TestContext) {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
  const [voter, replica] = [cluster.members[0]!, await cluster.place()];
  await replica.start([`--join=${voter.clientUrl}`, "--replica"]);
  await replica.loggedReady();
  const db = await cluster.connect({ endpoints: voter.clientUrl });
  await db.put("k", "v");
  await cluster.settled();
  return { cluster, voter, replica, db, ctl: new Ctl({ ETCDCTL_ENDPOINTS: voter.clientUrl }) };
}

async function succeed(ctl: Ctl, ...words: string[]): Promise<string> {
  const { code, out, err } = await ctl.run(...words);
  assert.equal(code, 0, out + err);
  return out + err;
}

async function watchersAt({ place }: LabMember): Promise<number | undefined> {
  return gaugeIn((await request(place.clientPort, "GET", "/metrics")).body, "etcd_debugging_mvcc_watcher_total");
}

describe("cli/process-replica-tools", () => {
  it("shows and maintains a replica, and is not blocked by a frozen or dead one", async (t) => {
    const { cluster, replica, db, ctl } = await withReplica(t);
    assert.match(await succeed(ctl, "status"), /^m2\t.*\treplica\t\S+\t0\t[\s\S]*No problems/m);
    assert.match(await succeed(ctl, "member", "list"), /\tm2\tstarted\treplica\t.*\t0$/m);
    assert.match(await succeed(ctl, "defrag", "--cluster"), /Defragmented m1.*\nDefragmented m2/);
    assert.match((await ctl.run("move-leader", "m2")).err, /read replica, which cannot lead/);
    assert.match((await ctl.run("migrate", "check")).out, /^stop +replica +m2 is a read replica.*member remove/m);
    const there = ctl.with({ ETCDCTL_ENDPOINTS: replica.clientUrl });
    assert.doesNotMatch(await succeed(there, "snapshot", "save", join(cluster.root, "s.db")), /Warning/);

    await cluster.settled();
    replica.process.child.kill("SIGSTOP");
    for (const value of ["1", "2", "3"]) await db.put("k", value);
    const [status, list] = await Promise.all([succeed(ctl, "status"), succeed(ctl, "member", "list")]);
    assert.match(status, /\treplica, unreachable\t-\t3\t[\s\S]*Warning: The read replica m2 cannot be reached/);
    assert.match(list, /\treplica\t.*\t-$/m);
    await replica.kill();
    const { code, out, err } = await ctl.run("defrag", "--cluster");
    assert.equal(code, 0, err);
    assert.match(out, /^Defragmented m1.*\n$/);
    assert.match(err, /^Skipped the read replica m2/m);
  });

  it("serves clients and a proxy, and a watch leaves a frozen replica and returns", async (t) => {
    const { cluster, voter, replica } = await withReplica(t);
    const db = await cluster.connect({ endpoints: voter.clientUrl, preferReplicas: true });
    await until(() => db.endpoints.some(({ isReplica }) => isReplica), "the replica is found");
    const events = db.watch({ key: "k" })[Symbol.asyncIterator]();
    const watchesAt = (member: LabMember, other?: LabMember) =>
      cluster.wait("the watch has moved", async () => {
        const { revision } = await db.put("k", "w");
        assert.equal((await events.next()).value.modRevision, revision);
        return ((await watchersAt(member)) === 1 && (!other || (await watchersAt(other)) === 0)) || undefined;
      });
    await watchesAt(replica, voter);
    replica.process.child.kill("SIGSTOP");
    assert.equal((await db.get("k"))?.text(), "w");
    await watchesAt(voter);
    replica.process.child.kill("SIGCONT");
    await watchesAt(replica, voter);
    await db.close();

    const proxy = await LabProxy.start([`--endpoints=${replica.clientUrl}`], join(cluster.root, "proxy.log"));
    t.after(() => proxy.stop());
    await using embedded = await startMember({ name: "near", flags: { join: voter.clientUrl, replica: true } });
    for (const endpoints of [embedded.clientUrl, urlOf(proxy.port)]) {
      await using client = await cluster.connect({ endpoints });
      await using _lock = await client.lock("lock");
      const next = client.watch({ key: "k" })[Symbol.asyncIterator]().next();
      const { revision } = await client.put("k", "x");
      assert.equal((await next).value.modRevision, revision);
      assert.equal((await client.maintenance.status()).isReplica, true);
      assert.equal(client.endpoints.length, 1);
    }
  });

  it("backs up from a replica until it is cut off, and then advises a restore that works", async (t) => {
    const { cluster, voter, replica, db, ctl } = await withReplica(t);
    const client = await cluster.connect({ endpoints: replica.clientUrl, timeoutMs: 5_000 });
    const backup = await startBackup({ client, dir: join(cluster.root, "backup"), report: () => {} });
    t.after(() => backup.stop());
    await until(() => backup.status().revision > 0, "a snapshot is saved");
    const { revision } = await db.put("k", "last");
    await until(() => backup.status().revision === revision, "the change is saved");
    await voter.kill();
    const lostMs = performance.now();
    const probe = { linearizable: false, history: { knownId: 0n } };
    await cluster.wait(
      "the replica says that it is stale",
      async () => (await replica.client.call(ClusterService.memberList, probe)).response?.isStale || undefined,
    );
    const { code, out } = await ctl.with({ ETCDCTL_ENDPOINTS: replica.clientUrl }).run("status");
    assert.ok(performance.now() - lostMs <= backup.status().ageMs, "the backup confirms no state after the loss");
    await backup.stop();
    assert.equal(code, 1);
    assert.match(out, /0 of 1 voters respond[\s\S]*"Only replicas are left"/);
    assert.doesNotMatch(out, /force-new-cluster/);

    await replica.stop();
    const next = await cluster.place();
    const advised = /quorate (snapshot restore .*)/.exec(out)![1]!.split(" ");
    await succeed(ctl, ...advised.map((word) => word.replace("DIR", replica.place.dataDir)), ...restoreFlags(next));
    await next.serveFor(t);
    assert.equal((await (await cluster.connect({ endpoints: next.clientUrl })).get("k"))?.text(), "last");
  });

  const { program, skip } = ETCD_RELEASES[0]!;
  it("exports to etcd only without replicas, and both ways out work", { skip }, async (t) => {
    const { cluster, voter, replica, db, ctl } = await withReplica(t);
    const exportsAll = async ({ place }: LabMember): Promise<void> => {
      const dataDir = `${place.dataDir}.etcd`;
      await succeed(ctl, "export", "--data-dir", place.dataDir, "--to", dataDir);
      const etcd = await new LabMember({ ...place, dataDir }, "spawned", program).serveFor(t);
      const { members, ...data } = await stateOf(etcd.client);
      assert.deepEqual([members.map(({ name }) => name), data], [[place.name], state]);
    };
    const { members: _, ...state } = await stateOf(voter.client);
    await replica.kill();
    await voter.kill();
    const to = join(cluster.root, "refused");
    const { code, err } = await ctl.run("export", "--data-dir", voter.place.dataDir, "--to", to);
    assert.deepEqual([code, existsSync(join(to, "member"))], [1, false]);
    assert.match(err, /read replicas.*member remove[\s\S]*snapshot restore/);

    const restored = new LabMember(await newPlace(cluster.root, "new"), "spawned");
    await succeed(
      ctl,
      "snapshot",
      "restore",
      join(voter.place.dataDir, "member/snap/db"),
      "--skip-hash-check",
      "--keep-revisions",
      ...restoreFlags(restored),
    );
    await exportsAll(restored);

    await cluster.boot(voter);
    await db.cluster.remove((await db.cluster.members()).find(({ isReplica }) => isReplica)!.id);
    await voter.kill();
    await cluster.boot(voter);
    await db.cluster.members();
    await voter.stop();
    await exportsAll(voter);
  });
});
