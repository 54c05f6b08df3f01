/** A push and a job in a backlog take one call each. These tests count the calls, and disturb them. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { KVService } from "@quorate/proto";
import { findInstalled, notInstalled, waitUntil } from "@quorate/testkit";
import { timedOut } from "../core/calls/retries.ts";
import { outcomeUnknown } from "../core/errors.ts";
import { promiseOf } from "../scope.ts";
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

const RELEASED = findInstalled("quorate-bb4a519/dist/client.js");
const withRelease = { skip: !RELEASED && notInstalled("0.7.0", "releases") };
const LOST = { error: outcomeUnknown(timedOut(1)) };

const eventually = (what, check) => waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);
const pushAll = (queue, values) => Promise.all(values.map((value) => queue.push(value)));
const waiting = async (queue) => (await collect(queue.list("waiting"))).map((job) => `${job.text()} ${job.attempts}`);
const never = () => new Promise(() => {});
const nested = ({ success = [] }) =>
  success.flatMap(({ request }) => (request.kind === "requestTxn" ? request.value : []));
const isClaim = ({ success }) => success[1]?.request.value.lease > 0;
const isAck = ({ success }) => success[0].request.kind === "requestDeleteRange";
const isAckWithClaim = (request) => nested(request).some(isClaim) && nested(request).some(isAck);

/** Returns a list that receives the method of each call of the queue's client. */
function recordCalls(t, { core: { rpc } }) {
  const [call, calls] = [rpc.call.bind(rpc), []];
  t.mock.method(rpc, "call", (method, request, options) => {
    calls.push(method.path.split("/").at(-1));
    return call(method, request, options);
  });
  return calls;
}

/** Holds back the first matching transaction. The test can then `send` it, and `end` the call with any result. */
function holdBack(t, { core: { rpc } }, matches) {
  const call = rpc.call.bind(rpc);
  return new Promise((resolve) => {
    const { mock } = t.mock.method(rpc, "call", (method, request, options) => {
      if (method !== KVService.txn || !matches(request)) return call(method, request, options);
      mock.restore();
      return (end) => {
        resolve({ send: () => promiseOf(call(method, request, options)), end });
        return () => {};
      };
    });
  });
}

/** Stops the client's clock, so that a stall of the machine does not count. Returns a function that advances it. */
function stopClock(t, { core: { rpc } }) {
  // With a fraction, a sum could fall just short of a limit.
  let nowMs = Math.ceil(rpc.host.now());
  t.mock.method(rpc.host, "now", () => nowMs);
  return (ms) => (nowMs += ms);
}

forEachTarget("client/queue-calls", (target) => {
  const server = sharedServer(target);
  const index = async () => Number((await server.member().status()).raftIndex);

  async function open(t) {
    const db = await server.connect(t, { namespace: `${t.name}/`, sync: false });
    return { db, queue: db.queue("q") };
  }

  /** Starts a worker on the jobs "a" and "b", and holds back the request that acknowledges "a" and claims "b". */
  async function holdHandover(t, options = {}) {
    const [{ db, queue }, other, jobs] = [await open(t), await open(t), []];
    await pushAll(queue, ["a", "b"]);
    const held = holdBack(t, queue, isAckWithClaim);
    const worker = queue.work((job) => jobs.push(job) > 1 && fired(job.signal), { ...LONG, ...options });
    const unexpected = eventually("the next job runs", () => jobs.length > 1 || t.signal.aborted);
    const request = await Promise.race([held, unexpected.then(() => assert.fail("no request did both"))]);
    const next = () => eventually("the next job runs", () => jobs[1] && `${jobs[1].text()} ${jobs[1].attempt}`);
    return { db, other, worker, jobs, next, ...request };
  }

  describe("a push", () => {
    it("takes one call and one entry, and reads first after a pause", async (t) => {
      const { queue } = await open(t);
      const advance = stopClock(t, queue);
      await queue.push("first");
      const [before, calls] = [await index(), recordCalls(t, queue)];
      for (let i = 0; i < 20; i++) await queue.push(`${i}`);
      assert.deepEqual([calls.splice(0), (await index()) - before], [times(20, () => "Txn"), 20]);
      advance(1_000);
      await queue.push("last");
      assert.equal(calls[0], "Range");
    });

    it("wastes one entry for each of eight producers, and guesses again when it is alone", async (t) => {
      const { db, queue } = await open(t);
      stopClock(t, queue);
      const [producers, before] = [[queue, ...times(7, () => db.queue("q"))], await index()];
      for (let i = 0; i < 320; i++) await producers[i % 8].push(`${i}`);
      assert.equal((await index()) - before, 320 + 8);
      assert.deepEqual(
        await waiting(queue),
        times(320, (i) => `${i} 0`),
      );
      for (let i = 0; i < 40; i++) await queue.push("alone");
      const calls = recordCalls(t, queue);
      await queue.push("alone");
      assert.deepEqual(calls, ["Txn"]);
    });

    for (const state of ["delayed", "failed"])
      it(`stays behind an earlier job that is ${state} for now`, async (t) => {
        const { db, queue } = await open(t);
        stopClock(t, queue);
        await queue.cancel(await queue.push("first"));
        const earlier = await db.queue("q").push("earlier");
        const job = await queue.take(LONG);
        await (state === "delayed" ? job.postpone(0) : job.fail("no"));
        await queue.push("later");
        await queue.retry(earlier);
        assert.deepEqual(await waiting(queue), ["earlier 0", "later 0"]);
      });

    it("is stored once if a browser repeats the request", async (t) => {
      const { queue } = await open(t);
      stopClock(t, queue);
      await queue.push("a");
      const held = holdBack(t, queue, () => true);
      const pushed = queue.push("b");
      const { send, end } = await held;
      end({ value: await send().then(send) });
      assert.deepEqual([(await queue.get(await pushed)).text(), await waiting(queue)], ["b", ["a 0", "b 0"]]);
    });

    it("is found after a lost response, although its job is finished", async (t) => {
      const [{ queue }, other] = [await open(t), await open(t)];
      await queue.cancel(await queue.push("a"));
      const held = holdBack(t, queue, () => true);
      const pushed = queue.push("b");
      const { send, end } = await held;
      await send();
      await (await other.queue.take(LONG)).ack();
      end(LOST);
      await pushed;
      assert.deepEqual(await waiting(queue), []);
    });
  });

  describe("a job in a backlog", () => {
    for (const concurrency of [1, 8])
      it(`takes at most one call and one entry, ${concurrency} at a time`, async (t) => {
        const { db, queue } = await open(t);
        await pushAll(queue, times(100, String));
        const [before, calls, done] = [await index(), recordCalls(t, queue), []];
        const worker = queue.work((job) => done.push(job.text()), { ...LONG, concurrency });
        await eventually("all have run", () => done.length === 100);
        await worker.close();
        const [callCount, entries] = [calls.length, (await index()) - before];
        assert.ok(Math.max(callCount, entries) <= 110, `${callCount} calls and ${entries} entries`);
        if (concurrency > 1) done.sort((a, b) => a - b);
        assert.deepEqual([done, await db.count(), await db.leases.list()], [times(100, String), 0, []]);
      });

    it("has a dead guard and lease once it is finished, whenever its lease was first read", async (t) => {
      const { db, queue } = await open(t);
      await pushAll(queue, ["unread", "read", "spread", "unread", "running"]);
      const jobs = [];
      const uses = { read: (job) => db.put("k", "", { lease: job }), spread: (job) => ({ ...job }), running: never };
      queue.work((job) => jobs.push(job) && uses[job.text()]?.(job), LONG);
      await eventually("the last job runs", () => jobs.length === 5);
      const last = jobs.pop();
      await eventually("the key has gone with its job", async () => !(await db.get("k")));
      for (const job of jobs) {
        await eventually("its lease is gone", async () => !(await db.leases.get(job.lease)));
        assert.deepEqual([await fired(job.signal), { ...job }.lease], ["Closed", job.lease]);
        await failsWith("GuardFailed", db.put("k", "", { guard: job.guard }));
        await failsWith("LeaseNotFound", db.put("k", "", { lease: job }));
        await db.leases.revoke(job.lease);
        job.detach();
        await job.release();
      }
      await db.put("k", "", { guard: last.guard, lease: last });
      assert.deepEqual([last.attempt, last.signal.aborted], [1, false]);
      await db.leases.revoke(last.lease);
      assert.equal(await fired(last.signal), "LockLost");
    });

    it("hides its lease as soon as the request for the next job is on its way", async (t) => {
      const { db, jobs, next, send, end } = await holdHandover(t);
      const { lease } = jobs[0];
      end({ value: await send() });
      await next();
      await db.leases.revoke(lease);
      await db.put("k", "", { guard: jobs[1].guard });
    });

    it("gets a new lease if the previous handler has blocked the renewals", async (t) => {
      const { db, queue } = await open(t);
      await pushAll(queue, ["a", "b"]);
      const [advance, jobs] = [stopClock(t, queue), []];
      const handler = (job) => {
        advance(0.49 * LONG.ttl * 1_000);
        jobs.push(job.signal.aborted);
      };
      const worker = queue.work(handler, LONG);
      await eventually("both have run", () => jobs.length >= 2);
      await worker.close();
      assert.deepEqual([jobs, await db.count()], [[false, false], 0]);
    });

    for (const loss of ["claim", "lease"])
      it(`gets no lease from a job that has lost its ${loss}`, async (t) => {
        const { other, jobs, next, send, end } = await holdHandover(t);
        const key = `q/claims/${jobs[0].id}`;
        const { lease } = await other.db.get(key);
        await (loss === "claim" ? other.db.delete(key) : other.db.leases.revoke(lease));
        await (await other.queue.take(LONG)).ack();
        end({ value: await send() });
        assert.equal(await next(), "b 1");
        assert.notEqual(jobs[1].lease, lease);
      });

    it("loses no attempt if the response is lost", async (t) => {
      const { next, send, end } = await holdHandover(t);
      await send();
      end(LOST);
      assert.equal(await next(), "b 1");
    });

    it("loses no attempt if the request arrives after its withdrawal", async (t) => {
      const [{ queue }, runs] = [await open(t), []];
      await pushAll(queue, ["a", "b"]);
      const held = holdBack(t, queue, isAckWithClaim);
      const worker = queue.work((job) => runs.push(job.text()), LONG);
      const late = await Promise.race([held, eventually("both run", () => runs.length > 1 || t.signal.aborted)]);
      const ackHeld = holdBack(t, queue, ({ compare }) => compare.length === 1);
      const closed = worker.close();
      late.end(LOST);
      const ack = await ackHeld;
      await eventually("it is withdrawn", async () => (await (await open(t)).db.count({ prefix: "q/tries/" })) === 2);
      await late.send();
      ack.end({ value: await ack.send() });
      await closed;
      assert.deepEqual([runs, await waiting(queue)], [["a"], ["b 0"]]);
    });

    for (const closing of ["worker", "db"])
      it(`loses no attempt if the ${closing} is closed while it is claimed`, async (t) => {
        const { other, jobs, send, end, ...own } = await holdHandover(t);
        const value = await send();
        const { lease } = (await other.db.range({ prefix: "q/claims/" })).entries[0];
        const closed = own[closing].close();
        await other.db.put("k", "");
        end({ value });
        await closed;
        assert.deepEqual([jobs.length, await waiting(other.queue)], [1, ["b 0"]]);
        assert.equal(await other.db.leases.get(lease), undefined);
      });
  });

  it("shares a queue with producers and workers of 0.7.0", withRelease, async (t) => {
    const { db, queue } = await open(t);
    const { connect } = await import(pathToFileURL(RELEASED).href);
    const oldDb = await connect({ endpoints: [server.endpoint()], namespace: `${t.name}/`, timeoutMs: PATIENT_MS });
    t.after(() => oldDb.close({ force: true }));
    const [old, runs] = [oldDb.queue("q"), []];
    for (let i = 0; i < 100; i++) await (i % 50 < 45 ? queue : old).push(`${i}`);
    assert.deepEqual(
      await waiting(old),
      times(100, (i) => `${i} 0`),
    );
    const handler = (job) => runs.push(`${job.text()} ${job.attempt}`);
    const workers = [queue, old].map((one) => one.work(handler, { ...LONG, concurrency: 3 }));
    await eventually("all have run", () => runs.length >= 100);
    await Promise.all(workers.map((worker) => worker.close()));
    assert.deepEqual([runs.sort(), await db.count()], [times(100, (i) => `${i} 1`).sort(), 0]);
  });
});
