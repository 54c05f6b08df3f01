/** Registrations, semaphores, queues and counters. */
import assert from "node:assert/strict";
import { it, type TestContext } from "node:test";
import { until, waitUntil } from "@quorate/testkit";
import { type Client, compare, type Job } from "../api.ts";
import { Relay } from "../testing/node-relay.ts";
import {
  collect,
  failsWith,
  fired,
  forEachTarget,
  LONG,
  PATIENT_MS,
  pairs,
  sharedServer,
  times,
} from "../testing/node-suite.ts";

function eventually(what: string, check: () => Promise<boolean>): Promise<boolean> {
  return waitUntil(what, PATIENT_MS, async () => (await check()) || undefined);
}

function ascending(numbers: readonly number[]): number[] {
  return numbers.toSorted((a, b) => a - b);
}

forEachTarget("client/services", (target) => {
  // Below the size of a batch of pushes.
  const server = sharedServer(target, ["--max-txn-ops=40"]);

  async function relayed(t: TestContext): Promise<{ db: Client; relay: Relay }> {
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    return { db: await server.connect(t, { endpoints: [relay.url], sync: false }), relay };
  }

  it("changes the value of a registration, and keeps the last one that was accepted", async (t) => {
    const [direct, { db, relay }] = [await server.empty(t), await relayed(t)];
    const registration = await db.register("k", "up", LONG);
    const { lease, createRevision } = (await direct.get("k"))!;
    const holds = (text: string) => eventually(text, async () => (await direct.get("k"))?.text() === text);
    await Promise.all(["busy", "draining"].map((value) => registration.update(value)));
    const entry = (await direct.get("k"))!;
    assert.deepEqual([entry.text(), entry.lease, entry.createRevision], ["draining", lease, createRevision]);
    await failsWith("RequestTooLarge", registration.update("x".repeat(1_600_000)));
    await direct.leases.revoke(lease!);
    await holds("draining");
    relay.lose("everything");
    await failsWith("OutcomeUnknown", registration.update("late", { timeoutMs: 50 }));
    relay.reset();
    await holds("late");
    const newer = await direct.register("k", "newer", LONG);
    await registration.update("waiting");
    assert.equal((await direct.get("k"))?.text(), "newer");
    await newer.close();
    await holds("waiting");
    await registration.close();
    await failsWith("Closed", registration.update("gone"));
  });

  it("puts a registered key again after a deletion, a lost lease or a put without one", async (t) => {
    const db = await server.empty(t);
    const registration = await db.namespace("services/").register("a", "here", LONG);
    const changes = db.watch({ key: "services/a" })[Symbol.asyncIterator]();
    const leaseOf = async (): Promise<bigint> => (await db.get("services/a"))?.lease ?? assert.fail("no lease");
    for (const harm of [
      () => db.delete("services/a"),
      async () => db.leases.revoke(await leaseOf()),
      () => db.put("services/a", "detached"),
    ]) {
      await harm();
      await changes.next();
      assert.equal((await changes.next()).value?.text(), "here");
      await leaseOf();
    }
    await until(() => registration.isCurrent, "the registration is current");
    await registration[Symbol.asyncDispose]();
    assert.deepEqual([await db.get("services/a"), registration.isCurrent], [undefined, false]);
  });

  it("gives a key to the newer registration, and back when that is closed", async (t) => {
    const [db, other] = [await server.empty(t), await server.connect(t)];
    const codes: (string | undefined)[] = [];
    const old = await db.register("k", "old", { ...LONG, onStatus: (error) => codes.push(error?.code) });
    await other.register("k", "new", LONG);
    await until(() => !old.isCurrent, "the old one yields");
    assert.deepEqual([(await db.get("k"))?.text(), (await db.get("k"))?.version], ["new", 2]);
    await other.close();
    await until(() => old.isCurrent, "the old one is back");
    assert.deepEqual([(await db.get("k"))?.text(), codes], ["old", [undefined, "AlreadyExists", undefined]]);
  });

  it("registers again after an outage, and returns the job of a consumer that is cut off", async (t) => {
    const [direct, { db, relay }] = [await server.empty(t), await relayed(t)];
    await direct.queue("q").push("job");
    const [registration, job] = await Promise.all([db.register("k", "v", { ttl: 2 }), db.queue("q").take({ ttl: 2 })]);
    relay.lose("everything");
    const again = await direct.queue("q").take(LONG);
    assert.deepEqual([again.id, job.signal.aborted], [job.id, true]);
    await eventually("the key expires", async () => (await direct.get("k")) === undefined);
    assert.equal(registration.isCurrent, false);
    relay.reset();
    await eventually("the key is back", async () => (await direct.get("k")) !== undefined);
    assert.equal((await db.txn({ compare: [job.guard] })).succeeded, false);
    await failsWith("LockLost", job.ack());
    await again.ack();
  });

  it("lets as many hold a semaphore as its limit, in order", async (t) => {
    const db = await server.empty(t);
    const holders = [
      await db.semaphore("s", 3, LONG),
      await db.semaphore("s", 3, LONG),
      await db.semaphore("s", 3, LONG),
    ];
    const entered: number[] = [];
    const waiters = [];
    for (const i of [0, 1]) {
      waiters.push(db.semaphore("s", 3, LONG).finally(() => entered.push(i)));
      await eventually("the waiter has joined", async () => (await db.count({ prefix: "s/" })) === 4 + i);
    }
    await failsWith("Timeout", db.semaphore("s", 3, { timeoutMs: 100 }));
    assert.deepEqual(entered, []);
    // Not the nearest predecessor of either.
    await holders[0]!.release();
    const fourth = await waiters[0]!;
    await db.put("k", "", { guard: [fourth.guard, holders[1]!.guard] });
    assert.deepEqual(entered, [0]);
    await db.delete(holders[2]!.key);
    await waiters[1];
    assert.deepEqual([await fired(holders[2]!.signal), fourth.signal.aborted], ["LockLost", false]);
    await failsWith("InvalidArgument", db.semaphore("s", 0));
  });

  it("delivers jobs in the order of their pushes, and a released one first", async (t) => {
    const [db, other] = [await server.empty(t), await server.connect(t)];
    const queue = db.queue("q");
    const waiting = queue.take(LONG);
    const ids = await Promise.all(times(70, (i) => other.queue("q").push(String(i))));
    ids.push(await queue.push("70"), await other.queue("q").push("71"));
    assert.deepEqual(ids.toSorted(), ids);
    const [first, second] = [await waiting, await queue.take(LONG)];
    assert.deepEqual([first.id, first.json(), second.text()], [ids[0], 0, "1"]);
    await first.release();
    await Promise.all([second.ack(), second.ack()]);
    const later = [await queue.take(LONG), await queue.take(LONG)];
    assert.deepEqual(
      later.map((job) => job.text()),
      ["0", "2"],
    );
    await failsWith("RequestTooLarge", queue.push("x".repeat(1_700_000)));
  });

  it("gives each job of a long queue to one of several consumers, and leaves nothing behind", async (t) => {
    const db = await server.empty(t);
    const leases = await db.leases.list();
    const count = target.transport === "fetch" ? 24 : 300;
    await Promise.all(times(count, (i) => db.queue("q").push(String(i))));
    const done: number[] = [];
    const consume = async (): Promise<void> => {
      const queue = db.queue("q");
      for (let i = 0; i < count / 4; i++) {
        const job: Job = await queue.take(LONG);
        done.push(job.json());
        await job.ack();
      }
    };
    await Promise.all(times(4, consume));
    assert.deepEqual(
      ascending(done),
      times(count, (i) => i),
    );
    await failsWith("Timeout", db.queue("q").take({ timeoutMs: 50 }));
    assert.deepEqual([await db.count(), (await db.leases.list()).filter((id) => !leases.includes(id))], [0, []]);
  });

  it("wakes a waiting consumer when a job is released", async (t) => {
    const db = await server.empty(t);
    await db.queue("q").push("job");
    const job = await db.queue("q").take(LONG);
    const waiting = db.queue("q").take(LONG);
    await db.get("q");
    await job[Symbol.asyncDispose]();
    assert.equal((await waiting).id, job.id);
  });

  it("counts the increments of several clients exactly, in few requests", async (t) => {
    const [db, other] = [await server.empty(t), await server.connect(t)];
    const sums = await Promise.all(
      times(400, (i) => (i % 2 === 0 ? db.increment("a/n") : other.namespace("a/").increment("n"))),
    );
    assert.deepEqual(
      ascending(sums),
      times(400, (i) => i + 1),
    );
    assert.equal((await db.get("a/n"))?.version, 2);
    assert.equal(await db.increment("a/n", -402), -2);
  });

  it("counts in a window with initialTtl, and batches increments with either TTL", async (t) => {
    const db = await server.empty(t);
    const add = (options) => Promise.all(times(500, () => db.increment("n", 1, options)));
    const read = async () => (await db.get("n")) ?? assert.fail("no counter");
    await add({ initialTtl: 600 });
    const lease = (await read()).lease ?? assert.fail("no lease");
    await add({ initialTtl: 600 });
    assert.equal(await db.increment("n", 1, { initialTtl: 600, guard: compare.exists("n") }), 1_001);
    assert.deepEqual([(await read()).lease, (await read()).version], [lease, 3]);
    await db.leases.revoke(lease);
    assert.equal(await db.increment("n", 1, { initialTtl: 600, guard: compare.missing("n") }), 1);
    const next = (await read()).lease ?? assert.fail("no lease");
    assert.equal((await add(LONG)).at(-1), 501);
    assert.notEqual((await read()).lease ?? next, next);
    assert.equal((await read()).version, 2);
    await failsWith("InvalidArgument", db.increment("n", 1, { ttl: 5, initialTtl: 5 }));
  });

  it("keeps a counter's lease, and refuses what is not a whole number", async (t) => {
    const db = await server.empty(t);
    assert.equal(await db.increment("n", 5, LONG), 5);
    const { lease } = (await db.get("n"))!;
    assert.deepEqual([await db.increment("n"), (await db.get("n"))?.lease], [6, lease ?? assert.fail("no lease")]);
    await failsWith("GuardFailed", db.increment("n", 1, { guard: [compare.missing("n")] }));
    await failsWith("InvalidArgument", db.increment("n", 0.5));
    const [, sum] = await Promise.all([
      failsWith("InvalidArgument", db.increment("n", Number.MAX_SAFE_INTEGER)),
      db.increment("n"),
    ]);
    await db.put("text", "1.5");
    await failsWith("FailedPrecondition", db.increment("text"));
    assert.deepEqual([sum, pairs(await collect(db.list()))], [7, ["n=7", "text=1.5"]]);
  });

  it("runs one client's updates of a key in turn, also if one waits for another", async (t) => {
    const db = await server.empty(t);
    let attempts = 0;
    const add = (): Promise<string> =>
      db.update("n", (entry) => {
        attempts++;
        return String((entry?.json<number>() ?? 0) + 1);
      });
    await Promise.all(times(40, add));
    assert.equal((await db.get("n"))?.text(), "40");
    // A turn that a busy machine delays by a second costs each waiter an attempt.
    assert.ok(attempts <= 120, `${attempts} attempts`);
    await db.update("n", async () => void (await add()));
    assert.equal((await db.get("n"))?.text(), "41");
  });
});
