/** A fake simulation for tests of the command line: it emits an event for each fault, and fails if the plan says so. */

import type { RunOptions } from "../campaign/run-plan.ts";
import type { Violation } from "../history/history.ts";
import type { FaultKind, Plan } from "../plan/plan.ts";
import type { RunResult } from "../run/run-result.ts";

/** A workload with one of these key counts makes the toy fail in that way. No drawn plan has so many keys. */
export const TOY_KEYS = {
  breaks: 101,
  throws: 102,
  dies: 103,
  drifts: 104,
  asksTheTime: 105,
  circles: 106,
  starves: 107,
} as const;

/** How long a run that starves gets no processor. */
export const STARVED_MS = 3_000;

let drift = 0;

export function runToy(plan: Plan, { trace, onRaftTrace }: RunOptions): RunResult {
  const { keys } = plan.options.workload;
  if (keys === TOY_KEYS.throws) throw new Error(`entry ${plan.seed} is not there`);
  if (keys === TOY_KEYS.dies) process.kill(process.pid, "SIGKILL");
  while (keys === TOY_KEYS.circles);
  if (keys === TOY_KEYS.starves) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, STARVED_MS);
  if (keys === TOY_KEYS.asksTheTime) performance.now();
  const faults: Partial<Record<FaultKind, number>> = {};
  for (const { atMs, kind } of plan.faults) {
    faults[kind] = (faults[kind] ?? 0) + 1;
    if (trace.active) trace.emit({ ms: atMs, lane: "sim", kind: "phase", text: kind });
    onRaftTrace?.({ name: kind, nid: BigInt(plan.seed) });
  }
  if (keys === TOY_KEYS.drifts && trace.active)
    trace.emit({ ms: 0, lane: "sim", kind: "phase", text: `run ${drift++}` });
  return {
    plan,
    violations: keys === TOY_KEYS.breaks ? violationsOf(plan) : [],
    history: { operations: [], watches: [], holds: [] },
    log: [],
    counts: { ...COUNTS, simulatedMs: plan.options.durationMs, faults },
  };
}

/** Broken by any crash. */
function violationsOf({ faults }: Plan): Violation[] {
  const crash = faults.find(({ kind }) => kind === "crash");
  if (crash === undefined) return [];
  return [{ rule: "C0 toy", sentence: "it crashed", at: { ms: crash.atMs, order: 1 }, operations: [] }];
}

const COUNTS = {
  events: 1000,
  operations: 10,
  answered: 9,
  unknown: 1,
  watchEvents: 2,
  messages: 30,
  leaderChanges: 2,
  snapshotsInstalled: 1,
  membershipChanges: 3,
  starts: 4,
  compactions: 5,
};
