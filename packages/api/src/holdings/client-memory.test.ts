import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, StatusCode } from "@quorate/base";
import { KVService, newPutRequest, newWatchCreateRequest, WatchService } from "@quorate/proto";
import { withSeedAsync } from "@quorate/testkit";
import * as fc from "fast-check";
import { UsersLab } from "../testing/users-lab.ts";
import { ClientMemory } from "./client-memory.ts";
import { HELD_KINDS } from "./costs.ts";

const COSTS = {
  heap: { connections: 10, streams: 10, renewals: 10, locks: 10, observers: 10, watches: 10, events: 10 },
  httpCall: 0,
  socket: { plain: 0, tls: 0 },
  base: { heap: 0, process: 0 },
};
const at = (address) => ({ user: "", address });

/** The heap's limit gives a budget of 11,000 bytes, or 1,100 things, and a reserve of 275 things. */
function limits(dataBytes = 0) {
  return { heap: { limitBytes: 25_000, dataBytes }, process: { limitBytes: 1e9, dataBytes } };
}

function newMemory(lines = []) {
  const log = (line, fields) => lines.push([line, fields]);
  const memory = new ClientMemory(COSTS, { info: log, warn: log });
  memory.update(limits());
  return memory;
}

function leak(memory, address, kind = "streams") {
  const held = [];
  for (let one = memory.open(at(address), kind); one; one = memory.open(at(address), kind)) held.push(one);
  return held;
}

describe("api/client memory", () => {
  it("lets one holder take the whole budget, and each later one most of what is left", () => {
    const memory = newMemory();
    const counts = ["a", "b", "c"].map((address) => leak(memory, address).length);
    assert.deepEqual(
      counts.map((count) => Math.round(count / 4)),
      [275, 55, 11],
    );
  });

  it("still admits a few things of another kind from the largest holder", () => {
    const memory = newMemory();
    leak(memory, "a");
    assert.deepEqual([leak(memory, "a", "locks").length, leak(memory, "a", "connections").length], [36, 127]);
  });

  it("admits others although unread responses have passed the reserve", () => {
    const memory = newMemory();
    leak(memory, "a")[0].add("events", 1_000, 0, 0);
    assert.ok(leak(memory, "b").length > 100);
    assert.equal(memory.open(at("a"), "watches"), undefined);
  });

  it("keeps the reserve for others when the data grows, and lowers the budget once the leak has gone", () => {
    const memory = newMemory();
    const held = leak(memory, "a");
    memory.update(limits(10_000));
    assert.ok(leak(memory, "b").length > 200);
    for (const one of held) one.release();
    memory.update(limits(10_000));
    assert.ok(leak(memory, "a").length < 200);
  });

  it("logs the largest holder once when the budget is nearly used", () => {
    const lines = [];
    const memory = newMemory(lines);
    memory.open(at("small"), "connections");
    const held = leak(memory, "large");
    for (const one of [...held.slice(0, 400), undefined]) {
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
      kind: fc.constantFrom(...HELD_KINDS.filter((kind) => kind !== "events")),
      count: fc.integer({ min: -300, max: 600 }),
    });
    const property = fc.property(fc.array(step, { maxLength: 30 }), (steps) => {
      const memory = newMemory();
      const held = [];
      for (const { address, kind, count } of steps) {
        for (const one of held.splice(0, Math.max(0, -count))) one.release();
        for (let i = 0; i < count; i++) {
          const one = memory.open(at(address), kind);
          if (one === undefined) assert.ok(held.length >= 1_100);
          else held.push(one);
        }
        assert.ok(held.length <= 1_376);
      }
      for (const one of held) one.release();
      assert.deepEqual([memory.held, memory.largest(9)], [{ heap: 0, process: 0 }, []]);
    });
    await withSeedAsync("client-memory", ({ seed }) => fc.assert(property, { seed, numRuns: 50 }));
  });

  it("admits other clients of an address whose watches are stalled", async (t) => {
    const lab = new UsersLab(t);
    const memory = Object.assign(lab.server, { clientMemory: newMemory() }).clientMemory;
    memory.update({ heap: { limitBytes: 1e9, dataBytes: 0 }, process: { limitBytes: 8e6, dataBytes: 0 } });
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
    const memory = Object.assign(lab.server, { clientMemory: newMemory() }).clientMemory;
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
    watch.pause();
    for (let i = 0; i < 300; i++) {
      await lab.ok(KVService.put, newPutRequest({ key, value: new Uint8Array(1_000) }));
      lab.services.afterStep();
    }
    const { events } = memory.largest(1)[0];
    assert.ok(memory.held.process > 64_000, "the unread responses count");
    assert.ok(events < 50, `${events} events are queued`);
    watch.resume();
    const revisions = () => watch.messages.flatMap((message) => message.events.map(({ kv }) => kv.modRevision));
    while (revisions().length < 300) await watch.until(watch.messages.length + 1);
    assert.deepEqual(
      revisions(),
      Array.from({ length: 300 }, (_, i) => i + 2),
    );
    assert.ok(memory.held.process < 64_000);
  });
});
