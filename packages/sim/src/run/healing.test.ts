import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import type { TraceEvent } from "../trace/trace-event.ts";
import { runPlan } from "./simulation.ts";

/** In its plan founders are replaced by members in the same slots. */
const SEED_WITH_REPLACED_MEMBERS = 28;
/** In about half of the runs all members heal. */
const MAX_RUNS = 20;

describe("sim/run/healing", () => {
  it("cuts off the members that stay broken, but not one in the slot of a former member", () => {
    const quiet = { clients: 1, rate: 1, watchers: 0, users: 0, lockers: 0, candidates: 0 };
    const plan = drawPlan(SEED_WITH_REPLACED_MEMBERS, { workload: quiet });
    for (let seed = plan.seed; seed < plan.seed + MAX_RUNS; seed++) {
      const events: TraceEvent[] = [];
      const trace = { active: true, emit: (event: TraceEvent) => void events.push(event) };
      assert.deepEqual(runPlan({ ...plan, seed }, { trace }).violations, []);
      const healed = events.find(({ kind, text }) => kind === "phase" && text.startsWith("heals "))?.text.split(" ");
      const cut = events.flatMap(({ kind, text }) =>
        kind === "cut" && text.endsWith(" for good") ? text.slice(0, 2) : [],
      );
      assert.deepEqual(
        cut.filter((lane) => healed?.includes(lane)),
        [],
      );
      // The first member that the plan replaces.
      if (cut.length > 0 && healed?.includes("m4")) return;
    }
    assert.fail("no run left a member broken while a replacement healed");
  });
});
