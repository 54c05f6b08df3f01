/** Tests the order of the gates with two teams. The member's clock stands still, so a rate is a fixed budget. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import { prefixEnd } from "@quorate/mvcc";
import * as proto from "@quorate/proto";
import { type Client, NO_CREDENTIALS } from "../call/call.ts";
import { prefixRange } from "../call-record/action.ts";
import { parseNetwork } from "../limits/networks.ts";
import { type LimitRule, newRate } from "../limits/rules.ts";
import { newLimitRule } from "../testing/limit-rule.ts";
import { UsersLab } from "../testing/users-lab.ts";

const { AuthService, ElectionService, KVService, LockService, WatchService } = proto;
const DENIED = "etcdserver: permission denied";
const STALE = "etcdserver: invalid auth token";
const FULL = 'quorate: rate limit exceeded: the queue of rule "r" is full';
const OVER = 'quorate: prefix quota exceeded: rule "r" has max-keys 1';
const TEAM_A = { prefixes: [prefixRange("/a/")] };

const rate = (fields: Parameters<typeof newRate>[0]) => ({ rate: newRate({ maxQueuedCalls: 0, ...fields }) });
const ONE_CALL = rate({ callsPerSecond: 1 });
const quota = (maxKeys: number) => ({ quota: { range: prefixRange("/a/"), maxKeys, maxBytes: Infinity } });
const put = (key: string, bytes = 1) => proto.newPutRequest({ key: ascii(key), value: new Uint8Array(bytes) });
const under = (prefix: string) => ({ key: ascii(prefix), rangeEnd: prefixEnd(ascii(prefix)) });
const list = (prefix: string) => proto.newRangeRequest(under(prefix));
const putOp = (key: string, bytes = 1) => ({ request: { kind: "requestPut", value: put(key, bytes) } as const });
const watch = (prefix: string) =>
  proto.newWatchRequest({ requestUnion: { kind: "createRequest", value: proto.newWatchCreateRequest(under(prefix)) } });
const from = (address: string) => ({ origin: { front: "grpc", address, port: 1 } as const });

function putIfVersion(key: string, value: number): proto.TxnRequest {
  const targetUnion = { kind: "version", value } as const;
  return proto.newTxnRequest({ compare: [proto.newCompare({ key: ascii(key), targetUnion })], success: [putOp(key)] });
}

/** Each caller has an address of its own. Without a rule the member has no limiter. */
async function start(t: TestContext, rule?: Partial<LimitRule>) {
  const lab = new UsersLab(t, { hasLimits: rule !== undefined });
  t.after(() => lab.services.stop());
  for (const name of ["a", "b"]) {
    await lab.addRole(name, [{ permType: proto.PermissionType.READWRITE, key: `/${name}/`, rangeEnd: `/${name}0` }]);
    await lab.addUser(name, name);
  }
  await lab.enable();
  const owner = { credentials: await lab.logIn("a"), ...from("10.0.0.1") };
  const stranger = { credentials: await lab.logIn("b"), ...from("10.0.0.2") };
  const root = { credentials: await lab.logIn("root"), ...from("10.0.0.3") };
  const stale = { credentials: { ...NO_CREDENTIALS, token: "stale.1" }, ...from("10.0.0.4") };
  lab.limiter?.setRules([newLimitRule({ name: "r", ...rule })]);
  const send = async <Req, Res>(client: Partial<Client>, method: proto.Method<Req, Res>, request: Req) =>
    (await lab.call(method, request, client)).status.message;
  return { lab, owner, stranger, root, stale, send };
}

describe("api/gates/request-gates", () => {
  const networks = [parseNetwork("10.0.0.0/30")!];
  const per = (whom: "user" | "address") => rate({ callsPerSecond: 1, per: whom });
  // The stranger, the stale token, the owner and root each put two keys of the owner, in this order.
  for (const [name, rule, matched, ...expected] of [
    ["everybody", ONE_CALL, 8, DENIED, FULL, FULL, FULL, FULL, FULL, FULL, FULL],
    ["a network", { ...ONE_CALL, networks }, 6, DENIED, FULL, STALE, STALE, FULL, FULL, FULL, FULL],
    ["each address", per("address"), 8, DENIED, FULL, STALE, FULL, "", FULL, "", FULL],
    ["each user", per("user"), 8, DENIED, FULL, STALE, FULL, "", FULL, "", FULL],
    ["two users", { ...ONE_CALL, users: ["a", "b"] }, 2, DENIED, DENIED, STALE, STALE, "", FULL, "", ""],
    ["a prefix", { ...ONE_CALL, ...TEAM_A }, 4, DENIED, DENIED, STALE, STALE, "", FULL, FULL, FULL],
    ["bytes", { ...rate({ bytesPerSecond: 6 }), ...TEAM_A }, 4, DENIED, DENIED, STALE, STALE, "", FULL, FULL, FULL],
    ["a quota", quota(1), 4, DENIED, DENIED, STALE, STALE, "", OVER, "", OVER],
  ] as const) {
    it(`applies a rule for ${name} to an owner, a stranger and root`, async (t) => {
      const { lab, owner, stranger, root, stale, send } = await start(t, rule);
      const results = [];
      for (const client of [stranger, stale, owner, root])
        for (const key of ["/a/1", "/a/2"]) results.push(await send(client, KVService.put, put(key)));
      assert.deepEqual(results, expected);
      assert.equal(lab.limiter?.stats()[0]?.matched, matched);
    });
  }

  it("responds to a stranger as it does without limits, although the rate and the quota are used up", async (t) => {
    const name = ascii("/a/lock");
    const value = ascii("v");
    const calls = [
      [KVService.range, list("/a/")],
      [KVService.range, { ...list("/"), serializable: true }],
      [KVService.rangeStream, list("/a/")],
      [KVService.put, put("/a/new")],
      [KVService.put, put("")],
      [KVService.put, { ...put("/a/new"), ignoreValue: true }],
      [KVService.txn, putIfVersion("/a/new", 0)],
      [KVService.txn, { ...putIfVersion("/a/1", 0), success: [putOp("/b/1")] }],
      [KVService.txn, proto.newTxnRequest({ failure: [putOp("/a/1"), putOp("/a/1")] })],
      [LockService.lock, { name, lease: 0n }],
      [ElectionService.campaign, { name, lease: 0n, value }],
      [ElectionService.proclaim, { leader: { name, key: name, rev: 1, lease: 0n }, value }],
      [ElectionService.leader, { name }],
      [ElectionService.observe, { name }],
    ] as const;
    const responsesWith = async (rule?: Partial<LimitRule>): Promise<string[]> => {
      const { lab, owner, stranger, stale, send } = await start(t, rule);
      await send(owner, KVService.put, put("/a/1"));
      const responses = [];
      for (const client of [stranger, stale, {}]) {
        for (const [method, request] of calls) responses.push(await lab.failure(method, request, client));
        responses.push((await lab.send(WatchService.watch, watch("/a/"), client).until(1))[0]!.cancelReason);
      }
      return responses;
    };
    assert.deepEqual(await responsesWith({ ...ONE_CALL, ...TEAM_A, ...quota(1) }), await responsesWith());
  });

  it("serves and charges a caller whose grant this member has yet to apply", async (t) => {
    const { lab, stranger, root, send } = await start(t, { ...rate({ callsPerSecond: 3 }), ...TEAM_A });
    lab.server.isHeld = true;
    void send(root, AuthService.userGrantRole, { user: "b", role: "a" });
    const watching = lab.send(WatchService.watch, watch("/a/"), stranger);
    const read = () => send(stranger, KVService.range, list("/a/"));
    const calls = [send(stranger, KVService.put, put("/a/1")), read(), read()];
    lab.server.release();
    assert.equal((await watching.until(1))[0]?.cancelReason, "");
    assert.deepEqual(await Promise.all(calls), ["", "", FULL]);
  });

  it("denies without a quorum only what it would serve without one", async (t) => {
    const { lab, stranger, send } = await start(t, { ...ONE_CALL, ...TEAM_A });
    lab.server.failure = "Timeout";
    assert.equal(await send(stranger, KVService.range, list("/a/")), "etcdserver: request timed out");
    assert.equal(await send(stranger, KVService.range, { ...list("/a/"), serializable: true }), DENIED);
  });

  it("does not show a full quota to a caller whose revocation this member has yet to apply", async (t) => {
    const { lab, owner, root, send } = await start(t, quota(0));
    void send(root, AuthService.userRevokeRole, { name: "a", role: "a" });
    assert.equal(await send(owner, KVService.put, put("/a/1")), DENIED);
    assert.ok(!lab.server.proposed.includes("put"));
  });

  for (const [name, method, request] of [
    ["range", KVService.range, list("/")],
    ["range whose rows are read late", KVService.range, { ...list("/"), key: ascii("!") }],
    ["sorted range", KVService.range, { ...list("/"), sortOrder: proto.SortOrder.DESCEND }],
    ["range stream", KVService.rangeStream, list("/")],
    ["watch", WatchService.watch, watch("/")],
  ] as const) {
    it(`charges a prefix for its own bytes in a wider ${name}, and for no others`, async (t) => {
      for (const ownBytes of [1, 6_000]) {
        const { lab, owner, root, send } = await start(t, { ...rate({ bytesPerSecond: 10_000 }), ...TEAM_A });
        const watching = name === "watch" ? lab.send(method, request, root) : undefined;
        const success = [putOp("/a", 20_000), putOp("/a/1", ownBytes), putOp("/a0", 200_000), putOp("/b/", 20_000)];
        success.push(putOp("!first", 140_000));
        assert.equal(await send(root, KVService.txn, proto.newTxnRequest({ success })), "");
        lab.services.afterStep();
        await (watching?.until(2) ?? send(root, method, request));
        assert.equal(await send(owner, KVService.put, put("/a/2")), ownBytes === 1 ? "" : FULL);
      }
    });
  }

  it("does not pause a wide watch for the debt of a prefix whose events it did not get", async (t) => {
    const { lab, owner, stranger, root, send } = await start(t, { ...rate({ bytesPerSecond: 1_000 }), ...TEAM_A });
    await send(owner, KVService.put, put("/a/1", 900));
    const backup = lab.send(WatchService.watch, watch("/"), root);
    await send(owner, KVService.range, list("/a/"));
    for (let i = 0; i < 3; i++) {
      await send(stranger, KVService.put, put("/b/1"));
      lab.services.afterStep();
    }
    await nextTurn();
    assert.equal(backup.messages.length, 4);
  });

  it("lets an address over its rate log in and probe, and limits its failed logins separately", async (t) => {
    const { lab, owner, stranger, send } = await start(t, ONE_CALL);
    const logIn = (client: Partial<Client>, password = "password of a") =>
      send(client, AuthService.authenticate, { name: "a", password });
    for (let i = 0; i < 10; i++) assert.match(await logIn(stranger, "guess"), /authentication failed/);
    void logIn(stranger, "guess");
    assert.equal(lab.limiter?.stats()[0]?.queuedCalls, 1);

    for (const expected of ["", FULL]) assert.equal(await send(owner, KVService.put, put("/a/1")), expected);
    assert.deepEqual(new Set(await Promise.all(Array.from({ length: 50 }, () => logIn(owner)))), new Set([""]));
    const probe = { linearizable: false, history: { knownId: 0n } };
    assert.equal(await send(owner, proto.ClusterService.memberList, probe), "");
  });

  it("admits all contenders for the last key of a quota, also after a deletion that is yet to be applied", async (t) => {
    const { lab, owner, send } = await start(t, quota(1));
    for (const key of ["/a/first", "/a/second"]) {
      const contenders = Array.from({ length: 40 }, () => send(owner, KVService.txn, putIfVersion(key, 0)));
      const other = send(owner, KVService.put, put("/a/other"));
      assert.deepEqual([new Set(await Promise.all(contenders)), await other], [new Set([""]), OVER]);
      // This deletion passes no gate here, like one through another member.
      const value = proto.newDeleteRangeRequest({ key: ascii(key) });
      lab.server.propose(lab.server.machine.parts.auth.ofMembers, { kind: "deleteRange", value }, () => {});
    }
  });
});
