/** The checkers stay silent if nothing happens, so these runs show that the faults have their effects. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Fault, LastingFault } from "../plan/plan.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import type { RunResult } from "./run-result.ts";
import { runPlan } from "./simulation.ts";

const AT_MS = 4_000;
const LEADER = { who: "leader", nth: 0 } as const;

function run(voters: number, durationMs: number, faults: readonly Fault[], priorities: number[] = []): RunResult {
  const plan = drawPlan(1, {
    only: ["starve"],
    voters,
    durationMs,
    network: { minDelayMs: 1, meanDelayMs: 1, duplicate: 0, replay: 0, level: "messages" },
    member: { electionTicks: 10, priorities },
    workload: { profile: "bank", clients: 1, rate: 1, watchers: 0, users: 0, lockers: 0, candidates: 0 },
  });
  return runPlan({ ...plan, faults }, { trace: silentTraceSink });
}

function passes(voters: number, durationMs: number, fault: LastingFault): RunResult {
  const result = run(voters, durationMs, [{ atMs: AT_MS, ...fault }]);
  assert.deepEqual([result.violations, result.counts.faults], [[], { [fault.kind]: 1 }]);
  return result;
}

/** The median duration of the puts that were called in this period. */
function putMs({ history }: RunResult, fromMs: number, toMs: number): number {
  const puts = history.operations.filter(
    ({ call, called }) => call.kind === "put" && called.ms > fromMs && called.ms < toMs,
  );
  const durations = puts.map(({ called, returned }) => (returned?.ms ?? Infinity) - called.ms);
  return durations.sort((a, b) => a - b)[durations.length >> 1]!;
}

function termAt({ log }: RunResult, ms: number): number | undefined {
  return log.findLast(({ committed }) => committed.ms < ms)?.term;
}

describe("sim/lasting-faults", () => {
  for (const cause of ["disk", "cpu"] as const) {
    it(`slows the writes down, under one leader, if the ${cause} of every member is slow`, () => {
      const result = passes(3, 25_000, { kind: "slowAll", cause, delayMs: 380 });
      assert.ok(putMs(result, 0, AT_MS) < 50);
      assert.ok(putMs(result, 20_000, 24_000) > 380);
      assert.equal(termAt(result, 25_000), termAt(result, AT_MS));
    });
  }

  for (const kind of ["slowDisk", "starve"] as const) {
    it(`replaces the leader once after ${kind}`, () => {
      const result = passes(3, 20_000, { kind, target: LEADER, delayMs: 380 });
      assert.equal(termAt(result, AT_MS + 15_000), termAt(result, AT_MS)! + 1);
    });
  }

  it("moves the leadership to a preferred member, unless that is slow", () => {
    const transfers = (faults: readonly Fault[], priorities: number[]): number => {
      const result = run(3, 16_000, faults, priorities);
      assert.deepEqual(result.violations, []);
      return termAt(result, 16_000)! - termAt(result, AT_MS)!;
    };
    const slow: Fault = { atMs: AT_MS, kind: "slowDisk", target: { who: "slot", nth: 0 }, delayMs: 380 };
    assert.deepEqual([transfers([], [1, 0, 0]), transfers([slow], [1, 0, 0])], [1, 0]);
  });

  it("elects the centre of a star", () => {
    const result = passes(5, 12_000, { kind: "star", target: { who: "follower", nth: 0 } });
    assert.equal(termAt(result, 12_000), termAt(result, AT_MS)! + 1);
  });

  it("reports a write that fails", () => {
    const { violations } = run(3, 15_000, [{ atMs: AT_MS, kind: "slowAll", cause: "disk", delayMs: 2_500 }]);
    assert.equal(violations[0]?.rule, "C30 progress: write");
  });

  it("reports a client that cannot write", () => {
    const { violations } = run(3, 25_000, [
      { atMs: AT_MS, kind: "cutLink", target: { who: "follower", nth: 0 }, peer: 0, oneWay: false },
      { atMs: AT_MS, kind: "star", target: LEADER },
      { atMs: AT_MS, kind: "isolate", target: LEADER, oneWay: false, ms: 60_000 },
    ]);
    assert.equal(violations[0]?.rule, "C30 progress: client");
  });
});
