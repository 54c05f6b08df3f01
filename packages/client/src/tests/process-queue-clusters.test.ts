/** Queues beside the client of 0.6.0, through restarts and restores, and what they write to the raft log. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { after, before, describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { AlarmAction, AlarmType, MaintenanceService } from "@quorate/proto";
import { findInstalled, notInstalled, waitUntil } from "@quorate/testkit";
import { PATIENT, Restorable } from "../testing/node-restorable.ts";
import { collect, failsWith, LONG, PATIENT_MS, times } from "../testing/node-suite.ts";
import { connect } from "../transport/node-connect.ts";

const RELEASED = findInstalled("quorate-1466ccf/dist/client.js");
const withRelease = { skip: !RELEASED && notInstalled("earlier release", "releases") };
const HOUR_MS = 3_600_000;

const eventually = (what, check) => waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);

describe("client/queue-clusters", () => {
  let cluster: Restorable;
  before(async () => {
    cluster = await Restorable.start({ mode: "spawned" }, ["--auto-disarm-nospace=false"]);
  });
  after(() => cluster.stop());

  /** The tests share the server, so each has a namespace of its own. */
  async function open(t, options = {}, connectWith = connect) {
    const db = await connectWith({ ...PATIENT, endpoints: [cluster.endpoint], namespace: `${t.name}/`, ...options });
    t.after(() => db.close({ force: true }));
    return db;
  }

  // This test counts the entries and leases of the whole server, so it comes first.
  it("writes at most 8 entries for a job with 50 idle clients, and none for a poll", async (t) => {
    const [db, ...others] = await Promise.all(times(51, () => open(t)));
    const index = async () => Number((await cluster.member.status()).raftIndex);
    const isIdle = async () => (await db.count({ prefix: "q/waiters/" })) === 50 && (await db.count()) === 50;
    const workers = others.map((other) => other.queue("q").work(() => {}, LONG));
    await eventually("all are in line", isIdle);
    const atRest = await index();
    await failsWith("Timeout", db.queue("q").take({ timeoutMs: 200 }));
    assert.equal(await index(), atRest);
    const costs = [];
    for (let i = 0; i < 11; i++) {
      const before = await index();
      await db.queue("q").push("job");
      await eventually("the job is done", isIdle);
      costs.push((await index()) - before);
    }
    // A stall of the machine looks like a paused worker, and then others step in.
    assert.ok(costs.sort((a, b) => a - b)[5] <= 8, costs.join());
    await Promise.all(workers.map((worker) => worker.close()));
    assert.deepEqual([await db.count(), await db.leases.list()], [0, []]);
  });

  it("runs the jobs that 0.2.0 and 0.2.1 have left, and removes a stray count", async (t) => {
    const db = await open(t);
    const sample = new URL("../../../../testdata/released/queue-f6a19aa.json", import.meta.url);
    for (const [key, value] of Object.entries(JSON.parse(readFileSync(sample, "utf8")))) await db.put(key, value);
    // A consumer of 0.2.0 deleted only the job that it had finished.
    await db.put("q/tries/0000000000000002-11ktyi78lccc0-00", "1");
    const runs = [];
    const worker = db.queue("q").work((job) => void runs.push(`${job.text()} ${job.attempt}`), LONG);
    await eventually("no count is left", async () => (await db.count({ prefix: "q/tries/" })) === 0);
    await eventually("all have run", () => runs.length === 3);
    await worker.close();
    assert.deepEqual([runs, await db.count()], [["moved 2", "a 1", "b 1"], 0]);
  });

  it("shares a queue with producers and consumers of 0.6.0", withRelease, async (t) => {
    const db = await open(t);
    const oldDb = await open(t, {}, (await import(pathToFileURL(RELEASED).href)).connect);
    const [queue, old] = [db.queue("q"), oldDb.queue("q")];
    const finish = async (from) => {
      const job = await from.take(LONG);
      await job.ack();
      return job.text();
    };
    await old.push("bad");
    const failing = queue.work(() => Promise.reject(new Error("no")), { ...LONG, attempts: 1 });
    await eventually("it has failed", async () => (await queue.counts()).failed);
    await failing.close();
    await queue.push("late", { delayMs: HOUR_MS });
    const kept = await db.count();

    await queue.push("a", { id: "one" });
    await old.push("b");
    await (await queue.take(LONG)).release();
    assert.equal(await finish(old), "a");
    await queue.push("c", { id: "one" });
    assert.deepEqual([await finish(queue), await finish(old)], ["b", "c"]);

    const values = times(60, (i) => `${100 + i}`);
    await Promise.all(values.map((value, i) => (i % 2 === 0 ? old.push(value) : queue.push(value, { id: value }))));
    const done = [];
    const consume = async (from) => {
      for (let i = 0; i < 15; i++) done.push(await finish(from));
    };
    await Promise.all([old, queue, old, queue].map(consume));
    assert.deepEqual(done.sort(), values);
    assert.equal(await db.count(), kept);
  });

  it("lets a producer push with a permission only for jobs/, and ends a worker without one", async (t) => {
    const { auth } = await open(t, { namespace: undefined });
    await auth.roles.add("ann");
    await auth.roles.grant("ann", "readwrite", { prefix: `${t.name}/q/jobs/` });
    for (const user of ["root", "ann"])
      await auth.users.add(user, "secret").then(() => auth.users.grantRole(user, user));
    await auth.enable();
    t.after(() => cluster.asRoot((root) => root.auth.disable()));
    const queue = (await open(t, { user: "ann", password: "secret" })).queue("q");
    await queue.push("job");
    await failsWith("PermissionDenied", queue.work(assert.fail).closed);
  });

  it("cancels waiting and delayed jobs, but not a running one", async (t) => {
    const db = await open(t);
    const queue = db.queue("q");
    await queue.push("running");
    const job = await queue.take(LONG);
    for (const options of [{}, { id: "a" }, { delayMs: HOUR_MS }, { id: "a", delayMs: HOUR_MS }]) {
      const id = await queue.push("unwanted", options);
      assert.deepEqual([await queue.cancel(id), await queue.cancel(id)], [true, false]);
    }
    assert.equal(await queue.cancel(job.id), false);
    await job.ack();
    const worker = queue.work(assert.fail, LONG);
    await eventually("the clock is removed", async () => (await db.get("q/clock")) === undefined);
    await worker.close();
    assert.equal(await db.count(), 0);
  });

  it("keeps the causes of an error", async (t) => {
    const queue = (await open(t)).queue("q");
    const refused = new Error("ECONNREFUSED");
    refused.cause = new TypeError("fetch failed", { cause: new AggregateError([refused]) });
    await queue.push("job");
    const worker = queue.work(() => Promise.reject(refused.cause), { ...LONG, attempts: 1 });
    await eventually("it has failed", async () => (await queue.counts()).failed);
    await worker.close();
    const [{ error }] = await collect(queue.list("failed"));
    assert.equal(error, "TypeError: fetch failed\ncaused by AggregateError\ncaused by Error: ECONNREFUSED");
  });

  it("refuses pushes at the quota, and still finishes jobs", async (t) => {
    const db = await open(t);
    const queue = db.queue("q");
    await queue.push("a");
    const job = await queue.take(LONG);
    const alarm = (action) =>
      cluster.member.client.ok(MaintenanceService.alarm, { action, memberID: 1n, alarm: AlarmType.NOSPACE });
    await alarm(AlarmAction.ACTIVATE);
    t.after(() => alarm(AlarmAction.DEACTIVATE));
    await assert.rejects(queue.push("b", { id: "b" }), { reason: "NoSpace" });
    await db.transact((tx) => tx.ack(job));
    assert.equal(await db.count(), 0);
  });

  it("continues a delay after an election, and after a restore of an earlier state", async (t) => {
    const db = await open(t);
    const queue = db.queue("q");
    const clock = async () => (await db.get("q/clock")).json();
    await queue.push("late", { delayMs: HOUR_MS });
    const seen = [(await clock()).lease];
    await cluster.save();
    const done = [];
    queue.work((job) => done.push(job.text()), LONG);
    await queue.push("soon", { delayMs: 2_000 });
    await eventually("some time has passed", () => done.length);
    for (const fault of [() => cluster.restart(), () => cluster.restore()]) {
      await fault();
      await eventually("the clock runs again", async () => !seen.includes((await clock()).lease));
      const { lease, start } = await clock();
      seen.push(lease);
      assert.ok(start >= 3, `it has started at ${start}`);
    }
    assert.ok((await collect(queue.list("delayed")))[0].delayMs <= HOUR_MS - 3_000);
  });

  it("makes up for a backup's age if a new client is back first, and only for the jobs of the backup", async (t) => {
    const db = await open(t);
    const queues = [db.queue("q"), db.queue("q")];
    const hoursLeft = async (queue) =>
      (await collect(queue.list("delayed"))).map((job) => `${job.text()} ${Math.round(job.delayMs / HOUR_MS)}`);
    await queues[0].push("due", { delayMs: HOUR_MS });
    await Promise.all(times(40, () => queues[0].push("old", { delayMs: 5 * HOUR_MS })));
    await cluster.save();
    // Two hours pass, and both queues read that time.
    await db.update("q/clock", (clock) => JSON.stringify({ ...clock.json(), start: 7_200 }));
    for (const queue of queues) assert.deepEqual(await hoursLeft(queue), ["due 0", ...times(40, () => "old 3")]);
    await cluster.restore();
    await cluster.asRoot((other) => other.namespace(`${t.name}/`).queue("q").push("new", { delayMs: HOUR_MS }));

    const done = [];
    // Workers with different TTLs share nothing, so each of them tries to move the timers.
    const workers = queues.map((queue, i) => queue.work((job) => done.push(job.text()), { ttl: LONG.ttl + i }));
    await eventually("the job that was due has run", () => done.length);
    await eventually("all timers are moved", async () => !(await hoursLeft(queues[0])).includes("old 5"));
    await Promise.all(workers.map((worker) => worker.close()));
    assert.deepEqual(done, ["due"]);
    assert.deepEqual(await hoursLeft(queues[0]), ["new 1", ...times(40, () => "old 3")]);
  });
});
