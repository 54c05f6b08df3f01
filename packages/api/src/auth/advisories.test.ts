/** What went wrong with users and roles in etcd, as it was published, each case by the name of its advisory. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import * as proto from "@quorate/proto";
import { NO_CREDENTIALS } from "../call/call.ts";
import { UsersLab } from "../testing/users-lab.ts";

const { AuthService, ClusterService, KVService, LeaseService, MaintenanceService, WatchService } = proto;
const { READ, WRITE } = proto.PermissionType;
const DENIED = "etcdserver: permission denied";
const NO_USER = "etcdserver: user name is empty";
const LEASE = 7n;

const op = (kind, value) => proto.newRequestOp({ request: { kind, value } });

/** "alice" may write "w" and read "r"; the key "secret" and its lease are root's. */
async function start(t) {
  const lab = new UsersLab(t);
  await lab.addRole("r", [
    { permType: WRITE, key: "w" },
    { permType: READ, key: "r" },
  ]);
  await lab.addUser("alice", "r");
  await lab.ok(LeaseService.leaseGrant, { ID: LEASE, TTL: 600 });
  await lab.ok(KVService.put, proto.newPutRequest({ key: ascii("secret"), value: ascii("x"), lease: LEASE }));
  await lab.enable();
  const alice = await lab.logIn("alice");
  const as = (credentials) => async (method, request) =>
    (await lab.call(method, request, { credentials })).status.message;
  return { lab, alice, asAlice: as(alice), asNobody: as(NO_CREDENTIALS) };
}

describe("api/auth/advisories", () => {
  it("CVE-2026-33413: unauthenticated callers get no response", async (t) => {
    const { lab, asNobody } = await start(t);
    const calls = [
      [ClusterService.memberList, proto.newMemberListRequest()],
      [MaintenanceService.alarm, proto.newAlarmRequest()],
      [MaintenanceService.alarm, proto.newAlarmRequest({ action: proto.AlarmAction.ACTIVATE })],
      [LeaseService.leaseGrant, { ID: 0n, TTL: 60 }],
      [LeaseService.leaseRevoke, { ID: 9n }],
      [LeaseService.leaseLeases, {}],
      [KVService.compact, proto.newCompactionRequest({ revision: 1 })],
    ];
    for (const [method, request] of calls) assert.equal(await asNobody(method, request), NO_USER, method.path);
    const stream = lab.send(LeaseService.leaseKeepAlive, { ID: LEASE });
    assert.equal((await stream.ended).message, NO_USER);
  });

  it("CVE-2026-33343: transactions inside transactions are checked, also in the branch that does not run", async (t) => {
    const { asAlice } = await start(t);
    for (const branch of ["success", "failure"]) {
      let txn = proto.newTxnRequest({
        [branch]: [op("requestPut", proto.newPutRequest({ key: ascii("secret") }))],
      });
      for (let depth = 0; depth < 5; depth++) {
        txn = proto.newTxnRequest({ [branch]: [op("requestTxn", txn)] });
        assert.equal(await asAlice(KVService.txn, txn), DENIED, `${branch} ${depth}`);
      }
    }
  });

  it("CVE-2026-44283: a put in a transaction reads and uses leases like any other", async (t) => {
    const { asAlice } = await start(t);
    const put = (init) => proto.newPutRequest({ key: ascii("w"), ...init });
    for (const request of [put({ prevKv: true }), put({ lease: LEASE })]) {
      assert.equal(await asAlice(KVService.put, request), DENIED);
      const txn = proto.newTxnRequest({ success: [op("requestPut", request)] });
      assert.equal(await asAlice(KVService.txn, txn), DENIED);
    }
    assert.equal(await asAlice(KVService.put, put({})), "");
  });

  it("GHSA-xg4h-6gfc-h4m8: read permission on one key does not allow a watch from that key on", async (t) => {
    const { lab, alice } = await start(t);
    const stream = lab.stream(WatchService.watch, { credentials: alice });
    for (const rangeEnd of ["", "\0"]) {
      const value = proto.newWatchCreateRequest({ key: ascii("r"), rangeEnd: ascii(rangeEnd) });
      stream.write(proto.newWatchRequest({ requestUnion: { kind: "createRequest", value } }));
    }
    const [one, all] = await stream.until(2);
    assert.deepEqual([one.created, one.canceled], [true, false]);
    assert.deepEqual([all.created, all.canceled, all.watchId], [true, true, -1]);
    assert.equal(all.cancelReason, `rpc error: code = PermissionDenied desc = ${DENIED}`);
  });

  it("CVE-2023-32082: the keys of a lease are returned only to users who may read them", async (t) => {
    const { asAlice } = await start(t);
    assert.equal(await asAlice(LeaseService.leaseTimeToLive, { ID: LEASE, keys: true }), DENIED);
    assert.equal(await asAlice(LeaseService.leaseTimeToLive, { ID: LEASE, keys: false }), "");
    assert.equal(await asAlice(LeaseService.leaseLeases, {}), DENIED);
    assert.equal(await asAlice(LeaseService.leaseRevoke, { ID: LEASE }), DENIED);
  });

  it("CVE-2021-28235: a password does not outlive its request, in the log or in what is proposed", async (t) => {
    const { lab } = await start(t);
    const asked = lab.server.proposedBodies.map((body) =>
      JSON.stringify(body, (_key, value) => (typeof value === "bigint" ? `${value}` : value)),
    );
    assert.ok(asked.some((text) => text.includes("authenticate")));
    for (const text of asked) assert.doesNotMatch(text, /password of/);
  });

  it("etcd 14571: permissions change at once, even if they were cached", async (t) => {
    const { lab, asAlice } = await start(t);
    const get = proto.newRangeRequest({ key: ascii("r") });
    assert.equal(await asAlice(KVService.range, get), "");
    const root = await lab.logIn("root");
    const request = proto.newAuthRoleRevokePermissionRequest({ role: "r", key: ascii("r") });
    assert.equal((await lab.call(AuthService.roleRevokePermission, request, { credentials: root })).status.message, "");
    assert.equal(await asAlice(KVService.range, get), DENIED);
  });
});
