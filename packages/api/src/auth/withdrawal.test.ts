/** Access ends when it is withdrawn, and only then: for both kinds of tokens, and for calls that wait. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import * as proto from "@quorate/proto";
import { UsersLab } from "../testing/users-lab.ts";

const { AuthService, ClusterService, ElectionService, KVService, LeaseService, LockService, WatchService } = proto;
const OLD = "etcdserver: revision of auth store is old";
const DENIED = "etcdserver: permission denied";
const HOUR_MS = 3_600_000;
const NAME = ascii("k");
const WATCH = proto.newWatchRequest({
  requestUnion: { kind: "createRequest", value: proto.newWatchCreateRequest({ key: NAME }) },
});

/** "alice" may use the keys that begin with "k"; the leases 1 and 2 exist. */
async function start(t, kind, options) {
  const lab = new UsersLab(t, options);
  if (kind === "signed") {
    lab.server.signedTokens = {
      sign: (caller, done) => done(JSON.stringify(caller)),
      verify: (token, done) => done(JSON.parse(token)),
    };
  }
  await lab.addRole("k", [{ permType: proto.PermissionType.READWRITE, key: "k", rangeEnd: "l" }]);
  await lab.addUser("alice", "k");
  for (const ID of [1n, 2n]) await lab.ok(LeaseService.leaseGrant, { ID, TTL: 100_000 });
  await lab.enable();
  const [alice, root] = [await lab.logIn("alice"), await lab.logIn("root")];
  const as = (credentials) => async (method, request) =>
    (await lab.call(method, request, { credentials })).status.message;
  const asRoot = async (method, request) => assert.equal(await as(await lab.logIn("root"))(method, request), "");
  const keysOf = (lease) => lab.server.machine.parts.lessor.attachedTo(lease).size;
  /** Alice waits with lease 2 after root, who has lease 1. */
  const waitInLine = async (method) => {
    const request = (lease) => ({ name: NAME, lease, value: NAME });
    await asRoot(method, request(1n));
    const waiter = lab.send(method, request(2n), { credentials: alice });
    await nextTurn();
    assert.equal(keysOf(2n), 1);
    return waiter;
  };
  return { lab, alice, root, as, asRoot, keysOf, waitInLine };
}

const nextTurn = () => new Promise(setImmediate);
const newPassword = (name) => [
  AuthService.userChangePassword,
  proto.newAuthUserChangePasswordRequest({ name, password: "new" }),
];
const CHANGES = {
  "a role is added": [AuthService.roleAdd, { name: "other" }],
  "her password changes": newPassword("alice"),
  "she is deleted": [AuthService.userDelete, { name: "alice" }],
  "her role is revoked": [AuthService.userRevokeRole, { name: "alice", role: "k" }],
};

describe("api/auth/withdrawal", () => {
  it("serves a signed token whatever needs no keys, until its own password changes", async (t) => {
    const { alice, root, as, asRoot } = await start(t, "signed");
    const ask = async () => [
      await as(alice)(LeaseService.leaseGrant, { ID: 0n, TTL: 60 }),
      await as(alice)(LeaseService.leaseTimeToLive, { ID: 1n, keys: true }),
      await as(alice)(ClusterService.memberList, proto.newMemberListRequest()),
      await as(root)(AuthService.userList, {}),
    ];
    await asRoot(...CHANGES["a role is added"]);
    assert.deepEqual(await ask(), ["", "", "", ""]);
    await asRoot(...newPassword("alice"));
    assert.deepEqual(await ask(), [OLD, OLD, OLD, ""]);
    await asRoot(...newPassword("root"));
    assert.deepEqual(await ask(), [OLD, OLD, OLD, OLD]);
  });

  for (const kind of ["simple", "signed"]) {
    for (const [what, change] of Object.entries(CHANGES)) {
      for (const method of [LockService.lock, ElectionService.campaign]) {
        it(`${kind}: deletes the key of a waiter in ${method.path} who gives up after ${what}`, async (t) => {
          const { asRoot, keysOf, waitInLine } = await start(t, kind);
          const waiter = await waitInLine(method);
          await asRoot(...change);
          waiter.cancel();
          await nextTurn();
          assert.equal(keysOf(2n), 0);
        });
      }

      it(`${kind}: gives the lock only to a waiter who still has access after ${what}`, async (t) => {
        const { lab, asRoot, keysOf, waitInLine } = await start(t, kind);
        const waiter = await waitInLine(LockService.lock);
        await asRoot(...change);
        await asRoot(LeaseService.leaseRevoke, { ID: 1n });
        lab.services.afterStep();
        const expected = { "a role is added": "", "her role is revoked": DENIED }[what] ?? OLD;
        assert.deepEqual([(await waiter.ended).message, keysOf(2n)], [expected, expected === "" ? 1 : 0]);
      });
    }
  }

  it("refuses a read that was admitted by a member which had not yet applied the new password", async (t) => {
    const { lab, alice, root, as } = await start(t, "simple");
    lab.server.isHeld = true;
    const calls = [
      as(root)(...newPassword("alice")),
      as(alice)(KVService.range, proto.newRangeRequest({ key: NAME })),
      as(root)(...newPassword("root")),
      as(root)(AuthService.userList, {}),
    ];
    await nextTurn();
    lab.server.release();
    assert.deepEqual(await Promise.all(calls), ["", OLD, "", OLD]);
  });

  const RANGE = proto.newRangeRequest({ key: NAME, rangeEnd: ascii("l") });
  const READS = [
    [KVService.range, RANGE],
    [KVService.rangeStream, RANGE],
    [KVService.txn, proto.newTxnRequest({ success: [{ request: { kind: "requestRange", value: RANGE } }] })],
    [ElectionService.leader, { name: NAME }],
  ];
  for (const [method, request] of READS) {
    it(`does not let a queued ${method.path} read what was written after the role was revoked`, async (t) => {
      const { alice, root, as } = await start(t, "simple", { limits: { readPace: { turnUnits: 1, sliceUnits: 1 } } });
      const put = (value) => [KVService.put, proto.newPutRequest({ key: ascii("k/1"), value: ascii(value) })];
      await as(root)(...put("public"));
      // The first read uses up the budget of this turn, so the second starts after both changes.
      const calls = [
        as(alice)(method, request),
        as(alice)(method, request),
        as(root)(...CHANGES["her role is revoked"]),
      ];
      await Promise.resolve();
      calls.push(as(root)(...put("secret")));
      assert.deepEqual(await Promise.all(calls), ["", DENIED, "", ""]);
    });
  }

  const STREAMS = {
    Watch: ({ lab, alice }) => lab.stream(WatchService.watch, { credentials: alice }),
    LeaseKeepAlive: ({ lab, alice }) => lab.stream(LeaseService.leaseKeepAlive, { credentials: alice }),
    Observe: ({ lab, alice }) => lab.send(ElectionService.observe, { name: NAME }, { credentials: alice }),
    Lock: ({ waitInLine }) => waitInLine(LockService.lock),
  };
  for (const [name, open] of Object.entries(STREAMS)) {
    it(`keeps a simple token alive while a ${name} call is open, and no longer`, async (t) => {
      const started = await start(t, "simple");
      const { lab, alice, root, as } = started;
      const list = (credentials) => as(credentials)(ClusterService.memberList, proto.newMemberListRequest());
      const stream = await open(started);
      lab.server.advance(HOUR_MS);
      assert.deepEqual([await list(alice), await list(root)], ["", "etcdserver: invalid auth token"]);
      stream.cancel();
      lab.server.advance(1_000);
      lab.server.advance(HOUR_MS);
      assert.equal(await list(alice), "etcdserver: invalid auth token");
    });
  }

  it("does not let an open stream keep a revoked token", async (t) => {
    const { lab, alice, asRoot } = await start(t, "simple");
    const stream = lab.stream(WatchService.watch, { credentials: alice });
    await asRoot(...newPassword("alice"));
    stream.write(WATCH);
    const [{ cancelReason }] = await stream.until(1);
    assert.match(cancelReason, /invalid auth token/);
  });
});
