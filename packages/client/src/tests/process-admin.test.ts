import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { it, type TestContext } from "node:test";
import { waitUntil } from "@quorate/testkit";
import { type Client, ClientError } from "../api.ts";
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
} from "../testing/node-suite.ts";

const ROOT = { user: "root", password: "root's pässword" };
const APP = { user: "app", password: "secret" };

forEachTarget("client/admin/auth", (target) => {
  const server = sharedServer(target, ["--bcrypt-cost=4", "--auth-token-ttl=2"]);
  let enabled: Promise<void> | undefined;
  /** Enables auth once. `app` may use the keys under app/. */
  async function asRoot(t: TestContext): Promise<Client> {
    // It connects before auth is enabled, so it has to log in when a call is refused.
    const db = await server.connect(t, ROOT);
    enabled ??= enable(db);
    await enabled;
    return db;
  }
  async function enable({ auth }: Client): Promise<void> {
    await failsWith("AuthNotEnabled", auth.authenticate("root", "x"));
    await failsWith("FailedPrecondition", auth.enable());
    for (const { user, password } of [ROOT, APP]) {
      await auth.users.add(user, password);
      await auth.roles.add(user);
      await auth.users.grantRole(user, user);
    }
    await auth.roles.grant("app", "readwrite", { prefix: "app/" });
    await auth.enable();
  }

  it("manages users, roles and permissions", async (t) => {
    const { auth } = await asRoot(t);
    const { users, roles } = auth;
    assert.equal((await auth.status()).enabled, true);
    await users.add("cert", null);
    await roles.add("r");
    const permissions = [
      { access: "read", keys: { key: "a" } },
      { access: "write", keys: { prefix: "b/" } },
      { access: "readwrite", keys: { from: "c", to: "e" } },
      { access: "read", keys: { from: "f" } },
    ] as const;
    for (const { access, keys } of permissions) await roles.grant("r", access, keys);
    assert.deepEqual((await roles.get("r")).permissions, permissions);
    for (const { keys } of permissions) await roles.revoke("r", keys);
    await roles.grant("r", "read", { prefix: "" });
    assert.deepEqual((await roles.get("r")).permissions, [{ access: "read", keys: { prefix: "" } }]);
    await users.grantRole("cert", "r");
    assert.deepEqual(await users.get("cert"), { name: "cert", roles: ["r"] });
    assert.deepEqual([await users.list(), await roles.list()].join(" "), "app,cert,root app,r,root");
    await failsWith("AlreadyExists", users.add("cert", "x"));
    await failsWith("AlreadyExists", roles.add("r"));
    await failsWith("AuthFailed", auth.authenticate("cert", "x"));
    await users.revokeRole("cert", "r");
    await failsWith("FailedPrecondition", users.revokeRole("cert", "r"));
    await Promise.all([users.delete("cert"), roles.delete("r")]);
    await failsWith("NotFound", users.get("cert"));
    await failsWith("NotFound", roles.delete("r"));
  });

  it("tells a wrong password, a missing login and a missing permission apart", async (t) => {
    await asRoot(t);
    await failsWith("AuthFailed", server.connect(t, { ...APP, password: "wrong" }));
    const anonymous = await server.connect(t);
    await failsWith("Unauthenticated", anonymous.get("app/k"));
    await failsWith("Unauthenticated", anonymous.put("app/k", ""));
    const db = await server.connect(t, APP);
    await failsWith("PermissionDenied", db.put("other", ""));
    await failsWith("PermissionDenied", collect(db.watch({ prefix: "" })));
    await failsWith("PermissionDenied", db.lock("other"));
    await failsWith("PermissionDenied", db.auth.users.list());
    await (await db.lock("app/lock", LONG)).release();
  });

  it("logs in again when its token has expired, also for a watch that resumes", async (t) => {
    const root = await asRoot(t);
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    const [db, watcher] = [await server.connect(t, APP), await target.connect(t, { ...APP, endpoints: [relay.url] })];
    const watch = watcher.watch({ key: "app/k" });
    await watch.ready;
    const fixed = await server.connect(t, { token: await root.auth.authenticate(APP.user, APP.password) });
    // A use extends a token, so a lease of the same server measures the time.
    await waitUntil("the newest token has expired", PATIENT_MS, async () => {
      const expiry = root.watch({ key: "timer", only: "delete" });
      await root.put("timer", "", { ttl: 4 });
      await collect(expiry, 1);
      const error = await fixed.get("app/k").catch((error: ClientError) => error);
      return (error instanceof ClientError && error.code === "Unauthenticated") || undefined;
    });
    relay.lose("everything");
    await db.put("app/k", "1");
    relay.reset();
    assert.deepEqual(pairs(await collect(watch, 1)), ["app/k=1"]);
    assert.equal((await db.get("app/k"))?.version, 1);
  });

  it("stops a view whose user has lost the permission, and a client whose password was changed", async (t) => {
    const { auth } = await asRoot(t);
    await auth.users.add("guest", "old");
    await auth.users.grantRole("guest", "app");
    const relay = await Relay.start(server.member().place.clientPort);
    t.after(() => relay.close());
    const db = await target.connect(t, { user: "guest", password: "old", endpoints: [relay.url] });
    const view = await db.view({ prefix: "app/" });
    await auth.users.revokeRole("guest", "app");
    relay.reset();
    assert.equal(await fired(view.signal), "PermissionDenied");
    await auth.users.changePassword("guest", "new");
    await failsWith("AuthFailed", db.get("app/k"));
  });

  it("continues when auth is disabled", async (t) => {
    const root = await asRoot(t);
    const db = await server.connect(t, APP);
    await root.auth.disable();
    await db.put("other", "");
    assert.equal((await root.auth.status()).enabled, false);
  });
});

forEachTarget("client/admin/maintenance", (target) => {
  const server = sharedServer(target, ["--quota-backend-bytes=3000000"]);

  it("reports the member and its status", async (t) => {
    const db = await server.empty(t);
    const { revision } = await db.put("k", "v");
    const status = await db.maintenance.status({ endpoint: server.endpoint() });
    assert.deepEqual([status.leader, status.revision, status.isLearner], [status.memberId, revision, false]);
    assert.match(status.version, /^3\.\d+\.\d+/);
    const member = { name: "m1", peerUrls: [server.member().peerUrl], clientUrls: [server.endpoint()] };
    assert.deepEqual(await db.cluster.members(), [
      { ...member, id: status.memberId, isLearner: false, isReplica: false },
    ]);
    await failsWith("NotFound", db.cluster.remove(1n));
    await failsWith("AlreadyExists", db.cluster.add(member.peerUrls, { learner: true }));
    await failsWith("InvalidArgument", db.cluster.add(["no URL"]));
    await failsWith("FailedPrecondition", db.cluster.promote(status.memberId));
    await failsWith("InvalidArgument", db.maintenance.downgrade("validate", "nonsense"));
  });

  it("hashes the history up to a revision", async (t) => {
    const db = await server.empty(t);
    const { revision } = await db.put("k", "1");
    const hash = await db.maintenance.hashKV();
    await db.put("k", "2");
    assert.deepEqual(await db.maintenance.hashKV({ revision }), hash);
    assert.notEqual((await db.maintenance.hashKV()).hash, hash.hash);
  });

  it("downloads a snapshot with its checksum, and can abort that", async (t) => {
    const db = await server.empty(t);
    await db.put("k", Buffer.alloc(200_000, "in the snapshot "));
    const progress: number[] = [];
    const file = Buffer.concat(await collect(db.maintenance.snapshot({ onProgress: (n) => progress.push(n) })));
    assert.deepEqual(createHash("sha256").update(file.subarray(0, -32)).digest(), file.subarray(-32));
    assert.ok(file.includes("in the snapshot"));
    assert.equal(progress.at(-1), file.length);
    const stop = new AbortController();
    await failsWith(
      "Aborted",
      collect(db.maintenance.snapshot({ signal: stop.signal, onProgress: () => stop.abort() })),
    );
  });

  it("reports a full quota, and recovers by compacting, defragmenting and disarming", async (t) => {
    const db = await server.empty(t);
    const full = await waitUntil("the quota is reached", PATIENT_MS, () =>
      db.put("k", new Uint8Array(200_000)).then(
        () => undefined,
        (error: ClientError) => error,
      ),
    );
    assert.equal(full.reason, "NoSpace");
    const [alarm] = await waitUntil("an alarm", PATIENT_MS, async () => {
      const alarms = await db.maintenance.alarms();
      return alarms.length > 0 ? alarms : undefined;
    });
    assert.equal(alarm?.type, "NOSPACE");
    await failsWith("NoSpace", db.leases.grant(600));
    await db.compact((await db.delete("k")).revision, { physical: true });
    await db.maintenance.defragment(server.endpoint());
    await db.maintenance.disarm(alarm);
    assert.deepEqual(await db.maintenance.alarms(), []);
    await db.put("k", "fits");
  });
});
