import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { CopySchedule } from "./copy-schedule.ts";

const MIB = 1024 * 1024;
const HOUR_MS = 3_600_000;

/** The times of the copies in an hour with a commit every `everyMs`. */
function copiesOf(bytes: number, everyMs: number): number[] {
  const schedule = new CopySchedule(0);
  const copies: number[] = [];
  let isOutdated = false;
  for (let nowMs = 0; nowMs < HOUR_MS; nowMs += 100) {
    if (nowMs % everyMs === 0) {
      schedule.committed(nowMs);
      isOutdated = true;
    }
    if (!isOutdated || nowMs < schedule.dueMs(bytes)) continue;
    schedule.copied(bytes, nowMs, nowMs);
    copies.push(nowMs);
    isOutdated = false;
  }
  return copies;
}

describe("server/data-dir/copy-schedule", () => {
  it("follows a small database twice a second", () => {
    assert.deepEqual(copiesOf(MIB, 100).slice(0, 3), [0, 500, 1_000]);
  });

  it("pauses longer only after two slow copies of a small database", () => {
    const schedule = new CopySchedule(0);
    schedule.copied(MIB, 0, 100);
    assert.equal(schedule.dueMs(MIB), 600);
    schedule.copied(MIB, 600, 700);
    assert.equal(schedule.dueMs(MIB), 2_700);
  });

  it("does not pause before a small copy with a new membership", () => {
    const schedule = new CopySchedule(0);
    schedule.copied(MIB, 0, 1);
    schedule.membershipChanged(7);
    assert.deepEqual(
      [6, 7, 8].map((index) => schedule.begin(MIB, index, 2)),
      [false, true, false],
    );
    schedule.membershipChanged(9);
    assert.equal(schedule.begin(2 * MIB, 9, 2), false);
  });

  it("copies a larger one two seconds after its last commit", () => {
    assert.deepEqual(
      copiesOf(2 * MIB, 10_000),
      Array.from({ length: 360 }, (_, i) => i * 10_000 + 2_000),
    );
  });

  it("copies once a minute while the member is busy", () => {
    assert.equal(copiesOf(2 * MIB, 100).length, 60);
  });

  it("bounds the bytes written where a member becomes idle again and again", () => {
    const copies = copiesOf(50 * MIB, 5_000);
    assert.deepEqual(copies.slice(0, 3), [2_000, 7_000, 12_000]);
    assert.ok(copies.length * 50 <= 3_600 + 512, `${copies.length} copies`);
  });
});
