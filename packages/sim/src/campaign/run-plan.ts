/** The commands' interface to the simulator: a function from a plan to a result. They take it as a parameter. */
import { messageOf } from "@quorate/base";
import { newViolation, type Violation } from "../history/history.ts";
import type { Plan } from "../plan/plan.ts";
import type { RunResult } from "../run/run-result.ts";
import type { TraceSink } from "../trace/trace-event.ts";

export type RunOptions = {
  readonly trace: TraceSink;
  /** Called with each event of raft.md's trace, in simulated order. */
  readonly onRaftTrace?: (line: object) => void;
};
export type RunPlan = (plan: Plan, options: RunOptions) => RunResult;

/** A run that finished, or one that threw, which has a violation and no result. */
export type Attempt = { readonly violations: readonly Violation[]; readonly result: RunResult | undefined };

/** Turns any exception of a run into a violation, be it a member's assertion or a bug in the simulator. */
export function attempt(run: () => RunResult): Attempt {
  try {
    const result = run();
    return { violations: result.violations, result };
  } catch (error) {
    return { violations: [violationOf(error)], result: undefined };
  }
}

/** The rule name omits numbers, which change as a plan shrinks, but still tells different errors apart. */
function violationOf(error: unknown): Violation {
  // Include the error's name, to tell a TypeError from a failed assertion.
  const message = error instanceof Error ? String(error) : messageOf(error);
  const [first = ""] = message.split("\n");
  const place = error instanceof Error ? /\n\s+(at [^\n]*)/.exec(error.stack ?? "")?.[1] : undefined;
  return newViolation(
    `threw: ${first.replaceAll(/\d+/g, "#").slice(0, 80)}`,
    place === undefined ? message : `${message} (${place})`,
  );
}
