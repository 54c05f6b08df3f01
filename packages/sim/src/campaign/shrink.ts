/**
 * Shrinks a failing plan to a small one that violates the same rule. Candidates are tried in a fixed order, and the
 * limit is a number of runs, not a time, so a failure shrinks to the same plan on every machine.
 */
import type { Violation } from "../history/history.ts";
import type { Plan } from "../plan/plan.ts";
import { formatPlan } from "../plan/plan-json.ts";
import { ddmin } from "./ddmin.ts";
import { REDUCTIONS } from "./reductions.ts";

export type Shrunk = {
  readonly plan: Plan;
  readonly violation: Violation;
  /** How many plans were run. */
  readonly runs: number;
};

/** Runs per failure. They take a few minutes at most, because smaller plans run faster. */
export const SHRINK_BUDGET = 200;

/**
 * @param fails runs a plan, and returns its first violation, if any.
 * @param budget the maximum number of runs, including the first.
 * @returns the smallest failing plan found, or undefined if the plan does not fail.
 */
export function shrink(
  plan: Plan,
  fails: (plan: Plan) => Violation | undefined,
  budget: number = SHRINK_BUDGET,
): Shrunk | undefined {
  const violation = fails(plan);
  return violation === undefined ? undefined : new Shrinker(plan, violation, fails, budget).run();
}

class Shrinker {
  readonly #rule: string;
  readonly #fails: (plan: Plan) => Violation | undefined;
  readonly #budget: number;
  /** Plans that have been tried. Later rounds generate many of them again. */
  readonly #tried = new Set<string>();
  #runs = 1;
  #plan: Plan;
  #violation: Violation;

  constructor(plan: Plan, violation: Violation, fails: (plan: Plan) => Violation | undefined, budget: number) {
    this.#plan = plan;
    this.#violation = violation;
    this.#rule = violation.rule;
    this.#fails = fails;
    this.#budget = budget;
    this.#tried.add(formatPlan(plan));
  }

  run(): Shrunk {
    for (;;) {
      const before = this.#plan;
      const [first, ...others] = REDUCTIONS;
      if (first !== undefined) this.#reduce(first);
      this.#dropFaults();
      for (const reduction of others) this.#reduce(reduction);
      if (this.#plan === before || this.#runs >= this.#budget) break;
    }
    return { plan: this.#plan, violation: this.#violation, runs: this.#runs };
  }

  #dropFaults(): void {
    // `#accept` stores each accepted sublist, so the result is not needed.
    ddmin(this.#plan.faults, (faults) => this.#accept({ ...this.#plan, faults }));
  }

  /** Repeatedly accepts the first candidate that still fails. */
  #reduce(reduction: (plan: Plan, violation: Violation) => readonly Plan[]): void {
    while (reduction(this.#plan, this.#violation).some((candidate) => this.#accept(candidate))) {
      // The plan has shrunk, so there are new candidates.
    }
  }

  /** Makes this the current plan if it violates the same rule. */
  #accept(plan: Plan): boolean {
    const key = formatPlan(plan);
    if (this.#runs >= this.#budget || this.#tried.has(key)) return false;
    this.#tried.add(key);
    this.#runs++;
    const violation = this.#fails(plan);
    if (violation?.rule !== this.#rule) return false;
    this.#plan = plan;
    this.#violation = violation;
    return true;
  }
}
