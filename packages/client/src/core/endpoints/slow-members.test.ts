import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  LeaseService,
  LockService,
  newEvent,
  newKeyValue,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
  newWatchResponse,
} from "@quorate/proto";
import { ScriptedMembers } from "../../testing/scripted-members.ts";

const key = encodeUtf8("k");
const PUT = [KVService.put, newPutRequest({ key })];
const GET = [KVService.range, newRangeRequest({ key })];
const RENEW = [LeaseService.leaseKeepAlive, { ID: 1n }];

/** Each of these returns how long a member takes for a call. This one is stopped for 380 of every 400 ms. */
const starved = (nowMs) => Math.max(0, 380 - (nowMs % 400)) + 2;
const onlyAt = (urls, takes) => (call, nowMs) => (urls.includes(call.url) ? takes(nowMs) : 2);
const quick = () => 2;

/** A write takes 300 ms to be applied at `url`, and the linearizable reads there wait for it. */
function slowDisk(url) {
  let appliedMs = 0;
  return (call, nowMs) => {
    if (call.method === "Put") appliedMs = nowMs + 300;
    return call.url === url ? Math.max(2, appliedMs - nowMs) : 2;
  };
}

/** A client of members that respond after `takes(call, nowMs)`. */
class Lab extends ScriptedMembers {
  takes = quick;
  answer = (call) => call.respond({});

  constructor(urls = "abc") {
    super(Object.fromEntries([...urls].map((url) => [url, "up"])));
    this.onReceived = (call) => {
      if (call.method !== "Watch")
        this.core.host.after(this.takes(call, this.nowMs), () => call.isOpen && this.answer(call));
    };
  }

  get slow() {
    return this.core.pool.statuses.flatMap(({ url, isSlow }) => (isSlow ? url : [])).join("");
  }

  /** Makes the calls in turn, one at a time. Each must succeed at its first attempt. */
  run(ms, calls = [PUT], pauseMs = 0) {
    const [first, untilMs, everSlow] = [this.received.length, this.nowMs + ms, new Set()];
    let made = 0;
    for (; this.nowMs < untilMs; this.advance(pauseMs)) {
      const results = this.start(this.core.call(...calls[made++ % calls.length]));
      while (results.length === 0) this.advance(2);
      assert.ifError(results[0].error);
      for (const url of this.slow) everSlow.add(url);
    }
    const all = this.received.slice(first);
    const urls = all.filter(({ method }) => method !== "MemberList").map(({ url }) => url);
    assert.equal(urls.length, made);
    const counts = {};
    for (const url of urls) counts[url] = (counts[url] ?? 0) + 1;
    const [used, probes] = [Object.keys(counts).sort().join(""), all.length - made];
    return { used, probes, counts, everSlow: [...everSlow].join("") };
  }
}

describe("client/slow-members", () => {
  for (const [name, fault, calls, pauseMs, withinMs] of [
    ["a starved member", () => onlyAt("b", starved), [PUT, GET], 0, 3_000],
    ["a starved member that only gets renewals", () => onlyAt("b", starved), [RENEW], 1_030, 10_000],
    ["a member with a slow disk", () => slowDisk("b"), [PUT], 0, 3_000],
    ["a slow disk that only rare writes show", () => slowDisk("b"), [PUT, GET, GET, GET], 350, 10_000],
  ]) {
    it(`leaves ${name}, shares the calls among the others, and returns when it has recovered`, () => {
      const lab = new Lab();
      lab.takes = fault();
      lab.run(withinMs, calls, pauseMs);
      const { used, counts, probes } = lab.run(20_000, calls, pauseMs || 20);
      assert.deepEqual([used, lab.slow], ["ac", "b"]);
      assert.ok(Math.abs(counts.a - counts.c) <= 1);
      assert.ok(probes <= 3 * 20, `${probes} probes: over one comparison a second`);
      lab.takes = quick;
      lab.run(withinMs + 2_000, calls, pauseMs || 20);
      const after = lab.run(5_000, calls, pauseMs || 20);
      assert.deepEqual([after.used, after.probes, lab.slow], ["abc", 0, ""]);
    });
  }

  it("sends no probe and sets no timer while calls are quick, or with a single endpoint", () => {
    const single = new Lab("a");
    single.takes = () => 300;
    for (const lab of [new Lab(), single]) {
      const timers = lab.pendingTimers;
      assert.deepEqual([lab.run(3_000).probes, lab.pendingTimers], [0, timers]);
    }
  });

  it("stays while the leader is starved, and leaves that member once it only follows", () => {
    const lab = new Lab();
    lab.takes = onlyAt("abc", starved);
    const { used, everSlow, probes } = lab.run(60_000);
    assert.deepEqual([used, everSlow], ["abc", ""]);
    assert.ok(probes <= 3 * 30, `${probes} probes`);
    lab.takes = onlyAt("a", starved);
    lab.run(5_000);
    assert.equal(lab.slow, "a");
  });

  it("does not gather at a member that is quicker than most", () => {
    const lab = new Lab();
    lab.takes = onlyAt("bc", () => 200);
    assert.equal(lab.run(10_000).everSlow, "");
  });

  it("ignores one hiccup", () => {
    const lab = new Lab();
    const untilMs = lab.nowMs + 300;
    lab.takes = onlyAt("b", (nowMs) => (nowMs < untilMs ? 200 : 2));
    const { everSlow, probes } = lab.run(3_000);
    assert.deepEqual([everSlow, probes > 0], ["", true]);
  });

  const many = { count: 50_000 };
  for (const [name, call, response] of [
    ["a large range", [KVService.range, newRangeRequest({ key, rangeEnd: key })], many],
    ["a large deletion", [KVService.deleteRange, { key }], { deleted: 50_000 }],
    [
      "a large range in a transaction",
      [KVService.txn, { compare: [], success: [], failure: [] }],
      { responses: [{ response: { kind: "responseRange", value: many } }] },
    ],
    ["a lock that waits", [LockService.lock, { name: key }], {}],
  ]) {
    it(`does not blame a member for ${name}, although that always comes to the same one and blocks it`, () => {
      const lab = new Lab();
      const isCostly = ({ requests }) => requests[0] === call[1];
      let busy = { untilMs: 0 };
      lab.takes = (received, nowMs) => {
        if (isCostly(received)) busy = { url: received.url, untilMs: nowMs + 400 };
        return received.url === busy.url ? Math.max(2, busy.untilMs - nowMs) : 2;
      };
      lab.answer = (received) => received.respond(isCostly(received) ? response : {});
      const { everSlow, probes } = lab.run(10_000, [call, GET, PUT]);
      assert.deepEqual([everSlow, probes], ["", 0]);
    });
  }

  it("does not blame a member for large values that always come to it", () => {
    const lab = new Lab();
    lab.takes = ({ method }) => (method === "Put" ? 300 : 2);
    assert.equal(lab.run(10_000, [PUT, GET, GET]).everSlow, "");
  });

  function withSlowMember() {
    const lab = new Lab();
    lab.takes = onlyAt("b", () => 300);
    return lab;
  }

  it("uses a slow member when the others fail", () => {
    const lab = withSlowMember();
    lab.run(3_000);
    lab.answer = (call) => (call.url === "b" ? call.respond({}) : call.fail(14, "etcdserver: no leader"));
    const results = lab.start(lab.core.call(...PUT));
    lab.advance(500);
    assert.deepEqual([results, lab.run(1_000).used], [[{ value: {} }], "b"]);
  });

  it("keeps away from a slow member that is unresponsive part of the time", () => {
    const lab = withSlowMember();
    lab.run(3_000);
    lab.conditions.set("b", "frozen");
    lab.takes = onlyAt("b", () => 60_000);
    lab.run(11_000, [PUT], 20);
    assert.equal(lab.core.pool.statuses[1].state, "unresponsive");
    lab.conditions.set("b", "up");
    lab.takes = onlyAt("b", () => 300);
    assert.equal(lab.run(3_000, [PUT], 20).used, "ac");
  });

  it("returns to a member if the comparisons are refused", () => {
    const lab = withSlowMember();
    lab.run(3_000);
    lab.answer = (call) => (call.method === "MemberList" ? call.fail(7, "permission denied") : call.respond({}));
    lab.run(6_000, [PUT], 20);
    assert.equal(lab.slow, "");
  });

  it("sends nothing while it is idle, and leaves no timer when it is closed", () => {
    const lab = withSlowMember();
    lab.run(3_000);
    lab.advance(1_000);
    const sent = lab.received.length;
    lab.advance(60_000);
    assert.equal(lab.received.length, sent);
    lab.run(1);
    lab.core.pool.close();
    lab.advance(1);
    assert.equal(lab.pendingTimers, 0);
  });

  it("moves a watch after its next complete events, without a gap or an interruption", () => {
    const lab = withSlowMember();
    const revisions = [];
    const listener = { onEvents: (_, at) => revisions.push(at), onInterrupted: assert.fail, onError: assert.ifError };
    const streams = () => lab.received.filter(({ method, isOpen }) => method === "Watch" && isOpen);
    for (let i = 0; i < 3; i++) lab.core.watch(newWatchCreateRequest({ key }), listener);
    for (const stream of streams()) stream.respond(newWatchResponse({ created: true, header: { revision: 5 } }));
    lab.run(3_000);
    const slow = streams().find(({ url }) => url === "b");
    const events = [newEvent({ kv: newKeyValue({ key, modRevision: 9 }) })];
    slow.respond(newWatchResponse({ header: { revision: 7 } }));
    slow.respond(newWatchResponse({ events, fragment: true }));
    assert.ok(slow.isOpen);
    slow.respond(newWatchResponse({ events }));
    assert.ok(slow.isOpen);
    lab.last.respond(newWatchResponse({ created: true, header: { revision: 9 } }));
    assert.deepEqual([slow.isOpen, revisions, streams().length], [false, [9], 3]);
    assert.deepEqual([lab.last.url === "b", lab.last.requests[0].requestUnion.value.startRevision], [false, 10]);
  });

  it("leaves a watch on the slow member if the others refuse its token", () => {
    const lab = withSlowMember();
    const revisions = [];
    const listener = { onEvents: (_, at) => revisions.push(at), onInterrupted: assert.fail, onError: assert.ifError };
    const streams = () => lab.received.filter(({ method }) => method === "Watch");
    for (let i = 0; i < 3; i++) lab.core.watch(newWatchCreateRequest({ key }), listener);
    for (const stream of streams()) stream.respond(newWatchResponse({ created: true }));
    lab.run(3_000);
    for (const modRevision of [9, 10]) {
      const events = [newEvent({ kv: newKeyValue({ key, modRevision }) })];
      streams()
        .find(({ url }) => url === "b")
        .respond(newWatchResponse({ events }));
      lab.last.fail(16, "etcdserver: invalid auth token");
    }
    assert.deepEqual([revisions, streams().length], [[9, 10], 4]);
  });
});
