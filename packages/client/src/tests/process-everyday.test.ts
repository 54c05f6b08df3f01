/** Schemas beyond single keys, the closing of workers and views, and the timeout of a whole call. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { it } from "node:test";
import { pathToFileURL } from "node:url";
import { findInstalled, notInstalled, waitUntil } from "@quorate/testkit";
import { op } from "../op.ts";
import { Relay } from "../testing/node-relay.ts";
import { collect, failsWith, forEachTarget, LONG, PATIENT_MS, sharedServer, times } from "../testing/node-suite.ts";

const RELEASE = findInstalled("quorate-bb4a519/dist/client.js");
const withRelease = { skip: RELEASE === undefined && notInstalled("earlier release", "releases") };

const validate = (value) => (typeof value === "number" ? { value } : { issues: [{ message: "not a number" }] });
const NUMBER = { "~standard": { validate } };
const LATER = { "~standard": { validate: async (value) => validate(value) } };
const never = () => new Promise(() => {});
const eventually = (what, check) => waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);
const stateOf = (queue, id) => queue.get(id).then(({ state, attempts }) => `${state} ${attempts}`);

/** Starts a worker, and resolves when its handler has a job. */
async function working(queue, handler, options) {
  const started = Promise.withResolvers();
  const errors = [];
  const run = (job) => {
    started.resolve(job);
    return handler(job);
  };
  const worker = queue.work(run, { ...LONG, onError: (error) => errors.push(error), ...options });
  return { worker, errors, job: await started.promise };
}

forEachTarget("client/everyday", (target) => {
  const server = sharedServer(target);

  for (const [kind, schema] of Object.entries({ synchronous: NUMBER, asynchronous: LATER })) {
    it(`checks jobs with a ${kind} schema, and fails the attempt of one that does not fit`, async (t) => {
      const db = await server.empty(t);
      const queue = db.json(schema).queue("q");
      await failsWith("InvalidArgument", queue.push("one"));
      await failsWith("InvalidArgument", () => db.transact((tx) => tx.push(queue, "one")));
      await failsWith("InvalidArgument", () => db.txn({ success: [op.push(queue, "one")] }));
      const bad = await db.queue("q").push('"one"');
      await queue.push(1);
      await db.transact((tx) => tx.push(queue, 2));
      const taken = await queue.take(LONG);
      await failsWith("FailedPrecondition", () => taken.data);
      await taken.release();
      const [data, codes] = [[], []];
      const options = { attempts: 3, backoff: 0, onError: (error, job) => codes.push(job && error.code) };
      const worker = queue.work((job) => data.push(job.data), options);
      await eventually("the jobs have ended", async () => data.length === 2 && (await queue.counts()).failed === 1);
      await worker.close();
      assert.deepEqual(
        [data, codes, await stateOf(queue, bad)],
        [[1, 2], times(2, () => "FailedPrecondition"), "failed 3"],
      );
    });

    it(`checks the reads and writes of a transaction with a ${kind} schema`, async (t) => {
      const db = await server.empty(t);
      await Promise.all([db.put("n", "1"), db.put("text", '"one"')]);
      const add = async (tx, key, more) => tx.json(schema).put("sum", (await tx.json(schema).get(key)) + more);
      await db.transact((tx) => add(tx, "n", 2));
      await failsWith("FailedPrecondition", () => db.transact((tx) => add(tx, "text", 2)));
      await failsWith("InvalidArgument", () => db.transact((tx) => add(tx, "n", "two")));
      assert.equal(await db.json(schema).get("sum"), 3);
    });
  }

  it("keeps the order of writes, and their timeouts, while a schema validates", async (t) => {
    const db = await server.empty(t);
    const slow = Promise.withResolvers();
    const waits = { 1: slow.promise, 2: Promise.resolve(), 4: never() };
    const check = (value) => waits[value]?.then(() => ({ value })) ?? { value };
    const numbers = db.json({ "~standard": { validate: check } });
    const queue = numbers.queue("q");
    const pushes = [1, 2, 3].map((value) => queue.push(value));
    await db.get("time passes");
    slow.resolve();
    await Promise.all(pushes);
    assert.equal((await collect(queue.list("waiting"))).map((job) => job.text()).join(), "1,2,3");

    const brief = { timeoutMs: 50 };
    await db.put("k", "4");
    const calls = [numbers.put("k", 4, brief), queue.push(4, brief), numbers.get("k", { timeoutMs: 1_000 })];
    await Promise.all(calls.map((call) => failsWith("Timeout", call)));
    await numbers.put("k", 3);
  });

  it("parses the values of a view", async (t) => {
    const db = await server.empty(t);
    await db.put("n/a", "1");
    const view = await db.json(NUMBER).view({ prefix: "n/" });
    assert.deepEqual([view.get("n/a"), view.get("n/b"), [...view]], [1, undefined, [["n/a", 1]]]);
    await view.waitFor((await db.put("n/b", "two")).revision);
    await failsWith("FailedPrecondition", () => view.get("n/b"));
    assert.equal(view.get("n/a"), 1);
  });

  it("serves no read from a closed view, and reports that its signal has closed it", async (t) => {
    const db = await server.empty(t);
    const [controller, status] = [new AbortController(), Promise.withResolvers()];
    const aborted = await db.view({ prefix: "", signal: controller.signal, onStatus: status.resolve });
    const closed = await db.view({ prefix: "" });
    controller.abort();
    closed.close();
    for (const view of [aborted, closed])
      for (const read of [() => view.get("k"), () => [...view], () => view.size]) await failsWith("Closed", read);
    assert.match((await status.promise).message, /closed by its signal/);
  });

  for (const sharedLease of [false, true])
    it(`keeps the attempts of a long job through many deploys, sharedLease: ${sharedLease}`, async (t) => {
      const queue = (await server.empty(t)).queue("q");
      const id = await queue.push("long");
      const handlers = [({ signal }) => once(signal, "abort"), ({ signal }) => once(signal, "never", { signal })];
      for (let deploy = 0; deploy < 6; deploy++) {
        const db = await server.connect(t);
        const { worker, errors, job } = await working(db.queue("q"), handlers[deploy % 2], { sharedLease });
        await (deploy < 3 ? db.close() : worker.close({ timeoutMs: deploy - 3 }));
        assert.deepEqual([job.attempt, job.signal.reason.code, errors], [1, "Closed", []]);
        assert.deepEqual([await stateOf(queue, id), (await queue.counts()).waiting], ["waiting 0", 1]);
      }
    });

  it("finishes a job before the deadline of close, and keeps one whose handler ignores the signal", async (t) => {
    const queue = (await server.empty(t)).queue("q");
    const [quick, stuck] = [await queue.push("quick"), await queue.push("stuck")];
    const finish = Promise.withResolvers();
    const first = await working(queue, () => finish.promise);
    const closed = first.worker.close({ timeoutMs: PATIENT_MS });
    finish.resolve();
    await closed;
    const second = await working(queue, never);
    await second.worker.close({ timeoutMs: 0 });
    assert.deepEqual([await queue.get(quick), await stateOf(queue, stuck)], [undefined, "running 1"]);
  });

  it("shares queues and locks with a client of 0.7.0", withRelease, async (t) => {
    const db = await server.empty(t);
    const { connect } = await import(pathToFileURL(RELEASE).href);
    const old = await connect({ endpoints: [server.endpoint()], timeoutMs: PATIENT_MS });
    t.after(() => old.close({ force: true }));
    await old.queue("q").push("1");
    await db.json(NUMBER).queue("q").push(2);
    const { worker, job } = await working(db.json(NUMBER).queue("q"), ({ signal }) => once(signal, "abort"));
    await worker.close({ timeoutMs: 0 });
    const jobs = [await old.queue("q").take(), await old.queue("q").take()];
    assert.deepEqual([job.data, ...jobs.map((one) => `${one.text()} ${one.attempt}`)], [1, "1 1", "2 1"]);
    const lock = await old.lock("lock", LONG);
    assert.equal(await db.tryLock("lock"), undefined);
    const next = db.lock("lock", LONG);
    await lock.release();
    assert.ok((await next).token > lock.token);
    assert.equal(await old.tryLock("lock"), undefined);
  });

  it("ends a transaction at its timeout, whether it conflicts or its function is slow", async (t) => {
    const db = await server.empty(t);
    const limit = { timeoutMs: 300, signal: AbortSignal.timeout(10_000) };
    const conflict = () => db.put("busy", "other").then(() => "mine");
    const calls = [
      db.update("busy", conflict, limit),
      db.transact(
        async (tx) => tx.put("busy", (await tx.get("busy")) && (await conflict()) ? "mine" : await conflict()),
        limit,
      ),
      db.update("slow", () => once(limit.signal, "abort").then(() => "mine"), limit),
    ];
    for (const { reason } of await Promise.allSettled(calls)) assert.equal(reason?.reason, "Timeout");
    assert.ok(!(await collect(db.list())).some((entry) => entry.text() === "mine"));
  });

  it("limits all requests of a call together", async (t) => {
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    relay.delayMs = 100;
    const db = await server.connect(t, { endpoints: [relay.url], sync: false });
    await failsWith("Timeout", db.getMany(times(3_000, String), { timeoutMs: 180 }));
  });
});
