import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { attempt } from "./campaign/run-plan.ts";
import { sealed } from "./node-sealed-world.ts";
import { readRegressions } from "./node-sim-regressions.ts";
import { runPlan } from "./run/simulation.ts";
import { silentTraceSink } from "./trace/trace-event.ts";

const FOLDER = join(import.meta.dirname, "..");

describe("sim/regressions.txt", () => {
  it("can be read, with every plan that it names", () => {
    assert.doesNotThrow(() => readRegressions(FOLDER));
  });

  for (const { line, what, plan, story } of readRegressions(FOLDER)) {
    const name = what.kind === "seed" ? `seed ${what.seed}` : what.file;
    it(`finds no violation in line ${line}, ${name}: ${story}`, () => {
      const { violations } = sealed(() => attempt(() => runPlan(plan, { trace: silentTraceSink })));
      assert.deepEqual(violations, []);
    });
  }
});
