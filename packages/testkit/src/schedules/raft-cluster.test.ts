import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { drawSeed, rerun } from "../seed.ts";
import { runSchedule, type ScheduleReport } from "./raft-cluster.ts";

/** How many schedules `npm test` runs; SCHEDULES=N overrides it, for one that failed (1) or for a long campaign. */
const SCHEDULES = 600;
/** With at least this many schedules, the test also checks that every kind of event occurred. */
const ENOUGH_TO_COUNT = 100;

function schedules(): number {
  const given = Number(process.env["SCHEDULES"] ?? Number.NaN);
  return Number.isSafeInteger(given) && given > 0 ? given : SCHEDULES;
}

describe("testkit/raft-cluster", () => {
  it("keeps raft's invariants in random schedules, and converges once the faults stop", () => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    const count = schedules();
    const sum: Record<string, number> = {};
    for (let i = 0; i < count; i++) {
      // The first schedule uses the seed itself, so that a failed schedule can be rerun by its seed.
      const own = i === 0 ? seed : prng.uint32();
      let report: ScheduleReport;
      try {
        report = runSchedule(own);
      } catch (error) {
        throw new Error(`schedule ${i} of ${count}; all of them: ${rerun("raft-cluster", seed)}`, { cause: error });
      }
      for (const [what, n] of Object.entries(report)) sum[what] = (sum[what] ?? 0) + n;
    }
    if (count < ENOUGH_TO_COUNT) return;
    for (const what of ["elections", "applied", "reads", "confChanges", "snapshotsRestored", "crashes"]) {
      assert.ok((sum[what] ?? 0) >= count / 10, `${sum[what]} ${what} in ${count} schedules: too few to test anything`);
    }
    assert.ok(
      (sum["blocked"] ?? 0) <= count / 50,
      `${sum["blocked"]} of ${count} clusters were blocked by removed members`,
    );
  });

  it("is deterministic for a seed, event by event", () => {
    const [first, second] = [1, 2].map(() => {
      const lines: string[] = [];
      const report = runSchedule(7, (line) => lines.push(line));
      return { lines, report };
    });
    assert.ok((first?.lines.length ?? 0) > 100);
    assert.deepEqual(second, first);
  });

  /** Seeds that found a bug, and failed before its fix. */
  const regressions: readonly (readonly [number, string])[] = [
    [955, "a single voter answered a read before its first commit in its term"],
    [1665, "a leader outside of the configuration answered a read as if it were the only voter"],
    [501106, "a change overtaken by a snapshot was put on top of the snapshot's configuration"],
    [7008639, "a change overtaken by a snapshot, with a joint configuration"],
    [175, "a demoted leader at its uncommitted limit is stuck until it transfers leadership"],
    [
      3252660953,
      "nobody had applied anything yet when the faults stopped, and the harness stopped everybody for being in no configuration",
    ],
    [1061, "a removed member with a longer log keeps the others from electing anyone"],
  ];
  for (const [seed, story] of regressions) {
    it(`passes seed ${seed}: ${story}`, () => {
      assert.ok(runSchedule(seed).applied > 0);
    });
  }
});
