/** Runs one seed of a campaign. Every tenth seed runs twice, and the traces are compared. */
import { newViolation, type Violation } from "../history/history.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Plan } from "../plan/plan.ts";
import type { PlanHint } from "../plan/plan-hint.ts";
import type { RunCounts } from "../run/run-result.ts";
import { silentTraceSink, type TraceSink } from "../trace/trace-event.ts";
import { type Attempt, attempt, type RunPlan } from "./run-plan.ts";

export type Failure = {
  readonly seed: number;
  readonly rule: string;
  readonly sentence: string;
};

/** Plain data, because it is sent between processes. */
export type SeedOutcome = {
  readonly seed: number;
  readonly failure: Failure | undefined;
  /** Undefined if the run threw. */
  readonly counts: RunCounts | undefined;
};

export type HashSink = TraceSink & { digest(): string };

export type SeedDeps = { readonly runPlan: RunPlan; readonly newHash: () => HashSink };

/** A seed that is divisible by this runs twice. */
export const TWICE_EVERY = 10;
const UNEQUAL_TRACES = "determinism";

export function runSeed(seed: number, hint: PlanHint, deps: SeedDeps): SeedOutcome {
  const plan = drawPlan(seed, hint);
  const { violations, result } = seed % TWICE_EVERY === 0 ? runTwice(plan, deps) : runOnce(plan, deps.runPlan);
  const [first] = violations;
  return { seed, failure: first === undefined ? undefined : failureOf(seed, first), counts: result?.counts };
}

export function failureOf(seed: number, { rule, sentence }: Violation): Failure {
  return { seed, rule, sentence };
}

/** The first violation of a run of this plan, for the shrinker. */
export function failsWith(plan: Plan, deps: SeedDeps): Violation | undefined {
  return runOnce(plan, deps.runPlan).violations[0];
}

/** Like `failsWith`, but compares two runs, for a plan that failed the determinism check. */
export function failsTwiceWith(plan: Plan, deps: SeedDeps): Violation | undefined {
  return runTwice(plan, deps).violations[0];
}

export function isUnequalTraces({ rule }: Failure): boolean {
  return rule === UNEQUAL_TRACES;
}

function runOnce(plan: Plan, runPlan: RunPlan): Attempt {
  return attempt(() => runPlan(plan, { trace: silentTraceSink }));
}

function runTwice(plan: Plan, { runPlan, newHash }: SeedDeps): Attempt {
  const hashes = [newHash(), newHash()] as const;
  const first = attempt(() => runPlan(plan, { trace: hashes[0] }));
  const second = attempt(() => runPlan(plan, { trace: hashes[1] }));
  if (first.violations.length > 0) return first;
  const [digest, other] = [hashes[0].digest(), hashes[1].digest()];
  if (second.violations.length === 0 && digest === other) return first;
  const sentence =
    second.violations[0] === undefined
      ? `two runs of one plan have different traces: ${digest} and ${other}`
      : `the second run of a plan failed where the first did not: ${second.violations[0].sentence}`;
  return { ...first, violations: [newViolation(UNEQUAL_TRACES, sentence)] };
}
