/** A watch or an observer gets no event once its user may no longer read the keys, and is not disturbed otherwise. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, latin1FromBytes, StatusCode } from "@quorate/base";
import * as proto from "@quorate/proto";
import { NO_CREDENTIALS } from "../call/call.ts";
import { UsersLab } from "../testing/users-lab.ts";

const { AuthService, ElectionService, PermissionType, WatchService } = proto;
const WITHDRAWN = {
  code: StatusCode.Unavailable,
  message: "quorate: access to the watched keys was withdrawn: log in and watch again",
};
const K = { key: ascii("k"), rangeEnd: ascii("l") };
const REVOKE = ["authRoleRevokePermission", { role: "k", ...K }];
const GRANT = ["authRoleGrantPermission", { name: "k", perm: { ...K, permType: PermissionType.READ } }];
const DELETE = ["authUserDelete", { name: "alice" }];
const withHash = (hashedPassword) => ({ name: "alice", password: "", hashedPassword, options: undefined });
const NEW_PASSWORD = ["authUserChangePassword", withHash("bmV3")];
const WITHDRAWALS = {
  "she is deleted": [DELETE],
  "her role is revoked": [["authUserRevokeRole", { name: "alice", role: "k" }]],
  "her role is deleted": [["authRoleDelete", { role: "k" }]],
  "her permission is revoked": [REVOKE],
  "she may only write": [[GRANT[0], { name: "k", perm: { ...K, permType: PermissionType.WRITE } }]],
  "another user gets her name": [
    DELETE,
    ["authUserAdd", withHash("bmV3")],
    ["authUserGrantRole", { user: "alice", role: "k" }],
  ],
};

const nextTurn = () => new Promise(setImmediate);
const create = (value) =>
  proto.newWatchRequest({ requestUnion: { kind: "createRequest", value: proto.newWatchCreateRequest(value) } });
const valuesOf = ({ messages }) =>
  messages.flatMap(({ kv, events = [{ kv }] }) => events.map((event) => latin1FromBytes(event.kv.value)));
const progressOf = ({ messages }) =>
  messages.filter((one) => !one.created && one.events.length === 0).map((one) => [one.watchId, one.header.revision]);

/** "alice" may use the keys that begin with "k", and through another role those that begin with "o". */
async function start(t, { isSigned = false, isEnabled = true, limits = {} } = {}) {
  const lab = new UsersLab(t, { limits });
  t.after(() => lab.services.stop());
  const { server } = lab;
  if (isSigned) {
    server.signedTokens = {
      sign: (caller, done) => done(JSON.stringify(caller)),
      verify: (token, done) => done(JSON.parse(token)),
    };
  }
  await lab.addRole("k", [{ permType: PermissionType.READWRITE, key: "k", rangeEnd: "l" }]);
  await lab.addRole("o", [{ permType: PermissionType.READ, key: "o", rangeEnd: "p" }]);
  await lab.addUser("alice", "k");
  await lab.ok(AuthService.userGrantRole, { user: "alice", role: "o" });
  if (isEnabled) await lab.enable();
  /** Applies the entries in one step of the member. */
  const step = async (...entries) => {
    for (const [kind, value] of entries) {
      const caller = server.machine.parts.auth.ofMembers;
      const settled = await new Promise((resolve) => server.propose(caller, { kind, value }, resolve));
      assert.notEqual(settled.kind, "failed", settled.code);
    }
    lab.services.afterStep();
  };
  const credentials = isEnabled ? await lab.logIn("alice") : NO_CREDENTIALS;
  const watch = async (requests = [K], client = { credentials }) => {
    const stream = lab.stream(WatchService.watch, client);
    for (const [i, request] of requests.entries()) {
      stream.write(create(request));
      if (i % 500 === 0) await stream.until(i + 1);
    }
    await stream.until(requests.length);
    return stream;
  };
  const observe = async () => {
    await step(put("k/1", "first"));
    const stream = lab.send(ElectionService.observe, { name: ascii("k") }, { credentials });
    await stream.until(1);
    return stream;
  };
  return { lab, step, watch, observe, credentials };
}

function put(key, value) {
  return ["put", proto.newPutRequest({ key: ascii(key), value: ascii(value) })];
}

const remove = (key) => ["deleteRange", proto.newDeleteRangeRequest({ key: ascii(key) })];

/** Waits until the stream has ended, or has delivered the value. */
async function outcomeOf(stream, value) {
  while (stream.status === undefined && !valuesOf(stream).includes(value)) await nextTurn();
  return stream.status ?? "delivered";
}

describe("api/watch/withdrawn-watches", () => {
  for (const [what, entries] of Object.entries(WITHDRAWALS)) {
    for (const kind of ["watch", "observe"]) {
      it(`${kind}: ends before the next event when ${what}`, async (t) => {
        const started = await start(t);
        const stream = await started[kind]();
        await started.step(...entries, put("k/1", "secret"));
        assert.deepEqual(await outcomeOf(stream, "secret"), WITHDRAWN);
        assert.ok(!valuesOf(stream).includes("secret"));
        assert.equal(started.lab.services.pump.size, 0);
      });
    }

    it(`ends an idle watch when ${what}`, { timeout: 5_000 }, async (t) => {
      const { step, watch } = await start(t, { limits: { electionTimeoutMs: 10 } });
      const stream = await watch();
      await step(...entries);
      assert.deepEqual(await stream.ended, WITHDRAWN);
    });
  }

  for (const isSigned of [false, true]) {
    const tokens = isSigned ? "signed" : "simple";
    it(`${tokens}: keeps a watch through a new password, an expired token and other changes`, async (t) => {
      const { lab, step, watch } = await start(t, { isSigned });
      const stream = await watch();
      await step(["authRoleAdd", { name: "other" }], ["authUserRevokeRole", { name: "alice", role: "o" }]);
      await step(NEW_PASSWORD);
      await step(["authUserChangePassword", withHash("b3Ro")]);
      lab.server.machine.parts.auth.tokens.clear();
      await step(["authDisable", {}], ["authEnable", {}]);
      await nextTurn();
      await step(put("k", "later"));
      assert.equal(await outcomeOf(stream, "later"), "delivered");
    });

    it(`${tokens}: an observer follows a new leader after an unrelated change, but not after a new password`, async (t) => {
      const { step, observe } = await start(t, { isSigned });
      const stream = await observe();
      await step(["authRoleAdd", { name: "other" }], put("k/2", "second"), remove("k/1"));
      assert.equal(await outcomeOf(stream, "second"), "delivered");
      await step(NEW_PASSWORD, put("k/3", "third"), remove("k/2"));
      assert.equal((await outcomeOf(stream, "third")).message, "etcdserver: revision of auth store is old");
    });
  }

  it("does not show an observer the next leader, whom it reads after the withdrawal", async (t) => {
    const { lab, step, observe } = await start(t);
    const stream = await observe();
    await step(put("k/2", "second"), remove("k/1"), ["authRoleAdd", { name: "other" }]);
    await outcomeOf(stream, "second");
    const held = [];
    t.mock.method(lab.server, "confirmRead", (confirmed) => held.push(confirmed));
    await step(remove("k/2"));
    await step(DELETE, put("k/3", "secret"));
    await nextTurn();
    held[0]();
    assert.deepEqual(await outcomeOf(stream, "secret"), WITHDRAWN);
  });

  it("keeps a watch and an observer between the two entries of a grant", async (t) => {
    const { step, watch, observe } = await start(t, { limits: { electionTimeoutMs: 60_000 } });
    const streams = [await observe(), await watch()];
    await step(put("k/1", "before"), REVOKE);
    for (let turn = 0; turn < 10; turn++) await nextTurn();
    await step(GRANT);
    for (const stream of streams) assert.equal(await outcomeOf(stream, "before"), "delivered");
  });

  it("ends a watch that is catching up, and drops what was queued for a cancelled one", async (t) => {
    const { step, watch } = await start(t);
    const [behind, cancelling] = [await watch(), await watch()];
    for (const stream of [behind, cancelling]) stream.pause();
    await step(put("k", "x".repeat(100_000)));
    for (let turn = 0; turn < 3; turn++) await nextTurn();
    behind.write(create({ ...K, startRevision: 1 }));
    await step(DELETE, put("k", "secret"));
    cancelling.write(proto.newWatchRequest({ requestUnion: { kind: "cancelRequest", value: { watchId: 0 } } }));
    for (const stream of [behind, cancelling]) {
      stream.resume();
      assert.deepEqual(await outcomeOf(stream, "secret"), WITHDRAWN);
      assert.ok(!valuesOf(stream).includes("secret"));
    }
  });

  it("ends anonymous watches when auth is enabled, and keeps those whose certificate may read", async (t) => {
    const { lab, step, watch } = await start(t, { isEnabled: false });
    const named = (commonName) => watch([K], { credentials: { ...NO_CREDENTIALS, commonName } });
    const streams = [await watch(), await named("stranger"), await named("alice")];
    await lab.enable();
    await step(put("k", "secret"));
    const outcomes = await Promise.all(streams.map((stream) => outcomeOf(stream, "secret")));
    assert.deepEqual(outcomes, [WITHDRAWN, WITHDRAWN, "delivered"]);
  });

  it("tells a watch where to resume if, and only if, the revision that its client knows is compacted", async (t) => {
    const { step, watch } = await start(t);
    const stream = await watch([K, { key: ascii("o/idle") }, { key: ascii("o/unsent") }, { key: ascii("o/busy") }]);
    await step(put("x", ""), put("x", ""), put("o/busy", "revision 4"), ["compaction", { revision: 3 }]);
    await outcomeOf(stream, "revision 4");
    await step(...WITHDRAWALS["her role is revoked"], put("k", "secret"), put("o/unsent", "revision 6"), put("x", ""));
    assert.deepEqual(await outcomeOf(stream, "secret"), WITHDRAWN);
    assert.deepEqual(progressOf(stream), [
      [0, 4],
      [1, 7],
      [2, 5],
    ]);
  });

  it("sends the remaining fragments of a response first, which a progress notification would cut short", async (t) => {
    const { step, watch } = await start(t, { limits: { maxRequestBytes: 700_000 } });
    const stream = await watch([{ ...K, fragment: true }]);
    stream.pause();
    for (const key of ["k1", "k2", "k3", "k4"]) await step(put(key, "x".repeat(650_000)));
    stream.resume();
    await stream.until(5);
    const deleting = await watch([{ ...K, fragment: true, prevKv: true }]);
    deleting.pause();
    await step(["deleteRange", proto.newDeleteRangeRequest(K)]);
    for (let turn = 0; turn < 3; turn++) await nextTurn();
    await step(DELETE, put("k", "secret"));
    for (let turn = 0; turn < 3; turn++) await nextTurn();
    deleting.resume();
    assert.deepEqual(await outcomeOf(deleting, "secret"), WITHDRAWN);
    assert.deepEqual(
      deleting.messages.slice(1).map(({ fragment }) => fragment),
      [true, true, true, false],
    );
  });

  it("checks many watches over several turns, and meanwhile delivers their events", async (t) => {
    const { lab, step, watch } = await start(t);
    const others = Array.from({ length: 20_000 }, (_, i) => ({ key: ascii(`o${i}`) }));
    const stream = await watch([...others, K]);
    const lookups = t.mock.method(lab.server.machine.parts.auth, "accessOf");
    await step(...WITHDRAWALS["her role is revoked"], put("o1", "public"));
    assert.equal(await outcomeOf(stream, "public"), "delivered");
    while (stream.status === undefined) {
      assert.ok(lookups.mock.callCount() <= 5_000, `${lookups.mock.callCount()} checks in one turn`);
      lookups.mock.resetCalls();
      await nextTurn();
      assert.ok(lookups.mock.callCount() > 0 || lab.services.pump.size === 0, "the check has stopped");
    }
    assert.deepEqual(stream.status, WITHDRAWN);
  });

  it("ends many streams over several turns", async (t) => {
    const { lab, step, watch } = await start(t);
    for (let i = 0; i < 20; i++) await watch(Array(200).fill(K));
    await step(DELETE);
    for (let left = 4_000; left > 0;) {
      await nextTurn();
      const { synced } = lab.server.watchable.counts;
      assert.ok(synced < left && left - synced <= 1_000, `${left - synced} watches ended in one turn`);
      left = synced;
    }
  });
});
