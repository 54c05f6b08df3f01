/** `quorate queue`, and a queue with jobs in every state after each command that moves keys to another cluster. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { before, describe, it } from "node:test";
import { startBackup } from "@quorate/backup";
import { ETCD_RELEASES, LabCluster, restoreFlags, suiteCluster } from "@quorate/harness";
import { spawnLogged, tempFolder } from "@quorate/testkit";
import { Ctl } from "../testing/node-ctl.ts";

const [ETCD] = ETCD_RELEASES;
const LAB = { mode: "spawned", size: 1, flags: ["--heartbeat-interval=20", "--election-timeout=200"] };
const PATIENT = { timeoutMs: 60_000, connectTimeoutMs: 60_000 };
const LONG = { ttl: 600 };

const ctlOf = (cluster) => new Ctl({ ETCDCTL_ENDPOINTS: cluster.clientUrls.join(), ETCDCTL_COMMAND_TIMEOUT: "60s" });

async function output(running) {
  const { code, out, err } = await running;
  assert.equal(code, 0, err);
  return out;
}

/** Leaves one job in each state, whose ID and value are that state, and no consumer that could end the delay. */
async function fill(cluster, name) {
  const [db, consumer] = [await cluster.connect(PATIENT), await cluster.connect(PATIENT)];
  // The revisions are then higher than any that a new cluster reaches in this test.
  await Promise.all(Array.from({ length: 200 }, () => db.put("padding", "")));
  const queue = db.queue(name);
  await queue.push("failed", { id: "failed" });
  const worker = consumer.queue(name).work(() => Promise.reject(new Error("no\nway")), { ...LONG, attempts: 1 });
  await cluster.wait("the job has failed", async () => (await queue.counts()).failed || undefined);
  await worker.close();
  for (const id of ["running", "waiting"]) await queue.push(id, { id });
  (await consumer.queue(name).take(LONG)).detach();
  await consumer.close();
  await queue.push("delayed", { id: "delayed", delayMs: 1_000 });
  return db;
}

async function assertSurvived(cluster) {
  const db = await cluster.connect(PATIENT);
  const queue = db.queue("q");
  assert.deepEqual(await queue.counts(), { waiting: 1, running: 1, delayed: 1, failed: 1 });
  for (const id of ["failed", "running", "waiting", "delayed"]) await queue.push("duplicate", { id });
  await queue.push("new");
  assert.equal(await queue.retry("failed"), true);
  // This stands for the end of the claim's TTL.
  for await (const { lease } of db.list({ prefix: "q/claims/" })) if (lease) await db.leases.revoke(lease);
  const runs = [];
  const worker = queue.work((job) => runs.push(`${job.text()} ${job.attempt}`), LONG);
  await cluster.wait("all have run", async () => (runs.length === 5 && !(await db.get("q/clock"))) || undefined);
  await worker.close();
  assert.deepEqual(
    runs.filter((run) => run !== "delayed 1"),
    ["failed 1", "running 2", "waiting 1", "new 1"],
  );
  assert.equal(await db.count({ prefix: "q/" }), 0);
  await cluster.wait("no lease is left", async () => (await db.leases.list()).length === 0 || undefined);
}

describe("cli/process-queue", () => {
  it("shows the jobs, and retries or removes failed ones", async (t) => {
    const cluster = await LabCluster.startFor(t, LAB);
    const run = (...words) => ctlOf(cluster).run("queue", ...words);
    for (const name of ["a", "b"]) await fill(cluster, name);
    assert.equal(await output(run("status", "a")), "waiting\t1\nrunning\t1\ndelayed\t1\nfailed\t1\n");
    const lines =
      /^waiting\twaiting\t0\t.*\nrunning\trunning\t1\t.*\ndelayed\tdelayed\t0\t[01]s.*\nfailed.*no\\nway\tfailed\n$/;
    assert.match(await output(run("list", "a")), lines);
    const failed = { id: "failed", state: "failed", value: "failed", attempts: 1, error: "Error: no\nway" };
    assert.deepEqual(JSON.parse(await output(run("list", "a", "--state=failed", "--json"))), failed);
    assert.match((await run("remove", "a")).err, /either the IDs/);
    assert.deepEqual(await run("retry", "a", "failed", "waiting"), {
      code: 1,
      out: "1\n",
      err: "There is no failed job waiting.\n",
    });
    assert.equal(await output(run("remove", "b", "--all")), "1\n");
    assert.equal(await output(run("cancel", "b", "waiting")), "1\n");
    assert.equal((await run("cancel", "b", "running")).code, 1);
    for (const [name, waiting] of [
      ["a", 2],
      ["b", 0],
    ])
      assert.deepEqual(JSON.parse(await output(run("status", name, "--json"))), {
        waiting,
        running: 1,
        delayed: 1,
        failed: 0,
      });
  });

  describe("a queue survives", { concurrency: 3 }, () => {
    const source = suiteCluster(LAB);
    const folder = tempFolder();
    const [dir, snapshot] = [join(folder, "backup"), join(folder, "snapshot.db")];
    let keys = 0;

    before(async () => {
      const backup = await startBackup({ client: await source.connect(PATIENT), dir });
      await backup.saved(1);
      const { count, revision } = await (await fill(source, "q")).range({ prefix: "q/" });
      keys = count;
      await backup.saved(revision);
      await backup.stop();
      await output(ctlOf(source).run("snapshot", "save", snapshot));
    });

    it("dump and load", async (t) => {
      const target = await LabCluster.startFor(t, LAB);
      await output(ctlOf(target).pipe(await output(ctlOf(source).run("dump", "q/")), "load"));
      await assertSurvived(target);
    });

    it("backup restore --prefix", async (t) => {
      const target = await LabCluster.startFor(t, LAB);
      await output(ctlOf(target).run("backup", "restore", dir, "--prefix=q/", "--yes"));
      await assertSurvived(target);
    });

    for (const [command, from] of Object.entries({ backup: dir, snapshot })) {
      it(`${command} restore`, async (t) => {
        const target = await LabCluster.placeFor(t, LAB);
        await output(new Ctl({}).run(command, "restore", from, ...restoreFlags(target.members[0])));
        await target.bootAll();
        await assertSurvived(target);
      });
    }

    it("etcdctl make-mirror, which drops leases", { skip: ETCD.skip }, async (t) => {
      const target = await LabCluster.startFor(t, LAB);
      const words = [`--endpoints=${source.clientUrls[0]}`, "--dial-timeout=60s", "make-mirror", "--prefix=q/"];
      const mirror = spawnLogged([`${ETCD.program[0]}ctl`, ...words, target.clientUrls[0]], join(folder, "mirror.log"));
      const db = await target.connect(PATIENT);
      await target.wait("all keys are there", async () => (await db.count()) === keys || undefined);
      await mirror.stop("SIGKILL");
      await assertSurvived(target);
    });

    it("export to etcd", { skip: ETCD.skip }, async (t) => {
      const cluster = await LabCluster.startFor(t, LAB);
      const [member] = cluster.members;
      await (await fill(cluster, "q")).close();
      await member.stop();
      const to = join(folder, "exported");
      await output(new Ctl({}).run("export", "--data-dir", member.place.dataDir, "--to", to));
      member.use(ETCD.program);
      await cluster.boot(member, [`--data-dir=${to}`]);
      await assertSurvived(cluster);
    });
  });
});
