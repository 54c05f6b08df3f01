import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { AuthState } from "../folder/summary.ts";
import { SnapshotSchedule, timeForName } from "./snapshot-schedule.ts";

const HOUR = 3_600;
const AUTH = { enabled: false, revision: 1 };
const FIRST = { name: "s", bytes: 1, revision: 5, timeMs: 0, auth: AUTH };

type World = {
  readonly authAt?: (second: number) => AuthState;
  readonly clockAt?: (second: number) => number;
  /** What a snapshot holds, if that differs from what the cluster reports. */
  readonly inFile?: AuthState;
};

/** Polls each second, after a snapshot at 0 with an interval of six hours. Returns when snapshots are taken. */
function snapshotsWithin(seconds: number, { authAt = () => AUTH, clockAt = (s) => s, inFile }: World): number[] {
  const schedule = new SnapshotSchedule(6 * HOUR * 1000, FIRST, { wallMs: clockAt(0) * 1000, monotonicMs: 0 });
  const taken: number[] = [];
  for (let second = 1; second <= seconds; second++) {
    const at = { wallMs: clockAt(second) * 1000, monotonicMs: second * 1000 };
    schedule.observeAuth(authAt(second), at.monotonicMs);
    const due = schedule.due([FIRST], true, at);
    if (due === undefined) continue;
    schedule.saved(FIRST.name, { revision: 5, auth: inFile ?? authAt(second), at }, due);
    taken.push(second);
  }
  return taken;
}

describe("backup/snapshot-schedule", () => {
  it("keeps its interval whatever the wall clock does", () => {
    const jump = (by: number) => (second: number) => (second < 10 ? second : second + by);
    assert.deepEqual(snapshotsWithin(7 * HOUR, { clockAt: jump(1e6) }), [6 * HOUR]);
    assert.deepEqual(snapshotsWithin(7 * HOUR, { clockAt: jump(-8 * HOUR) }), [10, 6 * HOUR + 10]);
    assert.deepEqual(snapshotsWithin(HOUR, { clockAt: (second) => second - (second % 2) * 8 * HOUR }), [1]);
    assert.deepEqual(snapshotsWithin(HOUR, { clockAt: (second) => second - 8 * HOUR }), [1]);
  });

  it("takes one at once when auth is enabled, which does not change its revision", () => {
    assert.deepEqual(snapshotsWithin(99, { authAt: (second) => ({ ...AUTH, enabled: second >= 7 }) }), [7]);
  });

  it("takes one a minute during a burst of auth changes, and one right after it", () => {
    const authAt = (second: number): AuthState => ({ ...AUTH, revision: 1 + Math.min(second, 1_830) });
    const everyMinute = Array.from({ length: 31 }, (_, minute) => 1 + 60 * minute);
    assert.deepEqual(snapshotsWithin(HOUR, { authAt }), [...everyMinute, 1_831]);
  });

  it("bounds the snapshots for changes with pauses, and saves the last within a minute", () => {
    const authAt = (second: number): AuthState => ({ ...AUTH, revision: Math.ceil(Math.min(second, 600) / 3) });
    const taken = snapshotsWithin(HOUR, { authAt });
    assert.equal(taken.length, 20);
    assert.ok(taken.at(-1)! >= 598 && taken.at(-1)! <= 660);
  });

  it("takes only one if members disagree about the auth revision", () => {
    assert.deepEqual(snapshotsWithin(HOUR, { authAt: () => ({ ...AUTH, revision: 9 }), inFile: AUTH }), [1]);
  });

  it("counts the users as saved when a snapshot was requested, because its first bytes can be late", () => {
    const instant = (ms: number) => ({ wallMs: ms, monotonicMs: ms });
    const schedule = new SnapshotSchedule(1_000, FIRST, instant(0));
    schedule.saved(
      "next",
      { revision: 5, auth: AUTH, at: instant(5_000) },
      schedule.due([FIRST], true, instant(2_000))!,
    );
    assert.equal(schedule.authSavedMs, 2_000);
  });

  it("dates a snapshot after one of the same revision only if it has other users", () => {
    const last = { ...FIRST, timeMs: 900 };
    const timeOf = (revision: number, enabled: boolean, wallMs: number): number =>
      timeForName({ revision, auth: { ...AUTH, enabled }, at: { wallMs, monotonicMs: 0 } }, last);
    assert.deepEqual(
      [timeOf(5, true, 1), timeOf(5, true, 999), timeOf(5, false, 1), timeOf(6, true, 1)],
      [901, 999, 1, 1],
    );
  });
});
