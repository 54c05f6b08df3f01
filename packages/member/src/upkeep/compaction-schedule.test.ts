import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { CompactionSchedule } from "./compaction-schedule.ts";

/** A store with the given number of rows to remove, which records the slices that it is given. */
class Rows {
  readonly slices: number[] = [];
  readonly index = { size: 0, changes: 0 };
  compactionVisits = 0;
  isHeld = false;
  left: number;

  constructor(rows: number) {
    this.left = rows;
  }

  get compacting(): boolean {
    return this.left > 0;
  }

  stepCompaction(budget: number): boolean {
    this.slices.push(budget);
    if (this.isHeld) return false;
    this.compactionVisits += budget;
    this.left -= Math.min(budget, this.left);
    return this.left === 0;
  }
}

const newWants = (): { more: boolean; stepAgainMs: number | undefined } => ({ more: false, stepAgainMs: undefined });

describe("member/upkeep/compaction-schedule", () => {
  it("ends a slice of slow rows after 5 ms", () => {
    let nowMs = 100;
    const rows = new Rows(1_000);
    rows.stepCompaction = (budget, isOver) => {
      for (let n = 0; n < budget && !isOver(); n++) nowMs++;
      return false;
    };
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 }, () => nowMs);
    schedule.step(rows, nowMs, newWants());
    assert.equal(nowMs, 105);
  });

  it("leaves five sixths of the time to writes while its rows are slow, and speeds up after ten seconds", () => {
    let nowMs = 0;
    const rows = new Rows(1_000);
    rows.stepCompaction = (budget, isOver) => {
      for (let n = 0; n < budget && !isOver(); n++) nowMs++;
      rows.compactionVisits += 10;
      return false;
    };
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 }, () => nowMs);
    const busyMsOf60 = (): number => {
      let idleMs = 0;
      rows.index.changes++;
      for (const endMs = nowMs + 60; nowMs < endMs; nowMs++, idleMs++) schedule.step(rows, nowMs, newWants());
      return 60 - idleMs;
    };
    schedule.step(rows, nowMs, newWants());
    assert.equal(busyMsOf60(), 10);
    nowMs = 10_000;
    assert.equal(busyMsOf60(), 50);
  });

  it("removes a batch in slices, pauses, and goes on no sooner than the pause is over", () => {
    const rows = new Rows(2_100);
    const finished: number[] = [];
    const schedule = new CompactionSchedule({ compactionBatchRows: 700, compactionPauseMs: 10 });
    const at = (nowMs: number) => {
      const wants = newWants();
      const tookMs = schedule.step(rows, nowMs, wants);
      if (tookMs !== undefined) finished.push(tookMs);
      return [rows.slices.splice(0), wants.more, wants.stepAgainMs];
    };
    assert.deepEqual(at(0), [[500], true, undefined]);
    assert.deepEqual(at(1), [[200], false, 10]);
    assert.deepEqual(at(5), [[], false, 6]);
    assert.deepEqual(at(11), [[500], true, undefined]);
    assert.deepEqual(at(12), [[200], false, 10]);
    assert.deepEqual(at(30), [[500], true, undefined]);
    assert.deepEqual(at(31), [[200], false, undefined]);
    assert.deepEqual(finished, [31]);
    assert.deepEqual(at(32), [[], false, undefined]);
  });

  for (const [when, writes, isHeld, pauseMs] of [
    ["skips the default pause while nothing is written", 0, false, undefined],
    ["pauses between writes", 10, false, 5],
    ["skips the default pause if writes outrun it", 600, false, undefined],
    ["pauses while a read holds it up", 0, true, 10],
  ] as const) {
    it(when, () => {
      const rows = Object.assign(new Rows(5_000), { isHeld });
      const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 });
      schedule.step(rows, 0, newWants());
      rows.index.changes += writes;
      const wants = newWants();
      schedule.step(rows, 1, wants);
      assert.deepEqual(wants, { more: pauseMs === undefined, stepAgainMs: pauseMs });
    });
  }

  it("runs short slices for a second after a write, with shorter pauses once it has taken long", () => {
    const rows = new Rows(100_000);
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 });
    schedule.step(rows, 0, newWants());
    const at = (nowMs: number, writes: number) => {
      const wants = newWants();
      rows.index.changes += writes;
      schedule.step(rows, nowMs, wants);
      return [rows.slices.at(-1), wants.stepAgainMs];
    };
    assert.deepEqual(at(100, 1), [100, 5]);
    assert.deepEqual(at(1_090, 0), [100, 5]);
    assert.deepEqual(at(1_100, 0), [500, undefined]);
    assert.deepEqual(at(10_000, 1), [100, 1]);
  });

  it("is gentle from its first slice in a large store, if clients have just written", () => {
    const [rows, wants] = [new Rows(5_000), newWants()];
    Object.assign(rows.index, { size: 100_000, changes: 1 });
    new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 }).step(rows, 0, wants);
    assert.equal(wants.stepAgainMs, 5);
  });

  it("does not pause for earlier writes in a small store", () => {
    const rows = new Rows(5_000);
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 });
    for (const nowMs of [0, 1]) {
      rows.index.changes++;
      schedule.step(rows, nowMs, newWants());
    }
    assert.deepEqual(rows.slices, [500, 100]);
  });

  it("starts no batch until the one before is being committed", () => {
    const rows = new Rows(5_000);
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 10 });
    for (let nowMs = 0; nowMs < 9; nowMs++) schedule.step(rows, nowMs, newWants(), () => false);
    assert.equal(rows.left, 4_000);
    schedule.step(rows, 9, newWants(), () => true);
    assert.equal(rows.left, 3_500);
  });

  it("measures each compaction by itself", () => {
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 0 });
    const took: (number | undefined)[] = [];
    for (const startMs of [100, 900]) {
      const rows = new Rows(600);
      for (let nowMs = startMs; rows.compacting; nowMs += 7) took.push(schedule.step(rows, nowMs, newWants()));
    }
    assert.deepEqual(took, [undefined, 7, undefined, 7]);
  });

  it("begins anew where another store has taken the place of the one that was compacted", () => {
    const schedule = new CompactionSchedule({ compactionBatchRows: 1_000, compactionPauseMs: 0 });
    assert.equal(schedule.step(new Rows(5_000), 0, newWants()), undefined);
    assert.equal(schedule.step(new Rows(0), 50, newWants()), undefined);
    assert.equal(schedule.step(new Rows(10), 80, newWants()), 0);
  });
});
