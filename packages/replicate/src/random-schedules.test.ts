/** `npm run suite -- schedules` runs 5,000 schedules. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawSeed, rerun, rounds } from "@quorate/testkit";
import { runSchedule } from "./testing/schedule.ts";

const SCHEDULES = Number(process.env["FUZZ_CASES"] ?? rounds(70, 300));

describe("replicate/random-schedules", () => {
  it(`lose nothing and apply nothing twice, in ${SCHEDULES} schedules`, async (t) => {
    const tally = {
      acknowledged: 0,
      reads: 0,
      retries: 0,
      crashes: 0,
      refusedWipes: 0,
      promotions: 0,
      removals: 0,
      newCommands: 0,
      restores: 0,
      failedSnapshots: 0,
      taskCommands: 0,
      earlyCalls: 0,
      rebuiltSurvivors: 0,
      corruptSurvivors: 0,
      recoveries: 0,
      restoredBackups: 0,
    };
    const first = drawSeed();
    for (let seed = first; seed < first + SCHEDULES; seed++) {
      await runSchedule(seed, tally).catch((cause) => {
        throw new Error(rerun("random-schedules", seed), { cause });
      });
    }
    t.diagnostic(JSON.stringify(tally));
    for (const [what, count] of Object.entries(tally)) assert.ok(count > 0, `no ${what} in all schedules`);
  });
});
