/**
 * A worker process of a campaign: runs one task at a time for its parent, and reports the result. It exits with the
 * parent.
 */
import process from "node:process";
import { messageOf } from "@quorate/base";
import type { RunPlan } from "./campaign/run-plan.ts";
import { type Failure, runSeed, type SeedOutcome } from "./campaign/run-seed.ts";
import { type FailureFiles, keepFailure } from "./node-failure-files.ts";
import { sealed } from "./node-sealed-world.ts";
import { drawPlan } from "./plan/draw-plan.ts";
import type { PlanHint } from "./plan/plan-hint.ts";
import { TraceHash } from "./trace/trace-hash.ts";

/** From the parent. */
export type JobTask =
  | { readonly kind: "run"; readonly seed: number; readonly hint: PlanHint }
  | { readonly kind: "shrink"; readonly failure: Failure; readonly hint: PlanHint; readonly out: string };

/** To the parent: one for each task. `cpuMs` is what the run cost. */
export type JobReport =
  | { readonly kind: "finished"; readonly outcome: SeedOutcome; readonly cpuMs: number }
  | { readonly kind: "shrunk"; readonly failure: Failure; readonly files: FailureFiles }
  | { readonly kind: "notShrunk"; readonly failure: Failure; readonly why: string };

export function serveJob(runPlan: RunPlan): void {
  // Ctrl-C reaches the whole process group; the parent decides when this process exits.
  process.on("SIGINT", () => {});
  // Without a parent nothing keeps the process alive.
  process.on("message", (task) => {
    const report = perform(task as JobTask, runPlan);
    // The parent may have exited meanwhile.
    if (process.connected) process.send?.(report, () => undefined);
  });
}

export function runSealedSeed(seed: number, hint: PlanHint, runPlan: RunPlan): SeedOutcome {
  return sealed(() => runSeed(seed, hint, { runPlan, newHash: () => new TraceHash() }));
}

function perform(task: JobTask, runPlan: RunPlan): JobReport {
  if (task.kind === "shrink") return keep(task, runPlan);
  const before = process.cpuUsage();
  const outcome = runSealedSeed(task.seed, task.hint, runPlan);
  const { user, system } = process.cpuUsage(before);
  return { kind: "finished", outcome, cpuMs: (user + system) / 1000 };
}

function keep({ failure, hint, out }: JobTask & { readonly kind: "shrink" }, runPlan: RunPlan): JobReport {
  try {
    const plan = drawPlan(failure.seed, hint);
    return { kind: "shrunk", failure, files: keepFailure({ plan, failure, out, shrinks: true, runPlan }) };
  } catch (error) {
    return { kind: "notShrunk", failure, why: messageOf(error) };
  }
}
