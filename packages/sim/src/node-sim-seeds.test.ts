import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { drawSeed, rerun, rounds } from "@quorate/testkit";
import { runSeed } from "./campaign/run-seed.ts";
import { describeRule } from "./check/rules.ts";
import { sealed } from "./node-sealed-world.ts";
import { runPlan } from "./run/simulation.ts";
import { TraceHash } from "./trace/trace-hash.ts";

/** How many random runs `npm test` makes: `npm run sim -- --seeds N` makes more. */
const SEEDS = rounds(4, 40);
/** So few runs may lack a kind of event by chance. Further ones are then made, up to this number. */
const MAX_SEEDS = 40;

describe("sim/seeds", () => {
  it(`finds no violation in ${SEEDS} random runs`, () => {
    const seed = drawSeed();
    const prng = new Prng(seed);
    const totals = { operations: 0, faults: 0, elections: 0, installs: 0, changes: 0, events: 0 };
    for (let i = 0; i < SEEDS || (i < MAX_SEEDS && Object.values(totals).includes(0)); i++) {
      const { failure, counts } = sealed(() =>
        runSeed(prng.below(1_000_000), {}, { runPlan, newHash: () => new TraceHash() }),
      );
      assert.equal(
        failure,
        undefined,
        `${describeRule(failure?.rule ?? "")}: ${failure?.sentence}\n  npm run sim -- --seed ${failure?.seed}\n  all of them: ${rerun("sim-seeds --long", seed)}`,
      );
      if (counts === undefined) continue;
      totals.operations += counts.answered;
      totals.faults += Object.values(counts.faults).reduce((sum, n) => sum + n, 0);
      totals.elections += counts.leaderChanges;
      totals.installs += counts.snapshotsInstalled;
      totals.changes += counts.membershipChanges;
      totals.events += counts.watchEvents;
    }
    // A run in which nothing happens would pass trivially.
    for (const [what, n] of Object.entries(totals)) assert.ok(n > 0, `no ${what} in ${MAX_SEEDS} runs`);
  });
});
