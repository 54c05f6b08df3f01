/** The checker stays silent if nothing happens, so these runs show that the cluster shrinks and grows again. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Fault } from "../plan/plan.ts";
import { runPlan } from "../run/simulation.ts";

/** Returns what was traced about the membership. */
function run(seed: number, voters: number, size: number, ...before: Fault[]): string {
  const member = { tickMs: 100, electionTicks: 10, memoryBytes: undefined };
  const workload = { profile: "bank", rate: 2, watchers: 0 } as const;
  const plan = drawPlan(seed, { only: [], voters, durationMs: 40_000, network: { loss: 0 }, member, workload });
  let traced = "";
  const { violations } = runPlan(
    { ...plan, faults: [...before, { atMs: 7_000, kind: "scale", size, kills: 1 }] },
    { trace: { active: true, emit: ({ kind, text }) => (traced += kind === "member" ? `${text}\n` : "") } },
  );
  assert.deepEqual(violations, []);
  return traced;
}

function down(nth: number): Fault {
  return { atMs: 4_000, kind: "crash", target: { who: "slot", nth }, loss: "power", downMs: 8_000 };
}

describe("sim/scaling", () => {
  it("moves the leadership, shrinks to one member, and grows again on the old volumes", () => {
    const traced = run(1, 3, 1, down(0));
    assert.match(traced, /shrink: refuse.*shrink: transfer.*remove m3: 1 voters.*data aside.*promote m3: 3 voters/s);
  });

  it("first removes a member that is down, which learns of it when it returns", () => {
    assert.match(run(2, 5, 3, down(4)), /remove m5: 4 voters.*remove m4: 3 voters.*promote m5: 5 voters/s);
  });
});
