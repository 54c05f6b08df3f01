import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Plan } from "../plan/plan.ts";
import { runToy, TOY_KEYS } from "../testing/toy-run.ts";
import { TraceHash } from "../trace/trace-hash.ts";
import type { RunPlan } from "./run-plan.ts";
import { failsTwiceWith, failsWith, runSeed } from "./run-seed.ts";

const deps = (runPlan: RunPlan = runToy): { runPlan: RunPlan; newHash: () => TraceHash } => ({
  runPlan,
  newHash: () => new TraceHash(),
});

function countRuns(): { readonly runPlan: RunPlan; readonly plans: Plan[] } {
  const plans: Plan[] = [];
  return {
    plans,
    runPlan: (plan, options) => {
      plans.push(plan);
      return runToy(plan, options);
    },
  };
}

describe("sim/run-seed", () => {
  it("runs the plan of the seed, every tenth twice", () => {
    for (const [seed, times] of [
      [10, 2],
      [11, 1],
      [19, 1],
      [20, 2],
    ] as const) {
      const { runPlan, plans } = countRuns();
      const outcome = runSeed(seed, { voters: 3 }, deps(runPlan));
      assert.equal(outcome.failure, undefined);
      assert.equal(plans.length, times);
      assert.deepEqual(plans[0], drawPlan(seed, { voters: 3 }));
      assert.equal(outcome.counts?.simulatedMs, plans[0]?.options.durationMs);
    }
  });

  it("detects a nondeterministic run", () => {
    const hint = { workload: { keys: TOY_KEYS.drifts } };
    assert.equal(runSeed(20, hint, deps()).failure?.rule, "determinism");
    assert.equal(runSeed(21, hint, deps()).failure, undefined);
    assert.equal(failsTwiceWith(drawPlan(21, hint), deps())?.rule, "determinism");
    assert.equal(failsWith(drawPlan(21, hint), deps()), undefined);
  });

  it("finds a run that fails only the second time", () => {
    let runs = 0;
    const runPlan: RunPlan = (plan, options) => {
      if (++runs % 2 === 0) throw new Error("late");
      return runToy(plan, options);
    };
    const { failure } = runSeed(20, {}, deps(runPlan));
    assert.equal(failure?.rule, "determinism");
    assert.match(failure.sentence, /second run .* late/);
  });

  it("reports the first violation", () => {
    const { failure, counts } = runSeed(10, { favour: ["crash"], workload: { keys: TOY_KEYS.breaks } }, deps());
    assert.deepEqual(failure, { seed: 10, rule: "C0 toy", sentence: "it crashed" });
    assert.ok(counts !== undefined);
  });

  it("turns an exception into a violation whose rule has no numbers", () => {
    const outcomes = [11, 12].map((seed) => runSeed(seed, { workload: { keys: TOY_KEYS.throws } }, deps()));
    assert.deepEqual(
      outcomes.map(({ failure }) => failure?.rule),
      ["threw: Error: entry # is not there", "threw: Error: entry # is not there"],
    );
    assert.match(outcomes[0]?.failure?.sentence ?? "", /^Error: entry 11 is not there \(at runToy /);
    assert.equal(outcomes[0]?.counts, undefined);
  });
});
