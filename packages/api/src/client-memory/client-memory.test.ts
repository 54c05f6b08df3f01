import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
import { KVService, newPutRequest, newWatchCreateRequest, WatchService } from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { labMemory } from "../testing/lab-memory.ts";
import { UsersLab } from "../testing/users-lab.ts";
import { STALL_MS } from "./backlogs.ts";
import { HELD_KINDS } from "./costs.ts";

const COSTS = {
  heap: { ...Object.fromEntries(HELD_KINDS.map((kind) => [kind, 10])), responses: 10, events: 10 },
  socket: { plain: 0, tls: 0 },
  base: { heap: 0, process: 0 },
};
const at = (address) => ({ user: "", address });

/** The heap's limit gives a budget of 12,500 bytes, or 1,250 things, and a reserve of 150 things. */
function limits(dataBytes = 0, usedBytes = 25_000) {
  return { heap: { limitBytes: 25_000, usedBytes, dataBytes }, process: { limitBytes: 1e9, usedBytes, dataBytes } };
}

function newLab() {
  const lab = labMemory(undefined, COSTS);
  lab.memory.update(limits());
  return lab;
}

const newMemory = () => newLab().memory;

function leak(memory, address, kind = "streams") {
  const held = [];
  for (let one = memory.open(at(address), kind); one; one = memory.open(at(address), kind)) held.push(one);
  return held;
}

describe("api/client memory", () => {
  it("lets one holder take the whole budget, and each later one most of what is left", () => {
    const memory = newMemory();
    assert.deepEqual(
      ["a", "b", "c"].map((address) => leak(memory, address).length),
      [1_250, 120, 24],
    );
  });

  it("still admits things of another kind from the largest holder", () => {
    const memory = newMemory();
    leak(memory, "a");
    assert.deepEqual([leak(memory, "a", "locks").length, leak(memory, "a", "renewals").length], [120, 24]);
  });

  it("refuses nothing while a measurement shows that less than half of the limit is in use", () => {
    const memory = newMemory();
    leak(memory, "a");
    memory.update(limits(0, 10_000));
    assert.equal(leak(memory, "a").length, 250);
  });

  it("admits what is opened, however much is unread", () => {
    const memory = newMemory();
    const connection = memory.connect("a", "plain", assert.fail);
    connection.openBacklog(assert.fail).update(1e10, "waiting");
    assert.equal(leak(memory, "a").length, 1_249);
  });

  it("lets a new address in at any time, and bounds the connections of those that keep coming back", () => {
    const { memory, pass } = newLab();
    const open = new Set();
    const connect = (address) => {
      const account = memory.connect(address, "plain", () => open.delete(account));
      if (account) open.add(account);
      return account;
    };
    for (let i = 0; i < 2_000; i++) connect(`10.${i}`);
    const snapshot = connect("backup");
    const backlog = snapshot.openBacklog(assert.fail);
    backlog.update(1_000, "working");
    const storm = () => Array.from({ length: 5_000 }, () => connect("10.1500")).filter(Boolean).length;
    assert.equal(storm(), 0);
    assert.equal(connect("operator").admitsMore(), true);
    pass(1_000);
    assert.equal(storm(), 127);
    assert.ok(open.size <= 1_400 + 128 && open.has(snapshot));
  });

  it("leaves the reserve to others if one address leaks connections", () => {
    const memory = newMemory();
    while (memory.connect("a", "plain", () => {}));
    assert.equal(leak(memory, "b").length, 120);
  });

  it("keeps the reserve for others when the data grows, and lowers the budget once the leak has gone", () => {
    const memory = newMemory();
    const held = leak(memory, "a");
    memory.update(limits(11_000));
    assert.ok(leak(memory, "b").length > 100);
    for (const one of held) one.release();
    memory.update(limits(11_000));
    assert.ok(leak(memory, "a").length < 200);
  });

  it("drops only stalled calls, the longest first, and lets every read through in the end", async () => {
    const step = fc.record({
      kind: fc.constantFrom("read", "read", "read", "progress", "finish", "close", "wait"),
      connection: fc.nat(9),
      call: fc.nat(),
      bytes: fc.integer({ min: 1, max: 200_000 }),
    });
    const property = fc.property(fc.array(step, { maxLength: 200, size: "max" }), (steps) => {
      const { memory, pass } = labMemory(1_000_000, COSTS);
      const connections = Array.from({ length: 10 }, () => memory.connect("a", "plain", assert.fail));
      /** The calls with their times of progress, oldest first, and the size of each connection's waiting read. */
      const [calls, waiting, woken] = [new Map(), new Map(), new Set()];
      let nowMs = 0;
      const read = (connection, bytes) => {
        if (!connection.admitsResponse(bytes)) {
          waiting.set(connection, bytes);
          return connection.onceAdmitted(bytes, () => woken.add(connection));
        }
        const backlog = connection.openBacklog(() => {
          assert.equal([...calls.keys()][0], backlog);
          assert.ok(nowMs - calls.get(backlog).sinceMs >= STALL_MS);
          const wantedBytes = waiting.values().reduce((sum, size) => sum + size, memory.held.process);
          assert.ok(wantedBytes + calls.get(backlog).bytes > 490_000, "the budget was used up");
          calls.delete(backlog);
        });
        calls.set(backlog, { bytes, sinceMs: nowMs });
        backlog.update(bytes, "waiting");
      };
      const settle = (ms) => {
        nowMs += ms;
        pass(ms);
        for (const connection of [...woken]) {
          const bytes = waiting.get(connection);
          woken.delete(connection);
          waiting.delete(connection);
          read(connection, bytes);
        }
        assert.ok(memory.held.process < 900_000);
      };
      for (const { kind, connection, call, bytes } of steps) {
        const [backlog, state] = [...calls][call % calls.size] ?? [];
        if (kind === "read") read(connections[connection], bytes);
        else if (kind !== "wait" && calls.delete(backlog)) {
          if (kind === "progress") calls.set(backlog, { ...state, sinceMs: nowMs });
          if (kind === "progress") backlog.update(state.bytes, "progressed");
          else backlog.release();
        }
        settle(kind === "wait" ? 1_000 : 1);
      }
      for (let i = 0; i < 20; i++) settle(STALL_MS);
      assert.equal(waiting.size, 0);
      for (const one of [...calls.keys(), ...connections]) one.release();
      assert.deepEqual([memory.held, memory.largest(9)], [{ heap: 0, process: 0 }, []]);
    });
    await withSeedAsync("client-memory", ({ seed }) => fc.assert(property, { seed, numRuns: 100 }));
  });

  it("logs the largest holder once when the budget is nearly used", () => {
    const { memory, lines } = newLab();
    memory.open(at("small"), "connections");
    const held = leak(memory, "large");
    for (const one of [...held.slice(0, 450), undefined]) {
      memory.update(limits());
      one?.release();
    }
    assert.deepEqual(
      lines.map(([, { address }]) => address),
      ["large"],
    );
    for (const one of held) one.release();
    memory.update(limits());
    assert.deepEqual([lines.length, memory.shortage], [2, 0]);
  });

  it("refuses nothing below the budget, never passes the reserve, and forgets what was released", async () => {
    const step = fc.record({
      address: fc.constantFrom("a", "b", "c", "d"),
      kind: fc.constantFrom(...HELD_KINDS),
      count: fc.integer({ min: -300, max: 600 }),
    });
    const property = fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const memory = newMemory();
      const held = [];
      for (const { address, kind, count } of steps) {
        for (const one of held.splice(0, Math.max(0, -count))) one.release();
        for (let i = 0; i < count; i++) {
          const one = memory.open(at(address), kind);
          if (one === undefined) assert.ok(held.length >= 1_250);
          else held.push(one);
        }
        assert.ok(held.length <= 1_400);
      }
      for (const one of held) one.release();
      assert.deepEqual([memory.held, memory.largest(9)], [{ heap: 0, process: 0 }, []]);
    });
    await withSeedAsync("client-memory", ({ seed }) => fc.assert(property, { seed, numRuns: 50 }));
  });

  it("admits other clients of an address whose watches are stalled", async (t) => {
    const lab = new UsersLab(t);
    const memory = Object.assign(lab.server, { clientMemory: labMemory(4e6, COSTS).memory }).clientMemory;
    const keys = Array.from({ length: 8 }, (_, i) => Uint8Array.of(i + 1));
    const create = (key) => ({ requestUnion: { kind: "createRequest", value: newWatchCreateRequest({ key }) } });
    for (const key of keys) {
      const watch = lab.send(WatchService.watch, create(key));
      await watch.until(1);
      watch.pause();
    }
    for (let i = 0; i < 200; i++) {
      await lab.ok(KVService.put, newPutRequest({ key: keys[i % keys.length], value: new Uint8Array(30_000) }));
      lab.services.afterStep();
    }
    assert.equal(memory.shortage, 0);
    assert.ok(memory.open(at(""), "connections"));
    assert.equal((await lab.send(WatchService.watch, create(keys[0])).until(1))[0]?.canceled, false);
  });

  it("stops queueing events for a large holder that does not read, and delivers them all later", async (t) => {
    const lab = new UsersLab(t);
    const memory = Object.assign(lab.server, { clientMemory: labMemory(50_000, COSTS).memory }).clientMemory;
    const key = bytesFromLatin1("k");
    const watch = lab.stream(WatchService.watch);
    const create = { requestUnion: { kind: "createRequest", value: newWatchCreateRequest({ key }) } };
    watch.write(create);
    await watch.until(1);
    leak(memory, "", "watches");
    watch.write(create);
    assert.match((await watch.until(2))[1].cancelReason, /holds too much memory/);
    const resumed = lab.send(WatchService.watch, create);
    assert.equal((await resumed.ended).code, StatusCode.Unavailable, "a new stream goes to another member");
    const leakedBytes = memory.held.process;
    watch.pause();
    for (let i = 0; i < 300; i++) {
      await lab.ok(KVService.put, newPutRequest({ key, value: new Uint8Array(1_000) }));
      lab.services.afterStep();
    }
    const { events } = memory.largest(1)[0];
    assert.ok(events > 0 && memory.held.process > leakedBytes + 1_000 * events, "the queued events count");
    assert.ok(events < 50, `${events} events are queued`);
    watch.resume();
    const revisions = () => watch.messages.flatMap((message) => message.events.map(({ kv }) => kv.modRevision));
    while (revisions().length < 300) await watch.until(watch.messages.length + 1);
    assert.deepEqual(
      revisions(),
      Array.from({ length: 300 }, (_, i) => i + 2),
    );
    assert.equal(memory.held.process, leakedBytes);
  });
});
