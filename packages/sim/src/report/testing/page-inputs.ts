/** Page inputs for tests: a real run with the faults that a page shows, and the same run with a made-up violation. */
import type { Operation } from "../../history/history.ts";
import { drawPlan } from "../../plan/draw-plan.ts";
import { runPlan } from "../../run/simulation.ts";
import { TraceRecorder } from "../../trace/recorder.ts";
import type { PageInput } from "../page-input.ts";

const LEADER = { who: "leader", nth: 0 } as const;

export function healthyInput(): PageInput {
  const hint = { voters: 5, spares: 0, only: [], durationMs: 9_000, network: { loss: 0.02 } };
  const drawn = drawPlan(5, {
    ...hint,
    member: { tickMs: 100, electionTicks: 10 },
    workload: { profile: "uniform", rate: 60, timeoutMs: 1_000, users: 0, lockers: 0, candidates: 0 },
  });
  const recorder = new TraceRecorder();
  const plan = {
    ...drawn,
    faults: [
      { atMs: 4_000, kind: "isolate", target: LEADER, oneWay: false, ms: 2_500 },
      { atMs: 7_000, kind: "pause", target: { who: "follower", nth: 0 }, ms: 600 },
      { atMs: 8_000, kind: "crash", target: LEADER, loss: "power", downMs: 500 },
    ],
  } as const;
  const { history, violations } = runPlan(plan, { trace: recorder });
  const { dropped } = recorder;
  return { title: "Seed 5", plan, events: recorder.events(), violations, history, replay: "npm run sim", dropped };
}

/** Two requests, one after the other, are said to contradict each other. */
export function failingInput(): PageInput {
  const input = healthyInput();
  const { operations } = input.history;
  const first = operations.findIndex(({ called, answer }) => called.ms > 5_000 && answer?.kind === "put");
  const { returned } = operations[first] as Operation;
  const second = operations.findIndex(
    ({ called, returned: answered }) => called.order > (returned?.order ?? 0) && answered !== undefined,
  );
  const at = operations[second]?.returned;
  const violation = { rule: "C1 stale read", sentence: "it forgot a write", at, operations: [first, second] };
  return { ...input, violations: [violation] };
}
