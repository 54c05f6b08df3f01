/** Workers, delays, IDs, transactions and lost jobs. Each test has a namespace of its own, so they wait together. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { until, waitUntil } from "@quorate/testkit";
import { compare, op } from "../api.ts";
import { Relay } from "../testing/node-relay.ts";
import {
  collect,
  failsWith,
  fired,
  forEachTarget,
  LONG,
  PATIENT_MS,
  sharedServer,
  times,
} from "../testing/node-suite.ts";

const eventually = (what, check) => waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);
const keysOf = async (db) => (await db.range({ prefix: "" })).entries.map(({ key }) => key);
const counted = (queue, state, n) => eventually(`${n} are ${state}`, async () => (await queue.counts())[state] === n);
const listed = async (queue, state) =>
  (await collect(queue.list(state))).map((job) => [job.text(), job.attempts, job.error]);

forEachTarget("client/queues", (target) => {
  // A full batch of claims has more operations.
  const server = sharedServer(target, ["--max-txn-ops=20"]);

  async function open(t, options?) {
    const db = await server.connect(t, { namespace: `${t.name}/`, ...options });
    return { db, queue: db.queue("q") };
  }

  async function relayed(t) {
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    return { relay, ...(await open(t, { endpoints: [relay.url], sync: false })) };
  }

  describe("together", { concurrency: true }, () => {
    it("delays a failing job, and keeps it with its error", async (t) => {
      const { db, queue } = await open(t);
      const [runs, errors] = [[], []];
      const id = await queue.push("bad");
      await queue.push("good");
      const handler = (job) => {
        runs.push(`${job.text()} ${job.attempt}`);
        if (job.text() === "good") return;
        job.value.fill(0);
        throw new Error("no");
      };
      const worker = queue.work(handler, { ...LONG, attempts: 2, onError: (_, job) => errors.push(job.id) });
      await counted(queue, "failed", 1);
      await eventually("the clock is gone", async () => runs.length === 3 && !(await db.get("q/clock")));
      await worker.close();
      assert.deepEqual(
        [runs.toSorted(), errors],
        [
          ["bad 1", "bad 2", "good 1"],
          [id, id],
        ],
      );
      assert.deepEqual(await listed(queue, "failed"), [["bad", 2, "Error: no"]]);
      assert.deepEqual([await queue.retry(id), await queue.retry(id), await queue.remove(id)], [true, false, false]);
      const job = await queue.take(LONG);
      assert.deepEqual([job.id, job.attempt, job.key], [id, 1, `q/jobs/${id}`]);
      await job.ack();
      assert.deepEqual(await keysOf(db), []);
    });

    it("runs the next job while one that hangs waits for its next attempt", async (t) => {
      const { db, queue } = await open(t);
      await Promise.all([queue.push("a"), queue.push("b")]);
      const jobs = [];
      queue.work((job) => new Promise(() => jobs.push(job)), { ...LONG, timeoutMs: 20, backoff: () => 3_600_000 });
      await counted(queue, "delayed", 2);
      assert.equal(await fired(jobs[0].signal), "Timeout");
      await failsWith("GuardFailed", db.put("k", "", { guard: jobs[0].guard }));
      assert.deepEqual((await listed(queue, "delayed"))[0], ["a", 1, "ClientError: the job did not end within 20 ms"]);
    });

    it("counts a lost job as an attempt, also if its handler returns", async (t) => {
      const { db, queue } = await open(t);
      await queue.push("a", { id: "one" });
      const harms = [(job) => db.leases.revoke(job.lease), () => db.delete({ prefix: "q/claims/" })];
      const reasons = [];
      const handler = async (job) => {
        await harms[job.attempt - 1](job);
        reasons.push(await fired(job.signal));
      };
      const worker = queue.work(handler, { ...LONG, attempts: 2, backoff: 0 });
      await counted(queue, "failed", 1);
      await worker.close();
      assert.deepEqual(reasons, ["LockLost", "LockLost"]);
      assert.match((await listed(queue, "failed")).join(), /^a,2,the last attempt ended without a result/);
      await queue.push("duplicate", { id: "one" });
      assert.deepEqual([await queue.remove("one"), await keysOf(db)], [true, []]);
    });

    it("finishes the running jobs when it is closed, and takes no more", async (t) => {
      const { db, queue } = await open(t);
      await Promise.all(times(31, (i) => queue.push(`${i}`)));
      const [stop, finishers] = [new AbortController(), []];
      const handler = () => new Promise((finish) => finishers.push(finish));
      const { closed } = queue.work(handler, { ...LONG, concurrency: 30, signal: stop.signal });
      await until(() => finishers.length === 30, "all slots are busy", PATIENT_MS);
      assert.deepEqual(await queue.counts(), { waiting: 1, running: 30, delayed: 0, failed: 0 });
      stop.abort();
      for (const finish of finishers) finish();
      await closed;
      assert.deepEqual([await listed(queue, "waiting"), await db.count()], [[["30", 0, undefined]], 1]);
    });

    it("ends a worker with its client", async (t) => {
      const [{ db, queue }, other] = [await open(t), await open(t)];
      const worker = queue.work(() => {}, LONG);
      await eventually("it is in line", () => db.count());
      await Promise.all([db.close(), worker.closed]);
      assert.deepEqual(await keysOf(other.db), []);
      await failsWith("Closed", queue.take());
    });

    it("never ends a delay early, and survives the loss of its clock", async (t) => {
      const { db, queue } = await open(t);
      const startMs = performance.now();
      await queue.push("late", { delayMs: 2_000 });
      await db.leases.revoke(BigInt(`0x${(await db.get("q/clock")).json().lease}`));
      await queue.push("much later", { delayMs: 3_600_000 });
      await db.delete("q/clock");
      assert.equal((await queue.take(LONG)).text(), "late");
      assert.ok(performance.now() - startMs >= 2_000);
      assert.deepEqual(await listed(queue, "delayed"), [["much later", 0, undefined]]);
    });

    it("keeps one job for an ID until it is done", async (t) => {
      const { db, queue } = await open(t);
      const id = "ü/=1";
      assert.deepEqual(await Promise.all(times(4, () => queue.push("a", { id }))), [id, id, id, id]);
      const job = await queue.take(LONG);
      const again = { success: [op.push(queue, "b", { id })] };
      assert.deepEqual([job.id, (await db.txn(again)).results], [id, [{ id, isDuplicate: true }]]);
      await failsWith("InvalidArgument", db.txn({ success: [...again.success, op.ack(job)] }));
      await job.ack();
      assert.deepEqual([await keysOf(db), (await db.txn(again)).results], [[], [{ id, isDuplicate: false }]]);
      await failsWith("GuardFailed", queue.push("c", { guard: job.guard }));
      assert.deepEqual(await listed(queue, "waiting"), [["b", 0, undefined]]);
    });

    it("pushes and acknowledges in the transactions of any namespace", async (t) => {
      const { db } = await open(t);
      const [queue, data] = [db.namespace("a/").queue("q"), db.namespace("b/")];
      await data.transact((tx) => {
        tx.put("order", "new", LONG);
        for (const value of ["1", "2"]) tx.push(queue, value);
      });
      const job = await queue.take(LONG);
      assert.equal((await data.txn({ compare: [compare.missing("order")], success: [op.ack(job)] })).succeeded, false);
      let runs = 0;
      const finish = async (tx) => {
        await tx.get("order");
        if (runs++ === 0) await data.put("order", "conflict");
        tx.put("order", `run ${runs}`);
        tx.ack(job);
        tx.push(queue, "3");
      };
      await data.transact(finish, { signal: job.signal });
      assert.deepEqual([await fired(job.signal), await db.leases.get(job.lease)], ["Closed", undefined]);
      await job.ack();
      await failsWith("LockLost", data.transact(finish));
      assert.deepEqual([job.text(), (await data.get("order")).text(), await keysOf(data)], ["1", "run 2", ["order"]]);
      assert.deepEqual(
        (await listed(queue, "waiting")).map(([text]) => text),
        ["2", "3"],
      );
      await failsWith("InvalidArgument", (await open(t)).db.txn({ success: [op.push(queue, "")] }));
    });

    it("refuses the acknowledgement of a job that another consumer has finished", async (t) => {
      const { db, queue } = await open(t);
      await queue.push("a");
      const lost = await queue.take(LONG);
      await db.leases.revoke(lost.lease);
      await (await queue.take(LONG)).ack();
      await failsWith("LockLost", lost.ack());
    });

    it("passes over idle consumers that do not respond", async (t) => {
      const { db, queue } = await open(t);
      const { lease } = await db.leases.grant(LONG.ttl);
      await Promise.all(times(5, (i) => db.put(`q/waiters/${i}`, "", { lease })));
      const push = eventually("it is in line", async () => (await db.count()) === 6).then(() => queue.push("a"));
      const [job] = await Promise.all([queue.take(LONG), push]);
      await job.ack();
      assert.deepEqual(await keysOf(db), []);
    });

    it("refuses wrong arguments", async (t) => {
      const { queue } = await open(t);
      for (const options of [{ id: "" }, { id: 1 }, { id: "x".repeat(513) }, { delayMs: Number.NaN }, { delay: 1 }])
        await failsWith("InvalidArgument", queue.push("", options));
      for (const options of [{ concurrency: 0 }, { attempts: 0 }, { backoff: {} }, { timeoutMs: 0 }, { signal: 1 }])
        await failsWith("InvalidArgument", () => queue.work(() => {}, options));
      for (const call of [
        () => queue.work(),
        () => op.ack({}),
        () => op.push("q", ""),
        () => queue.list("done").next(),
      ])
        await failsWith("InvalidArgument", call);
    });
  });

  it("stores a job once if the response to its push is lost", async (t) => {
    const [direct, { relay, queue }] = [await open(t), await relayed(t)];
    const finish = async () => (await direct.queue.take(LONG)).ack();
    async function pushDuring(loss, meanwhile) {
      const isLost = relay.loseFrom(target.transport === "fetch" ? "/v3/kv/txn" : "payload", loss);
      const [id] = await Promise.all([queue.push("payload"), isLost.then(meanwhile).then(() => relay.reset())]);
      return id;
    }
    const id = await pushDuring("responses", () => counted(direct.queue, "waiting", 1));
    assert.equal((await direct.queue.get(id)).text(), "payload");
    await finish();
    await pushDuring("responses", finish);
    assert.equal((await direct.queue.counts()).waiting, 0);
    const compact = () => finish().then(async () => direct.db.compact((await direct.db.put("k", "")).revision));
    await failsWith("OutcomeUnknown", pushDuring("responses", compact));
    // The client cannot know that this request will never arrive.
    await failsWith(
      "OutcomeUnknown",
      pushDuring("everything", () => {}),
    );
    assert.equal((await direct.queue.counts()).waiting, 0);
  });

  it("finds out whether an acknowledgement without a response was applied", async (t) => {
    const [direct, { relay, queue }] = [await open(t), await relayed(t)];
    const isGone = () => counted(direct.queue, "running", 0);
    async function ackDuring(loss, meanwhile) {
      await direct.queue.push("a");
      const job = await queue.take(LONG);
      relay.lose(loss);
      await Promise.all([job.ack(), meanwhile(job).then(() => relay.reset())]);
    }
    await ackDuring("responses", isGone);
    const overtake = async ({ lease }) => {
      await direct.db.leases.revoke(lease);
      await (await direct.queue.take(LONG)).ack();
    };
    await failsWith("LockLost", ackDuring("everything", overtake));
    const compact = () => isGone().then(async () => direct.db.compact((await direct.db.put("k", "")).revision));
    await failsWith("OutcomeUnknown", ackDuring("responses", compact));
  });
});
