import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  newEvent,
  newKeyValue,
  newMember,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
  newWatchResponse,
} from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { MAX_CALLS_IN_FLIGHT } from "./calls/call-window.ts";
import { grantLease, LeaseSession, renewLease } from "./session.ts";
import { operationOf } from "./task.ts";

const key = encodeUtf8("k");
const TWO = { a: "up", b: "up" };
const PASSWORD = { credentials: { kind: "password", user: "u", password: "p" } };
const put = (members) => members.start(members.core.call(KVService.put, newPutRequest({ key })));
const get = (members, more) => members.start(members.core.call(KVService.range, newRangeRequest({ key, ...more })));
const outcome = ([result]) => result && (result.error ? `${result.error.code}/${result.error.reason}` : "ok");
const urls = (members) => members.received.map(({ url }) => url);
const methods = (members) => members.received.map(({ method }) => method);

describe("client/calls", () => {
  for (const [code, message, reason] of [
    [14, "connection lost", "Unavailable"],
    [14, "etcdserver: request timed out", "Timeout"],
    [14, "etcdserver: leader changed", "Unavailable"],
    [8, "etcdserver: mvcc: database space exceeded", "NoSpace"],
    [2, "something new", "Internal"],
  ]) {
    it(`does not repeat a write after "${message}"`, () => {
      const members = new ScriptedMembers(TWO);
      const result = put(members);
      members.last.fail(code, message);
      members.advance(20_000);
      assert.deepEqual([outcome(result), members.received.length], [`OutcomeUnknown/${reason}`, 1]);
    });
  }

  it("repeats a refused write, and any read, at another member", () => {
    for (const [start, message] of [
      [put, "etcdserver: no leader"],
      [get, "connection lost"],
    ]) {
      const members = new ScriptedMembers(TWO);
      const result = start(members);
      members.last.fail(14, message);
      members.last.respond({});
      assert.deepEqual([outcome(result), urls(members).sort()], ["ok", ["a", "b"]]);
    }
  });

  it("repeats a request without a token once if auth was enabled meanwhile", () => {
    const members = new ScriptedMembers(TWO);
    const result = put(members);
    members.last.fail(3, "etcdserver: user name is empty");
    members.last.fail(3, "etcdserver: user name is empty");
    assert.deepEqual([outcome(result), members.received.length], ["Unauthenticated/Unauthenticated", 2]);
  });

  it("moves a watch that its member holds without creating it", () => {
    const members = new ScriptedMembers(TWO);
    members.core.watch(newWatchCreateRequest({ key }), { onEvents() {}, onError: assert.ifError });
    members.advance(6_000);
    assert.deepEqual(urls(members).sort(), ["a", "b"]);
    members.last.respond(newWatchResponse({ created: true }));
    members.advance(60_000);
    assert.equal(members.received.length, 2);
  });

  it("backs off, and reports the members' reason when the time is up", () => {
    const members = new ScriptedMembers(TWO);
    const result = put(members);
    while (result.length === 0) {
      while (members.last.isOpen) members.last.fail(14, "etcdserver: no leader");
      members.advance(1);
      members.last.fail(14, "etcdserver: no leader");
    }
    assert.deepEqual([result[0].error.code, result[0].error.message], ["Unavailable", "etcdserver: no leader"]);
    assert.ok(Math.abs(members.nowMs - 10_000) < 5, `${members.nowMs} ms`);
    assert.ok(members.received.length < 50, `${members.received.length} attempts`);
  });

  it("names the problem of each endpoint if none is available", () => {
    const members = new ScriptedMembers({ a: "down", b: "learner", c: "frozen" });
    const result = put(members);
    members.advance(10_000);
    assert.equal(
      result[0].error.message,
      "no endpoint is available (a: connection refused; b: it is a learner; c: no response within 5 s)",
    );
    assert.deepEqual([outcome(result), members.received], ["Unavailable/Unavailable", []]);
  });

  it("gives a learner only local reads, and everything once it is promoted", () => {
    const members = new ScriptedMembers({ a: "learner" });
    put(members);
    get(members, { serializable: true });
    assert.deepEqual(methods(members), ["Range"]);
    members.conditions.set("a", "up");
    members.advance(1_000);
    assert.deepEqual(methods(members), ["Range", "Put"]);
  });

  it("moves a read away from a frozen member, leaves a write with it, and takes it back later", () => {
    const members = new ScriptedMembers({ a: "up", b: "down" });
    const [read, write] = [get(members), put(members)];
    members.conditions.set("a", "frozen").set("b", "up");
    members.advance(2_100);
    members.last.respond({});
    for (let i = 0; i < 2; i++) put(members);
    assert.deepEqual([urls(members), outcome(read), outcome(write)], [["a", "a", "b", "b", "b"], "ok", undefined]);
    members.conditions.set("a", "up");
    members.received[1].respond({});
    members.advance(2_000);
    for (let i = 0; i < 2; i++) put(members);
    assert.deepEqual([urls(members).slice(5).sort(), outcome(write)], [["a", "b"], "ok"]);
  });

  it("keeps a slow write's connection although the probe times out", () => {
    const members = new ScriptedMembers({ a: "up" }, { timeoutMs: 60_000 });
    const write = put(members);
    members.conditions.set("a", "frozen");
    members.advance(30_000);
    members.last.respond({});
    assert.equal(outcome(write), "ok");
  });

  it("sends a burst a part at a time, lets renewals pass it, and knows that the rest was not applied", () => {
    const members = new ScriptedMembers(TWO);
    const burst = Array.from({ length: 20_000 }, () => put(members));
    assert.equal(members.received.length, MAX_CALLS_IN_FLIGHT);
    members.last.respond({});
    members.start(operationOf(renewLease(members.core, 1n, { attemptMs: 1_000 })));
    assert.deepEqual(methods(members).slice(MAX_CALLS_IN_FLIGHT), ["Put", "LeaseKeepAlive"]);
    members.core.pool.close();
    const outcomes = burst.map(outcome);
    assert.equal(outcomes.filter((text) => text === "OutcomeUnknown/Unavailable").length, MAX_CALLS_IN_FLIGHT);
    assert.deepEqual(new Set(outcomes.slice(MAX_CALLS_IN_FLIGHT + 1)), new Set(["Closed/Closed"]));
  });

  it("does not let writes that are stuck at a frozen member hold back others", () => {
    const members = new ScriptedMembers({ a: "up", b: "down" });
    for (let i = 0; i <= MAX_CALLS_IN_FLIGHT; i++) put(members);
    members.conditions.set("a", "frozen").set("b", "up");
    members.advance(2_100);
    assert.deepEqual(urls(members).slice(MAX_CALLS_IN_FLIGHT), ["b"]);
  });

  it("logs in once for all calls, and once again when their token has expired", () => {
    const members = new ScriptedMembers(TWO, PASSWORD);
    const results = [put(members), put(members)];
    members.last.respond({ token: "1" });
    const [first, second] = members.received.slice(1);
    first.fail(16, "etcdserver: invalid auth token");
    members.last.respond({ token: "2" });
    second.fail(16, "etcdserver: invalid auth token");
    members.advance(0);
    for (const call of members.received.slice(-2)) call.respond({});
    const tokens = members.received.map(({ method, headers }) => headers.token ?? method);
    assert.deepEqual(tokens, ["Authenticate", "1", "1", "Authenticate", "2", "2"]);
    assert.deepEqual(results.map(outcome), ["ok", "ok"]);
  });

  it("fails a write for good, and not as unknown, if the password is wrong", () => {
    const members = new ScriptedMembers(TWO, PASSWORD);
    const result = put(members);
    members.last.fail(3, "etcdserver: authentication failed, invalid user ID or password");
    assert.equal(outcome(result), "AuthFailed/AuthFailed");
  });

  it("waits at its close for the calls that were sent, and leaves no timer", () => {
    const members = new ScriptedMembers(TWO);
    const sent = put(members);
    const closed = members.start(operationOf(members.core.close()));
    assert.deepEqual([outcome(get(members)), outcome(closed)], ["Closed/Closed", undefined]);
    members.last.respond({});
    members.advance(0);
    assert.deepEqual([outcome(sent), outcome(closed), members.pendingTimers], ["ok", "ok", 0]);
  });
});

describe("client/sync", () => {
  const synced = (endpoint, mode) => {
    const members = new ScriptedMembers({ [endpoint]: "up" }, { sync: { intervalMs: 30_000, mode } });
    const member = (url, more) => newMember({ name: "m", clientURLs: [url], ...more });
    members.last.respond({
      members: [
        member("https://localhost:1"),
        member("https://b:1"),
        member("http://plain:1"),
        member("https://learner:1", { isLearner: true }),
      ],
    });
    return members.core.pool.statuses.map(({ url }) => url);
  };

  it("adds the other voters, never without TLS", () => {
    assert.deepEqual(synced("https://127.0.0.1:1", "extend"), ["https://127.0.0.1:1", "https://b:1"]);
  });

  it("returns to the configured endpoints when those of the member list fail", () => {
    const members = new ScriptedMembers({ "http://a:1": "up" }, { sync: { intervalMs: 30_000, mode: "replace" } });
    members.conditions.set("http://b:1", "down");
    members.last.respond({ members: [newMember({ name: "b", clientURLs: ["http://b:1"] })] });
    members.advance(40_001);
    put(members);
    assert.deepEqual([members.last.method, members.last.url], ["Put", "http://a:1"]);
  });

  it("stays behind a proxy unless it must replace its endpoints", () => {
    assert.deepEqual(synced("https://proxy:1", "extend"), ["https://proxy:1"]);
    assert.deepEqual(synced("https://proxy:1", "replace"), ["https://localhost:1", "https://b:1"]);
  });
});

describe("client/watch", () => {
  function watching(startRevision, options) {
    const members = new ScriptedMembers(TWO, options);
    const seen = [];
    const control = members.core.watch(newWatchCreateRequest({ key, startRevision }), {
      onEvents: (events) => seen.push(...events.map(({ kv }) => kv.modRevision)),
      onError: (error) => seen.push(error.code),
    });
    const send = (revision, more, clusterId = 1n) =>
      members.received
        .findLast(({ method }) => method === "Watch")
        .respond(newWatchResponse({ header: { revision, clusterId }, ...more }));
    const events = (revisions, more) =>
      send(99, { events: revisions.map((modRevision) => newEvent({ kv: newKeyValue({ modRevision }) })), ...more });
    const resumedAt = () => {
      members.last.fail(14, "connection lost");
      members.advance(500);
      return members.last.requests[0].requestUnion.value.startRevision;
    };
    return { members, seen, control, send, events, resumedAt };
  }

  it("resumes after its creation or its last whole revision, whatever the headers say", () => {
    const { seen, send, events, resumedAt } = watching(0);
    send(10, { created: true });
    assert.equal(resumedAt(), 11);
    send(50, { created: true });
    events([11, 12]);
    events([13], { fragment: true });
    assert.equal(resumedAt(), 13);
    send(50, { created: true });
    events([12, 13], { fragment: true });
    events([13, 14]);
    assert.deepEqual(seen, [11, 12, 13, 13, 14]);
  });

  it("trusts a progress response only when another follows it", () => {
    const { send, events, resumedAt, seen } = watching(5);
    send(50, { created: true });
    send(50, {});
    events([7]);
    send(50, {});
    assert.deepEqual([resumedAt(), seen], [8, [7]]);
    send(60, { created: true });
    send(60, {});
    send(70, {});
    assert.equal(resumedAt(), 61);
  });

  it("still starts at the present if a progress response overtakes its creation, as on a busy etcd", () => {
    for (const early of [1, 2]) {
      const { send, resumedAt, seen } = watching(0);
      for (let n = 0; n < early; n++) send(50, {});
      send(50, { created: true });
      assert.deepEqual([resumedAt(), seen], [51, []]);
    }
  });

  it("holds back later writes until it is created", () => {
    const { members, send } = watching(0);
    put(members);
    get(members);
    assert.deepEqual(methods(members), ["Watch", "Range"]);
    send(1, { created: true });
    assert.deepEqual(methods(members), ["Watch", "Range", "Put"]);
  });

  it("leaves a frozen member, and stays paused", () => {
    const { members, control, send } = watching(5);
    send(5, { created: true });
    control.pause();
    const first = members.last;
    members.conditions.set(first.url, "frozen");
    members.advance(7_000);
    assert.deepEqual([first.isOpen, members.last.url !== first.url, members.last.isPaused], [true, true, true]);
    control.resume();
    send(5, { created: true });
    members.advance(10_000);
    assert.deepEqual([first.isOpen, members.last.isOpen], [false, true]);
  });

  it("moves to new endpoints", () => {
    const { members, send } = watching(5);
    send(5, { created: true });
    members.core.setEndpoints(["c"]);
    members.advance(1);
    assert.deepEqual([members.received[0].isOpen, members.last.url, members.last.method], [false, "c", "Watch"]);
  });

  it("tries one new token when its permission is denied", () => {
    const { members, seen, send } = watching(5, PASSWORD);
    for (const token of ["1", "2"]) {
      members.last.respond({ token });
      send(5, { created: true, canceled: true, cancelReason: "etcdserver: permission denied" });
    }
    assert.deepEqual(
      [methods(members), seen],
      [["Authenticate", "Watch", "Authenticate", "Watch"], ["PermissionDenied"]],
    );
  });

  it("ends at a cluster with another id", () => {
    const { seen, send, resumedAt } = watching(5);
    send(5, { created: true });
    resumedAt();
    send(5, { created: true }, 2n);
    assert.deepEqual(seen, ["ClusterChanged"]);
  });
});

describe("client/session", () => {
  it("grants one lease although the response to its first request is lost", () => {
    const members = new ScriptedMembers(TWO);
    const result = members.start(operationOf(grantLease(members.core, 10)));
    members.last.fail(14, "connection lost");
    members.last.fail(9, "etcdserver: lease already exists");
    assert.deepEqual(
      members.received.map(({ requests }) => requests[0].ID),
      [result[0].value.id, result[0].value.id],
    );
  });

  it("counts its TTL from when a renewal was sent, and ends before that is over", () => {
    const members = new ScriptedMembers(TWO);
    const session = new LeaseSession(members.core, { id: 1n, ttl: 9, sentMs: members.nowMs });
    const ended = members.start(session.ended);
    members.advance(3_000 + 1_000);
    members.last.respond({ TTL: 9 });
    members.advance(7_099);
    assert.equal(outcome(ended), undefined);
    members.advance(2);
    assert.equal(outcome(ended), "LeaseLost/LeaseLost");
    assert.deepEqual(new Set(urls(members).slice(1)), new Set(["a", "b"]));
  });

  it("knows that it has ended when its timers were blocked", () => {
    const members = new ScriptedMembers(TWO);
    const session = new LeaseSession(members.core, { id: 1n, ttl: 9, sentMs: members.nowMs });
    members.nowMs += 8_500;
    assert.equal(session.isAlive, false);
  });
});
