/** The checker stays silent if nothing happens, so these runs show that a replacement finishes. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Fault } from "../plan/plan.ts";
import { runPlan } from "../run/simulation.ts";

/** Returns what was traced about the members' changes and kills. With `versions`, the first member is replaced. */
function run(
  seed: number,
  what: Extract<Fault, { kind: "replace" }>["what"],
  kills: number,
  versions?: string[],
): string {
  const plan = drawPlan(seed, {
    ...{ only: [], voters: 3, spares: 0, durationMs: 25_000, network: { loss: 0 } },
    member: { tickMs: 100, electionTicks: 10, memoryBytes: undefined, ...(versions && { versions }) },
    workload: { profile: "bank", rate: 2, watchers: 0 },
  });
  const lines: string[] = [];
  const target = { who: versions === undefined ? "leader" : "slot", nth: 0 } as const;
  const faults = [{ atMs: 6_000, kind: "replace", target, what, kills }] as const;
  const emit = ({ kind, text }: { kind: string; text: string }): void => {
    if (["member", "crash", "stop"].includes(kind)) lines.push(text);
  };
  assert.deepEqual(runPlan({ ...plan, faults }, { trace: { active: true, emit } }).violations, []);
  return lines.join("\n");
}

describe("sim/replacement", () => {
  it("ends with three voters again, however the process is killed", () => {
    const runs = [1, 2, 3, 4].map((seed) => run(seed, seed === 1 ? "newUrl" : "sameUrl", 3));
    for (const lines of runs) assert.match(lines, /remove m\d: 2 voters[\s\S]*promote m\d: 3 voters/);
    assert.match(runs.join(), /its replacement is killed/);
    assert.match(runs.join(), /loses its power/);
  });

  it("removes the learner of an abandoned join", () => {
    assert.match(
      run(1, "sameUrl", 0),
      /is abandoned[\s\S]*removed the learner of an abandoned[\s\S]*promote m\d: 3 voters/,
    );
  });

  it("leaves a running member alone", () => {
    assert.match(run(1, "duplicate", 0), /its replacement exits: .* is running/);
  });

  it("claims the version of the others when it replaces the only older member", () => {
    assert.match(run(1, "sameUrl", 0, ["3.5.0", "3.6.0", "3.6.0"]), /promote m\d: 3 voters/);
  });
});
