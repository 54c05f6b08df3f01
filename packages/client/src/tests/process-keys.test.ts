import assert from "node:assert/strict";
import { it } from "node:test";
import { checkLongKey } from "@quorate/testkit";
import { compare, type Entry, type Keyspace, type ListOptions, op } from "../api.ts";
import { collect, failsWith, forEachTarget, pairs, sharedServer, times } from "../testing/node-suite.ts";

const bytes = (...values: number[]): Uint8Array => Uint8Array.from(values);
const keysOf = async (db: Keyspace, options?: ListOptions): Promise<string> =>
  (await collect(db.list(options))).map(({ key }) => key).join(" ");
const numberOf = (entry: Entry | undefined): number => entry?.json<number>() ?? 0;

forEachTarget("client/keys", (target) => {
  const server = sharedServer(target);

  it("puts, gets and deletes a key, with its revisions", async (t) => {
    const db = await server.empty(t);
    assert.equal(await db.get("k"), undefined);
    const first = await db.put("k", '{"a":1}');
    const second = await db.put("k", "größer 🙂", { previous: true });
    assert.deepEqual(second.previous?.json(), { a: 1 });
    const entry = (await db.get("k"))!;
    assert.deepEqual(JSON.parse(JSON.stringify(entry)), {
      key: "k",
      value: "größer 🙂",
      createRevision: first.revision,
      modRevision: second.revision,
      version: 2,
    });
    assert.throws(() => entry.json(), /the value of "k" is not JSON/);
    assert.equal((await db.get("k", { revision: first.revision, serializable: true }))?.version, 1);
    const { deleted, previous } = await db.delete("k", { previous: true });
    assert.deepEqual([deleted, pairs(previous)], [1, ["k=größer 🙂"]]);
    assert.equal((await db.delete("k")).deleted, 0);
    await db.put("empty", "");
    assert.equal((await db.get("empty"))?.text(), "");
  });

  it("keeps very long keys out of hash tables", (t) =>
    checkLongKey(async (key) => {
      const db = await server.empty(t);
      await db.increment(key);
      await db.update(key, (entry) => `${numberOf(entry) + 1}`);
      await db.transact(async (tx) => tx.put(key, `${numberOf(await tx.get(key)) + 1}`));
      const view = await db.view({ prefix: "k" });
      assert.equal(numberOf(view.get(key)), 3);
      view.close();
    }));

  it("keeps binary keys apart, also under a prefix of 0xff", async (t) => {
    const db = await server.empty(t);
    const keys = [bytes(0), bytes(0, 0), bytes(0xfe, 0xff), bytes(0xff), bytes(0xff, 0), bytes(0xff, 0xff)];
    for (const key of keys) await db.put(key, key);
    const listed = async (options: ListOptions): Promise<Uint8Array[]> =>
      (await collect(db.list({ ...options, pageSize: 1 }))).map(({ keyBytes }) => bytes(...keyBytes));
    assert.deepEqual(await listed({ prefix: "" }), keys);
    assert.deepEqual(await listed({ prefix: bytes(0) }), keys.slice(0, 2));
    assert.deepEqual(await listed({ prefix: bytes(0xfe, 0xff) }), keys.slice(2, 3));
    assert.deepEqual(await listed({ prefix: bytes(0xff) }), keys.slice(3));
    assert.deepEqual([...(await db.get(bytes(0xff, 0)))!.value], [0xff, 0]);
  });

  it("carries long keys and large values, and refuses what is too large", async (t) => {
    const db = await server.empty(t);
    const key = (i: number): string => `${"long/".repeat(1_000)}${i}`;
    const value = (i: number): Buffer => Buffer.alloc(1_000_000, `value ${i} `);
    await Promise.all(times(6, (i) => db.put(key(i), value(i))));
    // More than gRPC's usual limit of 4 MiB in one response.
    const { entries } = await db.range({ prefix: "long/" });
    const singles = await Promise.all(times(6, (i) => db.get(key(i))));
    for (const found of [entries, singles]) assert.ok(times(6, (i) => value(i).equals(found[i]!.value)).every(Boolean));
    await failsWith("RequestTooLarge", db.put("k", new Uint8Array(1_600_000)));
    await failsWith("RequestTooLarge", db.put("k", new Uint8Array(3_000_000)));
    assert.equal(await db.get("k"), undefined);
  });

  it("lists all pages at one revision while the keys change", async (t) => {
    const db = await server.empty(t);
    const key = (i: number): string => `p/${String(i).padStart(3, "0")}`;
    for (const part of [0, 100, 200]) await db.txn({ success: times(100, (i) => op.put(key(part + i), "old")) });
    const expected = times(300, (i) => `${key(i)}=old`);
    assert.deepEqual(pairs(await collect(db.list({ prefix: "p/" }))), expected);
    assert.equal((await collect(db.list({ prefix: "p/", pageSize: 7, limit: 20 }))).length, 20);
    const seen: Entry[] = [];
    for await (const entry of db.list({ prefix: "p/", pageSize: 40 })) {
      if (seen.push(entry) % 40 !== 1) continue;
      await db.txn({ success: [op.put(key(299), "new"), op.delete(key(seen.length + 50)), op.put("p/x", "")] });
    }
    assert.deepEqual(pairs(seen), expected);
  });

  it("ends a list with Compacted if its revision goes away", async (t) => {
    const db = await server.empty(t);
    await db.txn({ success: [op.put("a", ""), op.put("b", "")] });
    const list = db.list({ prefix: "", pageSize: 1 });
    await list.next();
    const { revision } = await db.put("c", "");
    await db.compact(revision, { physical: true });
    await failsWith("Compacted", list.next());
    await failsWith("Compacted", db.get("a", { revision: revision - 1 }));
    await failsWith("Compacted", db.compact(revision));
    await failsWith("FutureRevision", db.get("a", { revision: revision + 1_000 }));
    await failsWith("FutureRevision", db.compact(revision + 1_000));
  });

  it("sorts, filters, limits and counts", async (t) => {
    const db = await server.empty(t);
    await db.put("b", "3");
    const { revision } = await db.put("c", "1");
    await db.put("a", "2");
    await db.put("b", "3");
    const all = { prefix: "" };
    assert.equal(await keysOf(db), "a b c");
    assert.equal(await keysOf(db, { ...all, descending: true, limit: 2, pageSize: 1 }), "c b");
    assert.equal(await keysOf(db, { ...all, sortBy: "value" }), "c a b");
    assert.equal(await keysOf(db, { ...all, sortBy: "createRevision" }), "b c a");
    assert.equal(await keysOf(db, { ...all, sortBy: "modRevision", descending: true }), "b a c");
    assert.equal(await keysOf(db, { ...all, sortBy: "version", descending: true, limit: 1 }), "b");
    assert.equal(await keysOf(db, { ...all, minModRevision: revision + 1, pageSize: 1 }), "a b");
    assert.equal(await keysOf(db, { ...all, maxCreateRevision: revision, pageSize: 1 }), "b c");
    assert.equal(await keysOf(db, { from: "b" }), "b c");
    assert.equal(await keysOf(db, { from: "a", to: "c" }), "a b");
    assert.equal(await keysOf(db, { from: "c", to: "a" }), "");
    const { entries, count, more } = await db.range({ ...all, limit: 2, keysOnly: true });
    assert.deepEqual([pairs(entries), count, more], [["a=", "b="], 3, true]);
    assert.deepEqual([await db.count(), await db.count({ key: "x" }), await db.count({ ...all, revision })], [3, 0, 2]);
    assert.equal((await db.delete({ from: "b" })).deleted, 2);
  });

  it("types the results of a transaction by its branch, also when nested", async (t) => {
    const db = await server.empty(t);
    const inner = op.txn({ compare: [compare.exists("x")], failure: [op.put("b", "2"), op.range({ prefix: "" })] });
    const txn = {
      compare: [compare.missing("a")],
      success: [op.put("a", "1"), inner],
      failure: [op.get("b"), op.count({ prefix: "" })],
    } as const;
    const first = await db.txn(txn);
    assert.ok(first.succeeded);
    const [put, nested] = first.results;
    assert.ok(!nested.succeeded);
    assert.equal(put.revision, first.revision);
    assert.deepEqual(pairs(nested.results[1].entries), ["a=1", "b=2"]);
    const second = await db.txn(txn);
    assert.ok(!second.succeeded);
    assert.deepEqual([second.results[0]?.text(), second.results[1]], ["2", 2]);
    await failsWith("InvalidArgument", db.txn({ success: [op.put("a", "1"), op.put("a", "2")] }));
    await failsWith("InvalidArgument", db.txn({ success: times(129, (i) => op.put(`k${i}`, "")) }));
  });

  it("compares every target with every operator", async (t) => {
    const db = await server.empty(t);
    const lease = await db.leases.grant(600);
    const { revision } = await db.put("k", "m", { lease });
    const cases = [
      [compare.value("k", "=", "m"), compare.value("k", "!=", "m")],
      [compare.value("k", "<", "n"), compare.value("missing", "!=", "m")],
      [compare.version("k", ">", 0), compare.version("k", ">", 1)],
      [compare.createRevision("k", "=", revision), compare.createRevision("k", "<", revision)],
      [compare.modRevision({ prefix: "" }, "<", revision + 1), compare.modRevision({ prefix: "" }, "<", revision)],
      [compare.lease("k", "=", lease), compare.lease("k", "=", 0n)],
      [compare.missing({ prefix: "x" }), compare.missing({ prefix: "k" })],
    ];
    for (const [i, pair] of cases.entries()) {
      const results = await Promise.all(pair.map((one) => db.txn({ compare: [one] })));
      assert.deepEqual([i, ...results.map(({ succeeded }) => succeeded)], [i, true, false]);
    }
  });

  it("swaps only what is as expected", async (t) => {
    const db = await server.empty(t);
    const created = await Promise.all(times(8, () => db.compareAndSwap("k", undefined, "one")));
    assert.equal(created.filter(Boolean).length, 1);
    const entry = await db.get("k");
    assert.equal(await db.compareAndSwap("k", "other", "two"), false);
    assert.equal(await db.compareAndSwap("k", "one", "one"), true);
    assert.equal(await db.compareAndSwap("k", entry, "two"), false);
    assert.equal(await db.compareAndSwap("k", await db.get("k"), "two"), true);
    assert.equal((await db.get("k"))?.text(), "two");
  });

  it("loses no update under contention, and keeps the key's lease", async (t) => {
    const db = await server.empty(t);
    const { lease } = await db.leases.grant(600);
    await db.put("n", "0", { lease });
    const results = await Promise.all(times(12, () => db.update("n", (entry) => String(numberOf(entry) + 1))));
    assert.equal(new Set(results).size, 12);
    assert.equal(await db.update("n", () => undefined), undefined);
    const entry = await db.get("n");
    assert.deepEqual([entry?.text(), entry?.version, entry?.lease], ["12", 13, lease]);
  });

  it("keeps the sum of concurrent transfers", async (t) => {
    const db = await server.empty(t);
    const transfer = (from: string, to: string, amount: number): Promise<void> =>
      db.transact(async (tx) => {
        const [a, b] = await Promise.all([tx.get(from), tx.get(to)]);
        tx.put(from, String(numberOf(a) - amount));
        tx.put(to, String(numberOf(b) + amount));
      });
    await Promise.all(times(9, (i) => transfer(`a${i % 3}`, `a${(i + 1) % 3}`, i)));
    assert.deepEqual(pairs(await collect(db.list())), ["a0=6", "a1=-3", "a2=-3"]);
  });

  // What the first attempt sees of a later write, and the attempts when a key that was read, or only written, changes.
  for (const [isolation, ...expected] of [
    ["serializable-snapshot", "old", 2, 2],
    ["serializable", "old", 2, 1],
    ["repeatable-read", "new", 2, 1],
    ["read-committed", "new", 1, 1],
  ] as const) {
    it(`isolates a transaction as ${isolation}`, async (t) => {
      const db = await server.empty(t);
      const attempts = async (changed: string): Promise<(string | undefined)[]> => {
        await db.txn({ success: ["read", "later", "written"].map((key) => op.put(key, "old")) });
        const seen: (string | undefined)[] = [];
        await db.transact(
          async (tx) => {
            await tx.get("read");
            if (seen.length === 0) await db.put(changed, "new");
            seen.push((await tx.get("later"))?.text());
            tx.put("written", "by the transaction");
          },
          { isolation },
        );
        return seen;
      };
      const [later, read, written] = [await attempts("later"), await attempts("read"), await attempts("written")];
      assert.deepEqual([later[0], read.length, written.length], expected);
    });
  }

  it("shows a transaction its own writes, drops them if it throws, and restarts it after a compaction", async (t) => {
    const db = await server.empty(t);
    await db.put("a", "1");
    const failing = db.transact(async (tx) => {
      tx.delete("a");
      tx.put("b", "2");
      throw new Error(`${await tx.get("a")} ${(await tx.get("b"))?.text()}`);
    });
    await assert.rejects(failing, { message: "undefined 2" });
    assert.equal(await keysOf(db), "a");
    let attempts = 0;
    const ended = await db.transact(async (tx) => {
      await tx.get("a");
      if (attempts++ === 0) await db.compact((await db.put("c", "")).revision);
      await tx.get("b");
      return tx;
    });
    assert.equal(attempts, 2);
    await failsWith("Closed", () => ended.put("late", ""));
  });

  it("rejects a transaction whose function has left reads open, and writes nothing", async (t) => {
    const db = await server.empty(t);
    for (const readsFirst of [false, true]) {
      let copies = [];
      const unawaited = db.transact(async (tx) => {
        if (readsFirst) await tx.get("a");
        copies = ["a", "b"].map(async (key) => tx.put(`copy/${key}`, (await tx.get(key))?.value ?? ""));
        tx.put("copied", "");
      });
      assert.match((await failsWith("InvalidArgument", unawaited)).message, /await/);
      // Nobody awaits such promises, so a rejection would end the process.
      await Promise.all(copies);
    }
    assert.equal(await db.count(), 0);
  });

  it("confines a namespace to its prefix", async (t) => {
    const db = await server.empty(t);
    await db.txn({ success: [op.put("app", "before"), op.put("app0", "after")] });
    const app = await server.connect(t, { namespace: "app/" });
    const inner = app.namespace("in/");
    const watch = app.watch({ prefix: "" });
    const lease = await inner.leases.grant(600);
    await inner.put("k", "1", { lease });
    await db.put("outside", "", { lease });
    const result = await app.txn({ compare: [compare.exists("in/k")], success: [op.put("x", "2"), op.get("in/k")] });
    assert.equal(result.succeeded && result.results[1]?.key, "in/k");
    assert.equal(await keysOf(db), "app app/in/k app/x app0 outside");
    assert.equal(await keysOf(app, { from: "a", pageSize: 1 }), "in/k x");
    assert.deepEqual(pairs(await collect(watch, 2)), ["in/k=1", "x=2"]);
    assert.deepEqual((await inner.leases.get(lease.lease, { keys: true }))?.keys, ["k"]);
    assert.deepEqual(pairs((await app.delete({ prefix: "" }, { previous: true })).previous), ["in/k=1", "x=2"]);
    assert.equal(await keysOf(db), "app app0 outside");
  });

  it("refuses bad arguments by name, and changes nothing", async (t) => {
    const db = await server.empty(t);
    const { revision } = await db.put("k", "v");
    const wrong = (value: unknown): never => value as never;
    const read = db.get("k");
    await read;
    const cases: [RegExp, () => unknown][] = [
      [/key must not be empty/, () => db.get("")],
      [/key must be a string/, () => db.delete(wrong(undefined))],
      [/JSON.stringify/, () => db.put("k", wrong({ a: 1 }))],
      [
        /unknown option "too"; did you mean "to"/,
        () => db.auth.roles.grant("r", "read", wrong({ from: "a", too: "b" })),
      ],
      [/unknown option "too"/, () => compare.missing(wrong({ from: "a", too: "b" }))],
      [/unknown option "key"; did you mean "keys"/, () => db.leases.get(1n, wrong({ key: true }))],
      [/unknown option "serialisable"/, () => db.cluster.members(wrong({ serialisable: true }))],
      [/unknown option "forced"/, () => db.close(wrong({ forced: true }))],
      ...[
        (options) => db.leases.grant(5, options),
        (options) => db.leases.renew(1n, options),
        (options) => db.leases.revoke(1n, options),
        (options) => db.auth.users.list(options),
        (options) => db.cluster.promote(1n, options),
        (options) => db.maintenance.alarms(options),
        (options) => db.maintenance.defragment(server.endpoint(), options),
        (options) => db.election("e").leader(options),
        (options) => db.election("e").resume(1n, options),
        (options) => db.election("e").observe(options).next(),
      ].map((call) => [/unknown option "timeout"; did you mean "timeoutMs"/, () => call({ timeout: 5 })]),
      [/unknown option "tll"; did you mean "ttl"/, () => db.put("k", "v", wrong({ tll: 5 }))],
      [/ttl must be/, () => db.put("k", "v", { ttl: 0.5 })],
      [/does not go with/, () => db.put("k", "v", { ttl: 5, lease: 1n })],
      [/bigint/, () => db.put("k", "v", { lease: wrong(7) })],
      [/exactly one/, () => db.delete({ prefix: wrong(undefined) })],
      [/unknown option "limit"/, () => db.delete(wrong({ prefix: "", limit: 1 }))],
      [/unknown option "prefix"/, () => db.delete("k", wrong({ prefix: true }))],
      [/must be an object/, () => db.list(wrong("config/")).next()],
      [/unknown option "if"/, () => db.txn(wrong({ if: [], success: [op.delete("k")] }))],
      [/array of operations/, () => db.txn({ success: [wrong(read)] })],
      [/operator/, () => compare.value("k", wrong("=="), "v")],
      [/modRevision must be/, () => db.compareAndSwap("k", wrong(null), "w")],
      [/isolation/, () => db.transact(() => {}, { isolation: wrong("snapshot") })],
      [/fromRevision/, () => db.watch({ key: "k", fromRevision: -1 })],
      [/timeoutMs/, () => db.put("k", "w", { timeoutMs: 0 })],
      [/AbortSignal/, () => db.put("k", "w", { signal: wrong(new AbortController()) })],
      [/AbortSignal/, () => db.watch({ key: "k", signal: wrong(new AbortController()) })],
      [/unknown option "hosts"/, () => server.connect(t, wrong({ hosts: "x" }))],
    ];
    for (const [message, call] of cases) assert.match((await failsWith("InvalidArgument", call)).message, message);
    await failsWith("NotFound", db.put("missing", "", { keepValue: true }));
    assert.equal((await db.range({ key: "k" })).revision, revision);
  });

  it("aborts a call, and says whether it may have been applied", async (t) => {
    const db = await server.empty(t);
    const error = await failsWith("Aborted", db.put("never", "", { signal: AbortSignal.abort("why") }));
    assert.equal(error.cause, "why");
    const stop = new AbortController();
    const [read, write] = [db.get("k", { signal: stop.signal }), db.put("k", "", { signal: stop.signal })];
    stop.abort();
    const [, unknown] = await Promise.all([failsWith("Aborted", read), failsWith("OutcomeUnknown", write)]);
    assert.equal(unknown.reason, "Aborted");
    assert.equal(await db.get("never"), undefined);
  });

  it("finishes sent calls at close, ends what is open, and refuses the rest", async (t) => {
    const other = await server.empty(t);
    const db = await server.connect(t);
    const [lock, view] = [await db.lock("lock", { ttl: 600 }), await db.view({ prefix: "" })];
    const waiting = failsWith("Closed", db.lock("lock", { ttl: 600 }));
    await other
      .watch({ prefix: "lock/", fromRevision: lock.token + 1 })
      [Symbol.asyncIterator]()
      .next();
    const watch = db.watch({ key: "quiet" });
    await watch.ready;
    const [events, put] = [collect(watch), db.put("k", "v")];
    await db.close();
    await Promise.all([put, waiting]);
    assert.deepEqual([await events, lock.signal.aborted, view.signal.aborted], [[], true, true]);
    assert.equal(await keysOf(other), "k");
    await failsWith("Closed", db.put("k", "w"));
    await failsWith("Closed", db.lock("lock"));
    await failsWith("Closed", collect(db.watch({ key: "k" })));
  });
});
