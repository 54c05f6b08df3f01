/** To run for months, a client must outlast stalls and failed logins, leak nothing, and use what it was given. */
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { it, type TestContext } from "node:test";
import { inspect } from "node:util";
import { until, waitUntil } from "@quorate/testkit";
import { type Client, op } from "../api.ts";
import { Relay } from "../testing/node-relay.ts";
import {
  collect,
  failsWith,
  forEachTarget,
  LONG,
  PATIENT_MS,
  pairs,
  sharedServer,
  times,
} from "../testing/node-suite.ts";

const FINISHED = { done: true, value: undefined };

forEachTarget("client/lasting", (target) => {
  const server = sharedServer(target, ["--bcrypt-cost=4"]);

  function watchers(count: number): Promise<boolean> {
    return waitUntil(`${count} watchers`, PATIENT_MS, async () => {
      const metrics = await (await fetch(`${server.endpoint()}/metrics`)).text();
      return metrics.includes(`\netcd_debugging_mvcc_watcher_total ${count}\n`) || undefined;
    });
  }

  it("ends an idle watch or observe() on return(), and frees its watcher", async (t) => {
    const db = await server.empty(t);
    const leaders = db.election("e").observe();
    await leaders.next();
    const idle = [db.watch({ key: "k" })[Symbol.asyncIterator](), db.watch({ key: "k" }).batches(), leaders];
    const unread = db.watch({ key: "k" })[Symbol.asyncIterator]();
    const pending = idle.map((iterator) => iterator.next());
    await watchers(4);
    let hasEnded = false;
    const ends = Promise.all([...pending, ...[...idle, unread].map((iterator) => iterator.return())]);
    void ends.then(() => (hasEnded = true));
    await until(() => hasEnded, "the iterators end");
    assert.deepEqual(
      await ends,
      times(7, () => FINISHED),
    );
    await watchers(0);
  });

  it("leaves no listener on a signal, which would keep that of AbortSignal.any in memory", async (t) => {
    const db = await server.empty(t);
    const signal = AbortSignal.any([new AbortController().signal]);
    await Promise.all([db.put("k", "", { signal }), db.get("k", { signal }), collect(db.list({ key: "k", signal }))]);
    await (await db.lock("lock", { signal })).release();
    await db.election("e").lead("", () => {}, { signal });
    await collect(db.election("e").observe({ signal }), 1);
    (await db.view({ key: "k", signal })).close();
    db.watch({ key: "k", signal }).close();
    assert.deepEqual(getEventListeners(signal, "abort"), []);
  });

  it("resolves with a live session after a stall of its whole TTL", async (t) => {
    const db = await server.empty(t);
    const opening = db.session({ ttl: 2 });
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2_000);
    assert.equal((await opening).signal.aborted, false);
  });

  it("stores what a buffer held at the time of the call", async (t) => {
    const db = await server.empty(t);
    // More than a client sends at once.
    const count = target.transport === "fetch" ? 20 : 1_100;
    const buffer = Buffer.alloc(6);
    const fill = (text: string): Buffer => buffer.fill(text);
    const names = times(count, (i) => `k/${String(i).padStart(4, "0")}`);
    await Promise.all(names.map((name) => db.put(fill(name), buffer)));
    const listed = db.list({ from: fill("k/0000") });
    fill("zzzzzz");
    assert.deepEqual(
      pairs(await collect(listed)),
      names.map((name) => `${name}=${name}`),
    );

    const ops = [op.put(fill("a"), "1")];
    const calls = [
      db.txn({ success: ops }),
      db.update(fill("b"), () => "2"),
      db.namespace(fill("c")).put("!", "3"),
    ] as const;
    ops.length = 0;
    fill("z");
    assert.equal((await Promise.all(calls))[0].results.length, 1);
    assert.deepEqual(pairs(await collect(db.list({ from: "a", to: "d" }))), ["aaaaaa=1", "bbbbbb=2", "cccccc!=3"]);
  });

  it("refuses half a character, which UTF-8 would change", async (t) => {
    const db = await server.empty(t);
    for (const half of ["😀".slice(0, 1), `${"x".repeat(300)}\udc00`]) {
      await failsWith("InvalidArgument", db.put(half, ""));
      await failsWith("InvalidArgument", db.put("k", half));
      await failsWith("InvalidArgument", db.auth.users.add("ann", half));
    }
    await db.put("😀", "😀");
    assert.deepEqual(pairs(await collect(db.list())), ["😀=😀"]);
  });

  it("returns results that JSON.stringify and console.log can show", async (t) => {
    const db = await server.empty(t);
    const [status, members, lease] = [
      await db.maintenance.status(),
      await db.cluster.members(),
      await db.leases.grant(600),
    ];
    const [lock, info] = [await db.lock("lock", LONG), await db.leases.get(lease.lease)];
    const shown = JSON.parse(JSON.stringify({ status, members, lease, info, lock, all: await db.leases.list() }));
    const [memberId, leaseId] = [status.memberId.toString(16), lease.lease.toString(16)];
    assert.deepEqual([shown.status.leader, shown.members[0].id], [memberId, memberId]);
    assert.deepEqual([shown.lease.lease, shown.info.lease, shown.all.includes(leaseId)], [leaseId, leaseId, true]);
    assert.equal(shown.lock.token, lock.token);

    await db.put("text", "größe");
    await db.put("binary", Uint8Array.of(255));
    assert.match(inspect(await db.get("text")), /key: 'text',\s+value: 'größe',\s+createRevision/);
    assert.match(inspect(await db.get("binary")), /value: (Uint8Array\(1\) \[ 255 \]|<Buffer ff>)/);
  });

  /** Enables auth for the rest of the test. */
  async function withUsers(t: TestContext): Promise<{ root: Client; relay: Relay }> {
    const setup = await server.empty(t);
    const { auth } = setup;
    await auth.roles.add("app");
    await auth.roles.grant("app", "readwrite", { prefix: "app/" });
    await auth.roles.grant("app", "write", { prefix: "drop/" });
    for (const [user, role] of [
      ["root", "root"],
      ["ann", "app"],
    ] as const) {
      await auth.users.add(user, "first");
      await auth.users.grantRole(user, role);
    }
    await auth.enable();
    const relay = await Relay.start(server.member().place.clientPort);
    // Hooks run in the order in which they were added, so this one has its client.
    t.after(async () => {
      relay.close();
      await root.auth.disable();
      await Promise.all([root.auth.users.delete("root"), root.auth.users.delete("ann"), root.auth.roles.delete("app")]);
    });
    const root = await server.connect(t, { user: "root", password: "first" });
    return { root, relay };
  }

  it("keeps a view through a failed login, and shows whether it is current", async (t) => {
    const { root, relay } = await withUsers(t);
    const db = await server.connect(t, { endpoints: [relay.url], sync: false, user: "ann", password: "first" });
    const codes: (string | undefined)[] = [];
    const view = await db.view({ prefix: "app/", onStatus: (error) => codes.push(error?.code) });
    await watchers(1);
    await root.auth.users.changePassword("ann", "second");
    relay.reset();
    await root.put("app/k", "1");
    await until(() => codes.includes("AuthFailed") || view.signal.aborted, "the login fails");
    assert.deepEqual([view.signal.aborted, view.isCurrent], [false, false]);
    await root.auth.users.changePassword("ann", "first");
    // The view must also get past a change that it is not sent.
    await root.put("other", "");
    await waitUntil("the view is current", PATIENT_MS, () => view.isCurrent || undefined);
    assert.deepEqual([pairs(view), codes.at(-1)], [["app/k=1"], undefined]);
  });

  it("asks a function for the password or the token, and waits out a rotation", async (t) => {
    const { root, relay } = await withUsers(t);
    let password = "first";
    const db = await server.connect(t, {
      endpoints: [relay.url],
      sync: false,
      user: "ann",
      password: async () => password,
    });
    const byToken = await server.connect(t, { token: () => root.auth.authenticate("ann", password) });
    const codes: (string | undefined)[] = [];
    const watch = db.watch({ key: "app/k", onStatus: (error) => codes.push(error?.code) });
    await watch.ready;
    await root.auth.users.changePassword("ann", "second");
    relay.reset();
    await waitUntil("the watch reports the failed login", PATIENT_MS, () => codes.includes("AuthFailed") || undefined);
    const lock = db.lock("app/lock", LONG);
    assert.match(
      (await failsWith("Unauthenticated", byToken.get("app/k"))).message,
      /function for the token has failed/,
    );
    password = "second";
    await byToken.put("app/k", "1");
    assert.deepEqual(pairs(await collect(watch, 1)), ["app/k=1"]);
    await (await lock).release();
    await failsWith("AuthFailed", server.connect(t, { user: "ann", password: () => "wrong" }));
  });

  it("serves a user with few permissions", async (t) => {
    const { root } = await withUsers(t);
    const db = await server.connect(t, { user: "ann", password: "first" });
    for (const value of ["1", "2"]) await db.put("drop/k", value, LONG);
    assert.equal((await root.get("drop/k"))?.version, 2);
    const app = db.namespace("app/");
    await app.queue("q").push("job");
    await (await app.queue("q").take()).ack();
    await Promise.all([app.increment("n"), app.register("r", "", LONG), app.semaphore("s", 2, LONG)]);
    await failsWith("PermissionDenied", db.register("drop/r", ""));
    await failsWith("PermissionDenied", db.queue("drop/q").take());
    await db.close();
  });
});
