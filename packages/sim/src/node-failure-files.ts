/** Writes the files of a failing seed: its shrunk plan, and its timeline page. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { attempt, type RunPlan } from "./campaign/run-plan.ts";
import { type Failure, failsTwiceWith, failsWith, isUnequalTraces } from "./campaign/run-seed.ts";
import { shrink } from "./campaign/shrink.ts";
import { sealed } from "./node-sealed-world.ts";
import type { Plan } from "./plan/plan.ts";
import { formatPlan } from "./plan/plan-json.ts";
import { writePage } from "./report/node-write-page.ts";
import { TraceRecorder } from "./trace/recorder.ts";
import { TraceHash } from "./trace/trace-hash.ts";

/** The paths of the files, and how far the plan shrank. */
export type FailureFiles = {
  readonly plan: string;
  readonly page: string;
  /** The number of runs while shrinking; 0 if it was not shrunk. */
  readonly runs: number;
  readonly faultsBefore: number;
  readonly faults: number;
};

export type KeepFailure = {
  readonly plan: Plan;
  readonly failure: Failure;
  readonly out: string;
  readonly shrinks: boolean;
  readonly runPlan: RunPlan;
};

/**
 * Shrinks the plan of a failure, if that is wanted, and writes `seed-N.plan.json` and `seed-N.html` into the folder.
 * @throws what the file system throws.
 */
export function keepFailure({ plan, failure, out, shrinks, runPlan }: KeepFailure): FailureFiles {
  const deps = { runPlan, newHash: () => new TraceHash() };
  const fails = isUnequalTraces(failure) ? failsTwiceWith : failsWith;
  const shrunk = shrinks ? sealed(() => shrink(plan, (smaller) => fails(smaller, deps))) : undefined;
  const kept = shrunk?.plan ?? plan;
  mkdirSync(out, { recursive: true });
  const name = join(out, `seed-${failure.seed}`);
  const files = { plan: `${name}.plan.json`, page: `${name}.html` };
  writeFileSync(files.plan, formatPlan(kept));
  const recorder = new TraceRecorder();
  const run = sealed(() => attempt(() => runPlan(kept, { trace: recorder })));
  writePage({ file: files.page, plan: kept, run, recorder, replay: `npm run sim -- --plan ${files.plan}` });
  return { ...files, runs: shrunk?.runs ?? 0, faultsBefore: plan.faults.length, faults: kept.faults.length };
}
