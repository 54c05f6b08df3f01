/** `npm run suite -- schedules` runs 5,000 schedules. With `--fuzz=1`, a failure shows all that led to it. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawSeed, rerun, rounds } from "@quorate/testkit";
import { CALLS, FAULTS, OPTIONAL_CALLS, OPTIONAL_FAULTS } from "../testing/schedules/plan.ts";
import { runSchedule } from "../testing/schedules/schedule.ts";

const MIN_SCHEDULES = 70;
const SCHEDULES = Number(process.env["FUZZ_CASES"] ?? rounds(MIN_SCHEDULES, 300));
const COMMON_EVENTS = [
  "remembered result",
  "AlreadyApplied",
  "new version",
  "streamed snapshot",
  "inline snapshot",
  "promotion",
  "removing a member",
  "repair",
  "an overload",
  "resume",
  ...OPTIONAL_CALLS,
  ...OPTIONAL_FAULTS,
];
const RARE_EVENTS = [
  "overlapping transfers",
  "broken transfer",
  "wrong resume",
  "handover",
  "adding a non-voter",
  "promoting a member",
  "full disk",
  "early start",
  "abandoned commands",
  "stop under load",
  "wrong members",
  "ended with Corrupt",
  "ended with LostData",
  "ended with Outdated",
  "restore",
  "recovery",
  "rebuilt survivor",
  "corrupt survivor",
];

describe("replicate/random-schedules", () => {
  it(`keep the README's promises, in ${SCHEDULES} schedules`, async (t) => {
    const tally: Record<string, number> = {};
    const count = (event: string): void => {
      tally[event] = (tally[event] ?? 0) + 1;
    };
    const lines: string[] = [];
    const print = SCHEDULES === 1 ? (line: string) => lines.push(line) : undefined;
    const first = drawSeed();
    for (let seed = first; seed < first + SCHEDULES; seed++) {
      const finding = await runSchedule(seed, { count, print });
      if (finding)
        assert.fail(
          [...lines, `${finding.rule}: ${finding.sentence}`, `${rerun("random-schedules", seed)} --fuzz=1`].join("\n"),
        );
    }
    t.diagnostic(JSON.stringify(tally));
    if (SCHEDULES < MIN_SCHEDULES) return;
    for (const event of [...CALLS, ...FAULTS, ...COMMON_EVENTS, ...(SCHEDULES >= 300 ? RARE_EVENTS : [])])
      assert.ok(event in tally, `no schedule has reached: ${event}`);
  });

  it("take the same course for the same seed", async () => {
    const seed = drawSeed();
    const runs: string[][] = [[], []];
    for (const lines of runs) await runSchedule(seed, { print: (line) => lines.push(line.replace(/tmp\d+-\d+/g, "")) });
    assert.deepEqual(runs[0], runs[1], rerun("random-schedules", seed));
  });
});
