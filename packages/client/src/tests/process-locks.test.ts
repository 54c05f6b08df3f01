import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { it, type TestContext } from "node:test";
import { endWithTest, etcdBinary, until, waitUntil } from "@quorate/testkit";
import { type Client, type Leadership, op } from "../api.ts";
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

const ETCDCTL = join(dirname(etcdBinary() ?? "/"), "etcdctl");
const NEEDS_ETCDCTL = { skip: !existsSync(ETCDCTL) && "no etcdctl beside QUORATE_ETCD" };

/** Waits until a lock or an election has this many contenders. */
function queued(db: Client, name: string, count: number): Promise<boolean> {
  const probe = async (): Promise<true | undefined> => (await db.count({ prefix: `${name}/` })) === count || undefined;
  return waitUntil(`${count} contenders`, PATIENT_MS, probe);
}

forEachTarget("client/locks", (target) => {
  const server = sharedServer(target);

  /** Returns what it has printed so far, and a function that interrupts it. */
  function etcdctl(t: TestContext, ...args: string[]): { output: () => string; stop: () => Promise<unknown> } {
    const flags = [`--endpoints=${server.endpoint()}`, "--dial-timeout=60s"];
    const child = spawn(ETCDCTL, [...flags, ...args], { env: {}, stdio: ["ignore", "pipe", "ignore"] });
    endWithTest(child);
    t.after(() => void child.kill("SIGKILL"));
    let output = "";
    child.stdout.on("data", (chunk) => {
      output += chunk;
    });
    const stop = (): Promise<unknown> => {
      child.kill("SIGINT");
      return once(child, "exit");
    };
    return { output: () => output, stop };
  }

  it("grants, inspects, renews and revokes a lease", async (t) => {
    const db = await server.empty(t);
    const { lease, ttl } = await db.leases.grant(600);
    await db.put("k", "1", { lease });
    await db.put("k", "2", { keepLease: true });
    const info = await db.leases.get(lease, { keys: true });
    assert.deepEqual([ttl, info?.grantedTtl, info?.keys], [600, 600, ["k"]]);
    assert.ok((await db.leases.list()).includes(lease));
    assert.deepEqual(await db.leases.renew(lease), { lease, ttl });
    assert.deepEqual([await db.leases.revoke(lease), await db.leases.revoke(lease)], [true, false]);
    assert.deepEqual([await db.get("k"), await db.leases.get(lease)], [undefined, undefined]);
    await failsWith("LeaseNotFound", db.leases.renew(lease));
    await failsWith("LeaseNotFound", db.put("k", "", { lease }));
    await failsWith("LeaseNotFound", db.session({ lease }));
    await failsWith("InvalidArgument", db.leases.grant(10_000_000_000));
  });

  it("deletes a key after its TTL", async (t) => {
    const db = await server.empty(t);
    const watch = db.watch({ key: "k" });
    await db.put("k", "v", { ttl: 3 });
    assert.deepEqual(
      (await collect(watch, 2)).map(({ type }) => type),
      ["put", "delete"],
    );
  });

  it("renews a session, and notices that its lease was revoked", async (t) => {
    const db = await server.empty(t);
    const session = await db.session({ ttl: 9 });
    let least = Number.POSITIVE_INFINITY;
    await waitUntil("the remaining TTL rises", PATIENT_MS, async () => {
      const { ttl } = (await db.leases.get(session.lease))!;
      least = Math.min(least, ttl);
      return ttl > least || undefined;
    });
    assert.equal(session.signal.aborted, false);
    await db.leases.revoke(session.lease);
    assert.equal(await fired(session.signal), "LeaseLost");
  });

  it("hands a session over, and deletes its keys at close", async (t) => {
    const db = await server.empty(t);
    const first = await db.session(LONG);
    await db.put("k", "", { lease: first });
    first.detach();
    await first.close();
    const second = await db.session({ lease: first.lease });
    assert.deepEqual([second.ttl, (await db.get("k"))?.lease], [LONG.ttl, first.lease]);
    await second.close();
    assert.deepEqual([await fired(second.signal), await db.get("k")], ["Closed", undefined]);
  });

  it("gives a lock to one waiter at a time, in order, with rising tokens", async (t) => {
    const db = await server.empty(t);
    const first = await db.lock("l", LONG);
    const steps: string[] = [];
    const tokens = [first.token];
    const contend = async (i: number): Promise<void> => {
      const lock = await db.lock("l", LONG);
      steps.push(`in ${i}`);
      assert.ok(lock.token > tokens.at(-1)!);
      tokens.push(lock.token);
      await db.get("k");
      steps.push(`out ${i}`);
      await lock.release();
    };
    const contenders: Promise<void>[] = [];
    for (let i = 0; i < 4; i++) await queued(db, "l", contenders.push(contend(i)) + 1);
    assert.deepEqual(steps, []);
    await first.release();
    await Promise.all(contenders);
    assert.deepEqual(steps, times(4, (i) => [`in ${i}`, `out ${i}`]).flat());
    assert.equal(await db.count(), 0);
  });

  it("leaves the queue after tryLock, a timeout or an abort, and lets nobody jump it", async (t) => {
    const db = await server.empty(t);
    const held = (await db.tryLock("l", LONG))!;
    const { revision } = await db.range({ prefix: "" });
    assert.equal(await db.tryLock("l", LONG), undefined);
    assert.equal((await db.range({ prefix: "", serializable: true })).revision, revision + 2);
    await failsWith("Timeout", db.lock("l", { ...LONG, timeoutMs: 50 }));
    const stop = new AbortController();
    await queued(db, "l", 1);
    const middle = failsWith("Aborted", db.lock("l", { ...LONG, signal: stop.signal }));
    await queued(db, "l", 2);
    const last = db.lock("l", LONG).then(() => held.signal.aborted);
    await queued(db, "l", 3);
    stop.abort();
    await middle;
    await queued(db, "l", 2);
    await held.release();
    assert.equal(await last, true);
  });

  it("fences the writes of a holder whose key was deleted", async (t) => {
    const db = (await server.empty(t)).namespace("ns/");
    const lock = await db.lock("l", LONG);
    await db.update("k", () => "held", { guard: [lock.guard] });
    await db.delete(lock.key);
    assert.equal(await fired(lock.signal), "LockLost");
    await failsWith(
      "GuardFailed",
      db.update("k", () => "lost", { guard: [lock.guard] }),
    );
    assert.equal((await db.txn({ compare: [lock.guard], success: [op.put("k", "lost")] })).succeeded, false);
    assert.equal((await db.get("k"))?.text(), "held");
  });

  it("refuses a lock if the key of a contender has lost its lease", async (t) => {
    const db = await server.empty(t);
    const { key } = await db.lock("l", LONG);
    await db.put(key, "");
    assert.match((await failsWith("FailedPrecondition", db.lock("l", LONG))).message, new RegExp(key));
  });

  it("fires the signal of a holder that is cut off before the next one gets the lock", async (t) => {
    const db = await server.empty(t);
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    const lock = await (await target.connect(t, { endpoints: [relay.url] })).lock("l", { ttl: 2 });
    const order: string[] = [];
    void fired(lock.signal).then((code) => order.push(code));
    relay.lose("everything");
    const next = await db.lock("l", LONG);
    assert.deepEqual(order, ["LeaseLost"]);
    assert.ok(next.token > lock.token);
  });

  it("resumes a term in another client, but not a term that is over or has not begun", async (t) => {
    const db = await server.empty(t);
    const first = await db.election("e").campaign("a", LONG);
    first.detach();
    const election = (await server.connect(t)).election("e");
    const waiting = election.campaign("b", LONG);
    await queued(db, "e", 2);
    const { entries } = await db.range({ prefix: "e/", sortBy: "createRevision" });
    assert.equal(await election.resume(entries[1]!.lease!), undefined);
    const resumed = await election.resume(first.lease);
    assert.deepEqual([resumed?.token, resumed?.signal.aborted], [first.token, false]);
    await resumed?.resign();
    assert.equal((await waiting).lease, entries[1]!.lease);
    assert.equal(await election.resume(first.lease), undefined);
  });

  it("elects in order, and shows each leader and value to an observer", async (t) => {
    const db = await server.empty(t);
    const election = db.election("e");
    const stop = new AbortController();
    const observed = election.observe({ signal: stop.signal });
    const next = async (): Promise<string | undefined> => (await observed.next()).value?.text();
    assert.deepEqual([await next(), await election.leader()], [undefined, undefined]);
    const first = await election.campaign("a", LONG);
    assert.equal(await next(), "a");
    const second = election.campaign("b", LONG);
    await queued(db, "e", 2);
    await first.proclaim("a2");
    assert.deepEqual([await next(), (await election.leader())?.key], ["a2", first.key]);
    await first.resign();
    assert.equal(await next(), "b");
    await failsWith("LockLost", first.proclaim("a3"));
    await (await second).resign();
    assert.equal(await next(), undefined);
    const end = observed.next();
    stop.abort();
    assert.equal((await end).done, true);
  });

  it("campaigns again after a lost term, and resigns when it is stopped", async (t) => {
    const db = await server.empty(t);
    const terms: Leadership[] = [];
    const stop = new AbortController();
    const work = async (term: Leadership): Promise<void> => {
      terms.push(term);
      await fired(term.signal);
      term.signal.throwIfAborted();
    };
    const leading = db.election("e").lead("me", work, { ...LONG, signal: stop.signal });
    await until(() => terms.length === 1, "the first term");
    await db.leases.revoke(terms[0]!.lease);
    await until(() => terms.length === 2, "the second term");
    stop.abort();
    await leading;
    assert.deepEqual([terms.length, await db.count()], [2, 0]);
    const failing = db.election("e").lead("me", () => Promise.reject(new Error("a bug")), LONG);
    await assert.rejects(failing, { message: "a bug" });
    assert.equal(await db.count(), 0);
  });

  for (const command of ["lock", "elect"] as const) {
    it(`takes turns with etcdctl ${command}`, NEEDS_ETCDCTL, async (t) => {
      const db = await server.empty(t);
      const election = db.election("x");
      const take = () => (command === "lock" ? db.lock("x", LONG) : election.campaign("ours", LONG));
      const first = await take();
      const theirs = etcdctl(t, command, "x", command === "lock" ? "--ttl=600" : "theirs");
      await queued(db, "x", 2);
      let hasStopped = false;
      const second = take().then(() => hasStopped);
      await queued(db, "x", 3);
      assert.equal(theirs.output(), "");
      await first.release();
      await until(() => theirs.output().includes("\n"), "etcdctl has its turn");
      assert.equal(theirs.output().split("\n")[0], (await election.leader())?.key);
      hasStopped = true;
      await theirs.stop();
      assert.equal(await second, true);
      if (command === "lock") return;
      const listener = etcdctl(t, "elect", "--listen", "x");
      await until(() => listener.output().endsWith("\nours\n"), "etcdctl sees our value");
    });
  }
});
