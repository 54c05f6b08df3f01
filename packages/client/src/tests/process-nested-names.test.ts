/** Queues, locks and elections beside other keys under their prefix: those of a nested name, and plain keys. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { op } from "../api.ts";
import { collect, failsWith, forEachTarget, LONG, sharedServer, times } from "../testing/node-suite.ts";

const FOLDERS = ["jobs", "claims", "tries", "delayed", "timers", "failed", "errors", "ids", "waiters"];
const STATES = ["waiting", "running", "delayed", "failed"];
const versionsOf = async (db) => (await collect(db.list())).map(({ key, modRevision }) => `${key} ${modRevision}`);

forEachTarget("client/nested-names", (target) => {
  const server = sharedServer(target);

  it("neither shows nor changes the jobs of nested queues", async (t) => {
    const db = await server.empty(t);
    const queue = db.queue("mails");
    const nested = await Promise.all(FOLDERS.map((folder) => db.queue(`mails/${folder}`).push("nested")));
    const before = await versionsOf(db);
    assert.deepEqual(await queue.counts(), { waiting: 0, running: 0, delayed: 0, failed: 0 });
    for (const state of STATES) assert.deepEqual(await collect(queue.list(state)), []);
    for (const id of nested.map((name) => `jobs/${name}`)) {
      const results = [queue.get(id), queue.cancel(id), queue.retry(id), queue.remove(id)];
      assert.deepEqual(await Promise.all(results), [undefined, false, false, false]);
    }
    await failsWith("FailedPrecondition", queue.push("own", { id: `jobs/${nested[FOLDERS.indexOf("ids")]}` }));
    assert.deepEqual(await versionsOf(db), before);
  });

  it("lets a consumer take only its own jobs, also if other names begin with digits", async (t) => {
    const db = await server.empty(t);
    const queue = db.queue("mails");
    const push = (name) => Promise.all(FOLDERS.map((folder) => db.queue(`mails/${folder}${name}`).push("nested")));
    for (const name of ["", "/0", "/0001", "/2027"]) await push(name);
    const before = await versionsOf(db);
    for (const state of STATES) assert.deepEqual(await collect(queue.list(state)), []);
    await queue.push("delayed", { delayMs: 1 });
    const first = await queue.take(LONG);
    assert.equal(first.text(), "delayed");
    // The watch reports these keys.
    await push("/later");
    await queue.push("plain");
    const second = await queue.take(LONG);
    assert.equal(second.text(), "plain");
    await Promise.all([first.ack(), second.ack()]);
    const after = new Set(await versionsOf(db));
    assert.deepEqual(
      before.filter((version) => !after.has(version)),
      [],
    );
    assert.equal([...after].filter((version) => version.includes("/later/")).length, FOLDERS.length);
  });

  it("takes neither a plain key nor a nested election for the leader", async (t) => {
    const db = await server.empty(t);
    const election = db.election("shop");
    await db.txn({ success: ["config", "1"].map((name) => op.put(`shop/${name}`, "plain")) });
    await db.register("shop/cafe", "registered", LONG);
    await db.election("shop/eu").campaign("nested", LONG);
    const leaders = election.observe();
    assert.deepEqual([await election.leader(), (await leaders.next()).value], [undefined, undefined]);
    const { lease } = await election.campaign("own", LONG);
    assert.deepEqual([(await election.leader()).text(), (await leaders.next()).value.text()], ["own", "own"]);
    assert.equal((await election.resume(lease)).lease, lease);
    await leaders.return();
  });

  it("lets a lock wait only for its own contenders", async (t) => {
    const db = await server.empty(t);
    await db.lock("a/before", LONG);
    const first = await db.tryLock("a", LONG);
    assert.notEqual(first, undefined);
    await db.lock("a/between", LONG);
    assert.equal(await db.tryLock("a", LONG), undefined);
    const second = await db.semaphore("a", 2, LONG);
    const third = db.semaphore("a", 2, LONG);
    await first.release();
    assert.ok((await third).token > second.token);
  });

  it("counts the contenders of etcd's clients, whose keys have the lease in hex or in decimal", async (t) => {
    const db = await server.empty(t);
    const { lease } = await db.leases.grant(LONG.ttl);
    for (const name of [lease.toString(16), lease.toString(16).padStart(16, "0"), `${lease}`]) {
      await db.put(`e/${name}`, "theirs", { lease });
      assert.deepEqual([(await db.election("e").leader()).text(), await db.tryLock("e", LONG)], ["theirs", undefined]);
      await db.delete(`e/${name}`);
    }
  });

  it("refuses a name with very many other keys", async (t) => {
    const db = await server.empty(t);
    await Promise.all(times(11, (n) => db.txn({ success: times(100, (i) => op.put(`users/${n}/${i}`, "")) })));
    await failsWith("FailedPrecondition", db.election("users").leader());
    await failsWith("FailedPrecondition", db.lock("users", LONG));
  });
});
