import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newEntry, newHardState } from "@quorate/proto";
import type { Append } from "./append-line.ts";
import { LogBacklog } from "./log-backlog.ts";

const append = (index: number): Append => ({
  hardState: undefined,
  entries: [newEntry({ index, term: 1 })],
  snapshot: undefined,
  mustSync: true,
  responses: [],
});

describe("raft/log-backlog", () => {
  it("is long with many appends in flight, until some are durable", () => {
    const backlog = new LogBacklog(10);
    const appends = Array.from({ length: 64 }, (_, i) => append(i + 1));
    for (const one of appends) {
      assert.equal(backlog.isLong, false);
      backlog.add(one);
    }
    assert.equal(backlog.isLong, true);
    backlog.remove(append(1));
    assert.equal(backlog.isLong, false);
  });

  it("is stuck when appends are pending and none became durable for three election timeouts", () => {
    const backlog = new LogBacklog(10);
    for (let ticks = 0; ticks < 100; ticks++) backlog.tick();
    assert.equal(backlog.isStuck, false, "an idle disk is not stuck");
    backlog.add(append(1));
    backlog.add(append(2));
    for (let ticks = 1; ticks < 30; ticks++) backlog.tick();
    assert.equal(backlog.isStuck, false);
    backlog.tick();
    assert.equal(backlog.isStuck, true);
    backlog.remove(append(1));
    assert.equal(backlog.isStuck, false);
  });

  it("does not count an unreported commit-only append", () => {
    const backlog = new LogBacklog(1);
    backlog.add({ ...append(1), entries: [], mustSync: false, hardState: newHardState({ commit: 1 }) });
    for (let ticks = 0; ticks < 9; ticks++) backlog.tick();
    assert.equal(backlog.isStuck, false);
  });
});
