/** TTLs and guards on writes, reads of many keys, watches with initial values, and JSON values. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { type Client, compare, op, type Schema } from "../api.ts";
import { collect, failsWith, forEachTarget, LONG, pairs, sharedServer, times } from "../testing/node-suite.ts";

type User = { readonly age: number };

const USER: Schema<User> = {
  "~standard": {
    validate: (value) =>
      typeof (value as User).age === "number"
        ? { value: value as User }
        : { issues: [{ message: "expected a number", path: [{ key: "age" }] }] },
  },
};
const SLOW_USER: Schema<User> = { "~standard": { validate: async (value) => USER["~standard"].validate(value) } };

forEachTarget("client/values", (target) => {
  const server = sharedServer(target, ["--max-txn-ops=40"]);

  async function ttlOf(db: Client, key: string): Promise<number | undefined> {
    const lease = (await db.get(key))?.lease;
    return lease === undefined ? undefined : (await db.leases.get(lease))?.grantedTtl;
  }

  it("leaves one lease after repeated writes with a TTL, from any client", async (t) => {
    const [db, one, other] = [await server.empty(t), await server.connect(t), await server.connect(t)];
    const before = await db.leases.list();
    for (let i = 0; i < 4; i++)
      assert.equal((await (i % 2 === 0 ? one : other).put("k", "v", LONG)).previous, undefined);
    await Promise.all(times(20, () => one.put("k", "v", LONG)));
    assert.equal(await one.compareAndSwap("k", undefined, "never", LONG), false);
    await one.update("k", () => "updated", LONG);
    for (const _ of [1, 2]) await one.txn({ success: [op.put("a", "", LONG), op.put("b", "", LONG)] });
    // A client finishes its revocations before it closes.
    await Promise.all([one.close(), other.close()]);
    const left = (await db.leases.list()).filter((id) => !before.includes(id));
    assert.deepEqual(new Set(left), new Set((await db.getMany(["k", "a"])).map((entry) => entry?.lease)));
  });

  it("never revokes a lease that is still needed", async (t) => {
    const [db, writer] = [await server.empty(t), await server.connect(t)];
    const session = await db.session(LONG);
    await db.put("in/own", "", { lease: session });
    await db.txn({ success: [op.put("in/a", "", LONG), op.put("in/b", "", LONG)] });
    await db.put("in/lender", "", LONG);
    await db.put("out", "", { lease: (await db.get("in/lender"))?.lease });
    for (const key of ["own", "a", "lender"]) await writer.namespace("in/").put(key, "", LONG);
    await writer.close();
    assert.deepEqual([await db.count(), (await db.leases.get(session.lease))?.grantedTtl], [5, 600]);
  });

  it("takes a TTL in every kind of write, and extends nothing if the write fails", async (t) => {
    const db = await server.empty(t);
    await db.compareAndSwap("swapped", undefined, "", { ttl: 100 });
    await db.compareAndSwap("swapped", undefined, "", { ttl: 999 });
    await db.update("updated", () => "", { ttl: 200 });
    await db.update("updated", () => "again");
    await db.transact((tx) => tx.put("transacted", "", { ttl: 300 }));
    const nested = op.txn({ success: [op.put("nested", "", { ttl: 400 })] });
    await db.txn({ compare: [compare.exists("none")], failure: [nested, op.put("plain", "")] });
    const ttls = await Promise.all(
      ["swapped", "updated", "transacted", "nested", "plain"].map((key) => ttlOf(db, key)),
    );
    assert.deepEqual(ttls, [100, 200, 300, 400, undefined]);
    assert.equal((await db.put("updated", "", { ...LONG, previous: true })).previous?.text(), "again");
    await failsWith("InvalidArgument", () => op.put("k", "", { ttl: 1, keepLease: true }));
    await failsWith(
      "InvalidArgument",
      db.update("k", () => undefined, { ttl: 0.5 }),
    );
  });

  it("puts and deletes only while a guard holds", async (t) => {
    const db = await server.empty(t);
    const lock = await db.lock("lock", LONG);
    const { guard } = lock;
    const { revision } = await db.put("a", "1", { guard });
    assert.equal((await db.get("a"))?.modRevision, revision);
    await db.put("b", "2", { guard, ...LONG });
    assert.deepEqual(pairs((await db.delete("b", { guard, previous: true })).previous), ["b=2"]);
    await lock.release();
    await failsWith("GuardFailed", db.put("a", "3", { guard }));
    await failsWith("GuardFailed", db.delete({ prefix: "" }, { guard }));
    assert.deepEqual(pairs(await collect(db.list())), ["a=1"]);
  });

  it("reads more keys than fit into a transaction, at one revision", async (t) => {
    const db = await server.empty(t);
    const write = (value: string) => db.txn({ success: [op.put("first", value), op.put("last", value)] });
    const { revision } = await write("0");
    const keys = ["first", ...times(200, (i) => `none/${i}`), "last"];
    let isReading = true;
    const writing = (async () => {
      for (let i = 1; isReading; i++) await write(String(i));
    })();
    const entries = await db.getMany(keys).finally(() => (isReading = false));
    await writing;
    assert.deepEqual(
      [entries.length, entries[1], entries[0]?.modRevision],
      [202, undefined, entries[201]!.modRevision],
    );
    assert.deepEqual(
      (await db.getMany(["last", "first"], { revision })).map((entry) => entry?.text()),
      ["0", "0"],
    );
    assert.deepEqual(await db.getMany([]), []);
    await failsWith("FutureRevision", db.getMany(keys, { revision: revision + 10_000 }));
  });

  it("begins a watch with the current values", async (t) => {
    const db = await server.empty(t);
    // More than a watch buffers.
    const large = "x".repeat(600_000);
    await db.put("w/b", large);
    const { revision } = await db.put("w/a", large);
    const watch = db.namespace("w/").watch({ prefix: "", initial: true });
    assert.equal(await watch.ready, revision);
    await db.delete("w/a");
    const batches = await collect(watch.batches(), 2);
    const seen = batches.map(({ events }) => events.map(({ type, key }) => `${type} ${key}`));
    assert.deepEqual([seen, batches[0]?.revision], [[["put a", "put b"], ["delete a"]], revision]);
    await failsWith("InvalidArgument", () => db.watch({ key: "k", initial: true, fromRevision: 1 }));
  });

  it("lets a view wait for a revision, also that of another key", async (t) => {
    const db = await server.empty(t);
    const view = await db.view({ prefix: "v/" });
    await view.waitFor((await db.put("v/a", "1")).revision);
    assert.deepEqual([pairs(view), view.isCurrent], [["v/a=1"], true]);
    const { revision } = await db.put("other", "");
    await view.waitFor(revision);
    assert.equal(view.revision, revision);
    await failsWith("Timeout", view.waitFor(revision + 1, { timeoutMs: 50 }));
    const waiting = view.waitFor(revision + 1);
    view.close();
    await failsWith("Closed", waiting);
    assert.equal(view.isCurrent, false);
  });

  it("checks JSON values with a schema", async (t) => {
    const db = await server.empty(t);
    for (const schema of [USER, SLOW_USER]) {
      const users = db.json(schema);
      await users.put("ann", { age: 31 });
      assert.deepEqual(await users.update("ann", (user) => ({ age: user!.age + 1 })), { age: 32 });
      assert.deepEqual([await users.get("ann"), await users.get("bob")], [{ age: 32 }, undefined]);
      // JSON has no NaN, so a reader would get null.
      const { message } = await failsWith("InvalidArgument", users.put("ann", { age: Number.NaN }));
      assert.equal(message, 'the value of "ann" does not fit the schema: age: expected a number');
      await db.put("old", "{}");
      await failsWith("FailedPrecondition", users.get("old"));
      await db.put("typo", "{age: 3}");
      assert.match((await failsWith("FailedPrecondition", users.get("typo"))).message, /"typo" is not JSON/);
    }
    const [ann, old, typo] = await db.getMany(["ann", "old", "typo"]);
    await failsWith("FailedPrecondition", () => typo?.json(USER));
    assert.throws(() => typo?.json(), SyntaxError);
    assert.equal(ann?.json(USER).age, 32);
    await failsWith("FailedPrecondition", () => old?.json(USER));
    await failsWith("InvalidArgument", () => ann?.json(SLOW_USER));
  });
});
