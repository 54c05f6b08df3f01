import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, KVService, newRangeRequest } from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { acquireLock } from "./lock.ts";
import { LeaseSession } from "./session.ts";
import { operationOf } from "./task.ts";

const key = encodeUtf8("k");
const EXPIRED = [16, "etcdserver: invalid auth token"];
const loggedIn = (conditions = { a: "up" }) =>
  new ScriptedMembers(conditions, { credentials: { kind: "password", user: "u", password: "p", token: "old" } });
const open = (members, method) => members.received.findLast((call) => call.isOpen && call.method === method);

/** Advances the clock until the client sends this request. */
function next(members, method) {
  for (let i = 0; i < 1_000 && open(members, method) === undefined; i++) members.advance(10);
  return open(members, method) ?? assert.fail(`no ${method} was sent`);
}

describe("client/a token that expires during an outage", () => {
  it("does not end the wait for a lock", () => {
    const members = loggedIn();
    const result = members.start(operationOf(acquireLock(members.core, { name: key, value: key, ttl: 60 })));
    members.advance(100);
    members.last.fail(...EXPIRED);
    members.advance(35_000);
    assert.deepEqual(result, []);
    next(members, "Authenticate").respond({ token: "new" });
    assert.equal(next(members, "LeaseGrant").headers.token, "new");
  });

  it("does not end a session whose lease has time left", () => {
    const members = loggedIn();
    const session = new LeaseSession(members.core, { id: 1n, ttl: 30, sentMs: 0 });
    members.advance(10_000);
    next(members, "LeaseKeepAlive").fail(...EXPIRED);
    members.advance(12_000);
    next(members, "Authenticate").respond({ token: "new" });
    next(members, "LeaseKeepAlive").respond({ TTL: 30 });
    members.advance(9_000);
    assert.equal(session.isAlive, true);
  });

  it("is replaced by the member that then gets the retry, since the next one may hang", () => {
    const members = loggedIn({ a: "up", b: "up", c: "up" });
    for (let round = 0; round < 3; round++) {
      members.start(members.core.call(KVService.range, newRangeRequest({ key })));
      next(members, "Range").fail(...EXPIRED);
      const login = next(members, "Authenticate");
      login.respond({ token: `new ${round}` });
      const retry = next(members, "Range");
      assert.equal(retry.url, login.url, "the retry goes to the member that has just responded");
      retry.respond({});
    }
  });

  it("makes a call time out, and only the rejection of new tokens makes it unauthenticated", () => {
    const members = loggedIn();
    const get = () => members.start(members.core.call(KVService.range, newRangeRequest({ key })));
    const late = get();
    members.advance(100);
    members.last.fail(...EXPIRED);
    members.advance(10_001);
    const rejected = get();
    for (const token of ["1", "2"]) {
      next(members, "Authenticate").respond({ token });
      next(members, "Range").fail(...EXPIRED);
    }
    members.advance(10_001);
    assert.deepEqual([late[0].error.code, rejected[0].error.code], ["Timeout", "Unauthenticated"]);
  });
});
