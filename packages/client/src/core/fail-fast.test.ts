import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, KVService, newRangeRequest, newWatchCreateRequest } from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { ignore } from "./task.ts";

const key = encodeUtf8("k");
const FAST = { failsFast: true };
const NO_LEADER = "etcdserver: no leader";
const get = (members: ScriptedMembers) => members.start(members.core.call(KVService.range, newRangeRequest({ key })));

describe("client/failsFast", () => {
  it("fails at once if each endpoint is down or a learner", () => {
    const [result] = get(new ScriptedMembers({ a: "down", b: "learner" }, FAST));
    assert.equal(result?.error?.message, "no endpoint is available (a: connection refused; b: it is a learner)");
  });

  it("waits for a connection attempt, up to the dial timeout", () => {
    const members = new ScriptedMembers({ a: "down", b: "frozen" }, { ...FAST, dialTimeoutMs: 300 });
    const results = get(members);
    members.advance(298);
    assert.equal(results.length, 0);
    members.advance(1);
    assert.match(results[0]?.error?.message ?? "", /b: no response within 0.3 s/);
  });

  it("tries each member once", () => {
    const members = new ScriptedMembers({ a: "up", b: "up", c: "down" }, FAST);
    const results = get(members);
    members.last.fail(14, NO_LEADER);
    members.last.fail(14, NO_LEADER);
    assert.deepEqual(members.received.map(({ url }) => url).sort(), ["a", "b"]);
    assert.equal(results[0]?.error?.message, NO_LEADER);
  });

  it("lets a watch wait, with the token of the user that it acts for", () => {
    const members = new ScriptedMembers({ a: "down" }, FAST);
    const caller = members.core.actAs({ kind: "token", token: "theirs" });
    caller.watch(newWatchCreateRequest({ key }), { onEvents: ignore, onError: ignore });
    members.conditions.set("a", "up");
    members.advance(1_000);
    assert.deepEqual([members.last.method, members.last.headers.token], ["Watch", "theirs"]);
  });
});
