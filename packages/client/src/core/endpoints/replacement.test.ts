/** Connections that die silently, and members without a leader. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  MaintenanceService,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
  newWatchResponse,
} from "@quorate/proto";
import { ScriptedMembers } from "../../testing/scripted-members.ts";
import { LeaseSession } from "../session.ts";

const key = encodeUtf8("k");
const put = (members, options) => members.start(members.core.call(KVService.put, newPutRequest({ key }), options));
const get = (members, more) => members.start(members.core.call(KVService.range, newRangeRequest({ key, ...more })));
const forgetAll = ({ connections }) => connections.map((one) => Object.assign(one, { condition: "frozen" }));

function watch(members, created = {}) {
  const control = members.core.watch(newWatchCreateRequest({ key }), { onEvents: assert.fail, onError: assert.fail });
  members.last.respond(newWatchResponse({ created: true, ...created }));
  return { control, stream: members.last };
}

/** Holds a session for 25 s. Only connections without a condition of their own renew it. */
function survives(members, ttl, faultMs, fault) {
  const { host } = members.core;
  members.onReceived = (call) => host.after(5, () => call.connection.condition ?? call.respond({ TTL: ttl }));
  const session = new LeaseSession(members.core, { id: 1n, ttl, sentMs: members.nowMs });
  host.after(faultMs, () => fault(members));
  members.advance(25_000);
  return session.isAlive;
}

describe("client/silent connections", () => {
  for (const urls of ["a", "abc", "abcdefg"]) {
    it(`keeps a session whenever all of its ${urls.length} connections are forgotten`, () => {
      for (let atMs = 0; atMs < 10_000; atMs += 550) {
        const members = new ScriptedMembers(Object.fromEntries([...urls].map((url) => [url, "up"])));
        assert.ok(survives(members, 10, atMs, forgetAll), `at ${atMs} ms`);
      }
    });
  }

  it("renews a long lease before a lagging member would close the connection of its grant", () => {
    const members = new ScriptedMembers({ a: "up" });
    new LeaseSession(members.core, { id: 1n, ttl: 3_600, sentMs: members.nowMs });
    members.advance(4_500);
    assert.equal(members.last?.method, "LeaseKeepAlive");
  });

  it("moves reads and watches to a second connection, and lets a write finish on the first", () => {
    const members = new ScriptedMembers({ a: "up" });
    watch(members);
    const [old] = forgetAll(members);
    const written = put(members);
    const write = members.last;
    get(members);
    members.advance(3_000);
    const open = members.received.filter(({ isOpen }) => isOpen);
    assert.deepEqual(
      open.map(({ method, connection }) => `${method} ${connection === old ? "old" : "new"}`),
      ["Put old", "Watch new", "Range new"],
    );
    write.respond({});
    assert.deepEqual(written, [{ value: {} }]);
  });

  it("ends a download, and later a write without a deadline, on a connection that was replaced", () => {
    for (const [hasWrite, ms] of [
      [false, 25_000],
      [true, 35_000],
    ]) {
      const members = new ScriptedMembers({ a: "up" });
      const ends = hasWrite ? put(members, { timeoutMs: Infinity }) : [];
      members.core.download(MaintenanceService.snapshot, {}, { onMessage() {}, onEnd: (end) => ends.push(end) });
      members.last.respond({});
      forgetAll(members);
      members.advance(ms);
      assert.deepEqual(
        ends.map(({ error }) => error.code),
        hasWrite ? ["OutcomeUnknown", "Unavailable"] : ["Unavailable"],
      );
    }
  });

  it("ends a write without a deadline on the dead connection of a removed endpoint", () => {
    const members = new ScriptedMembers({ a: "up" });
    const ends = put(members, { timeoutMs: Infinity });
    forgetAll(members);
    members.core.setEndpoints(["b"]);
    members.advance(35_000);
    assert.equal(ends[0]?.error.code, "OutcomeUnknown");
  });

  it("ends a download whose own socket has died", () => {
    const members = new ScriptedMembers({ a: "up" });
    const ends = [];
    members.core.download(MaintenanceService.snapshot, {}, { onMessage() {}, onEnd: (end) => ends.push(end) });
    members.last.progress = 1;
    members.last.respond({});
    for (; members.last.progress < 5; members.last.progress++) members.advance(20_000);
    assert.deepEqual(ends, []);
    members.advance(40_000);
    assert.match(ends[0].error.message, /silent/);
  });

  it("moves a watch whose connection dies after a GOAWAY", () => {
    const members = new ScriptedMembers({ a: "up" });
    const { stream } = watch(members);
    stream.connection.isClosing = true;
    get(members);
    members.advance(60_000);
    assert.ok(stream.isOpen);
    stream.connection.condition = "frozen";
    members.advance(16_000);
    assert.deepEqual([stream.isOpen, members.last.method, members.last.isOpen], [false, "Watch", true]);
  });

  it("dials a frozen member only twice, and keeps the connection if that responds first", () => {
    const members = new ScriptedMembers({ a: "up" });
    members.conditions.set("a", "frozen");
    put(members);
    members.advance(8_000);
    members.connections[0].condition = "up";
    members.advance(1_000);
    assert.deepEqual(
      members.connections.map(({ isClosed }) => isClosed),
      [false, true, true],
    );
  });

  it("takes a watch's silence for death only if the member has promised heartbeats and the consumer reads", () => {
    const members = new ScriptedMembers({ a: "up" });
    const watches = [2_000, 0, 2_000].map((heartbeatMs) => watch(members, { heartbeatMs }));
    watches[2].control.pause();
    members.advance(8_000);
    assert.deepEqual(
      watches.map(({ stream }) => stream.isOpen),
      [false, true, true],
    );
  });
});

for (const condition of ["leaderless", "electing"]) {
  describe(`client/a member that is ${condition}`, () => {
    it("is left behind one address before a session is lost", () => {
      for (let atMs = 0; atMs < 10_000; atMs += 550) {
        const members = new ScriptedMembers({ a: "up" });
        const cutOff = ({ connections: [first], core }) => {
          // It needs up to two election timeouts to notice.
          first.condition = "up";
          core.host.after(2_000, () => Object.assign(first, { condition }));
        };
        assert.ok(survives(members, 10, atMs, cutOff), `at ${atMs} ms`);
      }
    });

    it("gets a proxy's calls only while no member has a leader", () => {
      const members = new ScriptedMembers({ a: condition, b: "up" }, { alwaysChecksLeader: true });
      const used = () => {
        members.advance(4_000);
        return [0, 1].map(() => members.core.pool.pick(false).endpoint.url).sort();
      };
      assert.deepEqual(used(), ["b", "b"]);
      assert.equal(members.connections.length, 2);
      members.conditions.set("b", condition);
      assert.deepEqual(used(), ["a", "b"]);
      members.conditions.set("a", "up");
      assert.deepEqual(used(), ["a", "a"]);
    });

    it("keeps its watches if the others have no leader either", () => {
      const members = new ScriptedMembers({ a: condition, b: condition });
      const streams = [watch(members).stream, watch(members).stream];
      get(members);
      members.advance(9_000);
      assert.deepEqual(
        streams.map(({ isOpen }) => isOpen),
        [true, true],
      );
    });
  });
}
