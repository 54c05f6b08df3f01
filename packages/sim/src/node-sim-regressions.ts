/** `npm run sim -- --regressions`: reruns the recorded failures. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseRegressions, type Regression } from "./campaign/regressions.ts";
import { attempt } from "./campaign/run-plan.ts";
import { describeRule } from "./check/rules.ts";
import type { CommandDeps } from "./command-deps.ts";
import { sealed } from "./node-sealed-world.ts";
import { drawPlan } from "./plan/draw-plan.ts";
import type { Plan } from "./plan/plan.ts";
import { parsePlan } from "./plan/plan-json.ts";
import { silentTraceSink } from "./trace/trace-event.ts";

/** A regression with its plan. */
export type StoredFailure = Regression & { readonly plan: Plan };

/**
 * Reads `regressions.txt` of a folder, and the plans that it names from `regressions/` beside it.
 * @throws RegressionsError and PlanError for what cannot be read, and what the file system throws.
 */
export function readRegressions(folder: string): StoredFailure[] {
  return parseRegressions(readFileSync(join(folder, "regressions.txt"), "utf8")).map((regression) => {
    const { what } = regression;
    if (what.kind === "seed") return { ...regression, plan: drawPlan(what.seed) };
    return { ...regression, plan: parsePlan(readFileSync(join(folder, "regressions", what.file), "utf8")) };
  });
}

/** @returns the exit code: 1 if one fails again. */
export function runRegressions({ regressionsFolder, runPlan, print }: CommandDeps): number {
  const stored = readRegressions(regressionsFolder);
  let failed = 0;
  for (const { what, plan, story } of stored) {
    const { violations } = sealed(() => attempt(() => runPlan(plan, { trace: silentTraceSink })));
    const [first] = violations;
    if (first !== undefined) failed++;
    const name = what.kind === "seed" ? `seed ${what.seed}` : what.file;
    if (first === undefined) print(`ok    ${name}  ${story}\n`);
    else print(`FAIL  ${name}  ${describeRule(first.rule)}: ${first.sentence}\n`);
  }
  print(`${stored.length} regressions, ${failed} failed\n`);
  return failed === 0 ? 0 : 1;
}
