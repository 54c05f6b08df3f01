/** Workers with and without a shared lease: what a handler can decide, what jobs cost, and earlier releases. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AlarmAction, AlarmType, KVService, MaintenanceService } from "@quorate/proto";
import { waitUntil } from "@quorate/testkit";
import { timedOut } from "../core/calls/retries.ts";
import { outcomeUnknown } from "../core/errors.ts";
import { promiseOf } from "../scope.ts";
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

const SHARED = { ...LONG, sharedLease: true };

const eventually = (what, check) => waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);
const counted = (queue, state, n) => eventually(`${n} are ${state}`, async () => (await queue.counts())[state] === n);
const pushAll = (queue, count, value = (i) => `${i}`) => Promise.all(times(count, (i) => queue.push(value(i))));
const never = () => new Promise(() => {});

async function stateOf(queue, id) {
  const job = await queue.get(id);
  return job && [job.state, job.attempts, job.error];
}

forEachTarget("client/queue-workers", (target) => {
  const server = sharedServer(target, target.server === "quorate" ? ["--auto-disarm-nospace=false"] : []);
  const namespaces = new Map();
  const index = async () => Number((await server.member().status()).raftIndex);

  async function open(t, options?) {
    if (!namespaces.has(t)) namespaces.set(t, `${namespaces.size}/`);
    const db = await server.connect(t, { namespace: namespaces.get(t), ...options });
    return { db, queue: db.queue("q") };
  }

  async function relayed(t) {
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    return { relay, ...(await open(t, { endpoints: [relay.url], sync: false })) };
  }

  // These count the entries of the whole server, so they come first.
  it("needs one entry for a job with a shared lease, and leaves nothing", async (t) => {
    const { db, queue } = await open(t);
    await pushAll(queue, 50);
    const [before, done] = [await index(), []];
    const worker = queue.work((job) => done.push(job.text()), SHARED);
    await eventually("all have run", () => done.length === 50);
    await worker.close();
    assert.deepEqual([done, await db.count(), await db.leases.list()], [times(50, String), 0, []]);
    assert.ok((await index()) - before <= 55);
  });

  it("starts the clock once for many delayed pushes", async (t) => {
    const { db } = await open(t);
    const before = await index();
    await Promise.all(times(200, () => db.queue("q").push("a", { delayMs: 3_600_000 })));
    assert.ok((await index()) - before <= 203);
  });

  for (const mode of [LONG, SHARED])
    it(`acknowledges jobs under NOSPACE, and takes no more, with ${mode === SHARED ? "a shared lease" : "separate leases"}`, async (t) => {
      const { queue } = await open(t);
      const alarm = (action) =>
        server.member().client.ok(MaintenanceService.alarm, { action, memberID: 1n, alarm: AlarmType.NOSPACE });
      t.after(() => alarm(AlarmAction.DEACTIVATE));
      await pushAll(queue, 6);
      const [finishers, errors] = [[], []];
      const onError = (error, job) => errors.push(`${error.reason} ${job?.id}`);
      queue.work((job) => new Promise((finish) => finishers.push([finish, job.attempt])), {
        ...mode,
        concurrency: 3,
        onError,
      });
      await eventually("three run", () => finishers.length === 3);
      await alarm(AlarmAction.ACTIVATE);
      for (const [finish] of finishers.splice(0)) finish();
      await counted(queue, "running", 0);
      await eventually("it reports the alarm", () => errors.length);
      assert.deepEqual(
        [[...new Set(errors)], (await queue.counts()).waiting, finishers],
        [["NoSpace undefined"], 3, []],
      );
      await alarm(AlarmAction.DEACTIVATE);
      await eventually("the others run", () => finishers.length === 3);
      assert.deepEqual(
        finishers.map(([, attempt]) => attempt),
        [1, 1, 1],
      );
    });

  for (const mode of [LONG, SHARED]) {
    describe(mode === SHARED ? "with a shared lease" : "with a lease for each job", { concurrency: true }, () => {
      it("lets a handler postpone its job, or fail it for good", async (t) => {
        const { queue } = await open(t);
        for (const id of ["again", "later", "bad"]) await queue.push(id, { id });
        assert.deepEqual(await stateOf(queue, "bad"), ["waiting", 0, undefined]);
        const [runs, errors] = [[], []];
        const handler = async (job) => {
          runs.push(`${job.id} ${await stateOf(queue, job.id)}`);
          if (job.id === "bad") await job.fail(new Error("invalid"));
          // A handler may forget to wait.
          else if (job.id === "later") void job.postpone(3_600_000);
          else if (runs.length < 4) await job.postpone(0);
        };
        const worker = queue.work(handler, { ...mode, attempts: 2, onError: (error) => errors.push(error.message) });
        await counted(queue, "failed", 1);
        await worker.close();
        assert.deepEqual(
          runs,
          [...times(4, () => "again"), "later", "bad"].map((id) => `${id} running,1,`),
        );
        assert.deepEqual(await Promise.all(["again", "later", "bad"].map((id) => stateOf(queue, id))), [
          undefined,
          ["delayed", 0, undefined],
          ["failed", 1, "Error: invalid"],
        ]);
        assert.deepEqual(errors, ["invalid"]);
      });

      it("refuses a decision that comes just after the timeout, and keeps that error while postponing", async (t) => {
        const { queue } = await open(t);
        await queue.push("a", { id: "a" });
        const late = [];
        const handler = async (job) => {
          if (job.attempt > 1) return job.postpone(3_600_000);
          await fired(job.signal);
          late.push(await job.fail("late").catch(({ code }) => code));
        };
        const worker = queue.work(handler, { ...mode, timeoutMs: 200, backoff: 0 });
        await eventually("it is postponed", async () => (await queue.get("a")).delayMs > 0 && late.length > 0);
        await worker.close();
        assert.deepEqual(late, ["LockLost"]);
        assert.match(String(await stateOf(queue, "a")), /^delayed,1,.*did not end within/);
      });

      it("fails only the job that ends its worker", async (t) => {
        const { queue } = await open(t);
        await pushAll(queue, 10);
        const failed = async () => (await collect(queue.list("failed"))).map((job) => [job.text(), job.attempts]);
        const isOver = async () =>
          Object.entries(await queue.counts()).every(([state, n]) => state === "failed" || n === 0);
        while (!(await isOver())) {
          const own = await open(t);
          const running = new Set();
          const handler = async (job) => {
            running.add(job.text());
            // The sound jobs take longer than a claim, and never end beside the other one.
            for (let i = 0; i < 5; i++) await own.db.put("k", "");
            if (running.has("3") || job.attempt <= 2) await never();
            running.delete(job.text());
          };
          own.queue.work(handler, { ...mode, concurrency: 10 });
          await eventually("it crashes or is done", async () => running.has("3") || (await isOver()));
          await own.db.close();
        }
        assert.deepEqual(await failed(), [["3", 5]]);
      });

      it("writes a value three times, however often the job fails", async (t) => {
        const { db, queue } = await open(t);
        const { revision } = await db.put("start", "");
        await queue.push("payload");
        queue.work(assert.fail, { ...mode, attempts: 6, backoff: (attempt) => Number(attempt < 3) });
        const folders = [];
        for await (const event of db.watch({ prefix: "q/", fromRevision: revision })) {
          if (event.text() === "payload") folders.push(event.key.split("/")[1]);
          if (folders.at(-1) === "failed") break;
        }
        assert.deepEqual(folders, ["jobs", "delayed", "failed"]);
      });

      it("receives no more for a job beside 300 running ones", async (t) => {
        const [other, { relay, db }] = [await open(t), await relayed(t)];
        async function bytesBeside(concurrency) {
          const name = `q${concurrency + 100}`;
          await pushAll(other.db.queue(name), concurrency + 20);
          other.db.queue(name).work(never, { ...SHARED, concurrency });
          await counted(other.db.queue(name), "running", concurrency);
          const received = [];
          const worker = db.queue(name).work(() => received.push(relay.responseBytes), mode);
          await eventually("all have run", () => received.length === 20);
          await worker.close();
          return received[19] - received[4];
        }
        const [few, many] = [await bytesBeside(1), await bytesBeside(300)];
        assert.ok(many < 1.5 * few, `${few} and ${many} bytes`);
      });

      it("refuses the writes of an earlier attempt, while the same worker has the job again", async (t) => {
        const { db, queue } = await open(t);
        await queue.push("a");
        const jobs = [];
        queue.work((job) => (jobs.push(job) === 1 ? job.release() : never()), { ...mode, backoff: 0 });
        await eventually("it runs again", () => jobs.length === 2);
        await failsWith("GuardFailed", db.put("k", "", { guard: jobs[0].guard }));
        for (const end of [() => jobs[0].postpone(1), () => jobs[0].fail(""), () => jobs[0].ack()])
          await failsWith("LockLost", end);
        await db.put("k", "", { guard: jobs[1].guard });
      });

      it("lets no claim arrive late that it has given up", async (t) => {
        const { db, queue } = await open(t);
        const id = await queue.push("a");
        // The first bid is held back on its way, and times out.
        const { rpc } = queue.core;
        const call = rpc.call.bind(rpc);
        const stop = new AbortController();
        let late: unknown;
        const isBid = ({ success }) => success?.[0]?.request.value.success?.[1]?.request.value.lease;
        const holdBack = (request) => (done) => {
          late = call(KVService.txn, request);
          stop.abort();
          done({ error: outcomeUnknown(timedOut(1)) });
          return () => {};
        };
        // This worker keeps a shared lease alive.
        queue.work(never, mode);
        await counted(queue, "running", 1);
        const second = await queue.push("b");
        rpc.call = (method, request, options) => (isBid(request) ? holdBack(request) : call(method, request, options));
        await queue.work(assert.fail, { ...mode, signal: stop.signal }).closed;
        await promiseOf(late).catch(({ code }) => assert.equal(code, "LeaseNotFound"));
        assert.deepEqual(
          [await stateOf(queue, id), await stateOf(queue, second)],
          [
            ["running", 1, undefined],
            ["waiting", 0, undefined],
          ],
        );
        assert.equal(await db.count({ prefix: "q/claims/" }), 1);
      });
    });
  }

  it("hides a shared lease, and continues on a new one if it is revoked", async (t) => {
    const { db, queue } = await open(t);
    const id = await queue.push("a");
    const jobs = [];
    queue.work((job) => jobs.push(job) === 1 && fired(job.signal), SHARED);
    const job = await eventually("it runs", () => jobs[0]);
    for (const use of [() => job.lease, () => job.detach()]) assert.throws(use, /without sharedLease/);
    assert.equal(JSON.parse(JSON.stringify(job)).value, "a");
    await db.leases.revoke((await db.get(`q/claims/${id}`)).lease);
    await eventually("it is done", async () => jobs.length === 2 && !(await queue.get(id)));
  });

  it("keeps the order of a queue that grows beyond what a consumer remembers", async (t) => {
    const [{ queue }, other] = [await open(t), await open(t)];
    await pushAll(queue, 2, () => "old");
    const [returning, done] = [await other.queue.take(LONG), []];
    const pushed = eventually("it has begun", () => done.length).then(() => pushAll(queue, 3_000));
    const handler = async (job) => {
      if (done.push(job.text()) <= 20) await pushed;
      if (job.text() === "1500") await returning.release();
    };
    queue.work(handler, { ...SHARED, concurrency: 20 });
    await eventually("all have run", () => done.length === 3_002);
    const numbers = done.filter((text) => text !== "old").map(Number);
    assert.deepEqual(
      numbers.toSorted((a, b) => a - b),
      times(3_000, Number),
    );
    assert.ok(numbers.every((number, i) => number - i < 20));
  });

  it("lists due jobs in their places, and reads few large ones ahead", async (t) => {
    const { queue } = await open(t);
    const ids = await pushAll(queue, 30, () => "x".repeat(100_000));
    const jobs = await Promise.all(times(12, () => queue.take(LONG)));
    await Promise.all(jobs.slice(1).map((job, i) => (i % 3 === 0 ? job.release() : job.postpone(0))));
    assert.deepEqual(
      (await collect(queue.list("waiting"))).map(({ id }) => id),
      ids.slice(1),
    );
    await jobs[0].release();
    const other = await relayed(t);
    await other.queue.list("waiting").next();
    // JSON has the values in base64.
    const jobBytes = target.transport === "fetch" ? 133_333 : 100_000;
    assert.equal(Math.round(other.relay.responseBytes / jobBytes), 4);
  });
});
