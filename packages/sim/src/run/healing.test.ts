import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { TraceEvent } from "../trace/trace-event.ts";
import { drawPlan } from "./draw-plan.ts";
import { runPlan } from "./simulation.ts";

/** Its founders are replaced, in their slots; half of who is left heals. */
const SEED_WITH_REPLACED_MEMBERS = 28;

describe("sim/run/healing", () => {
  it("cuts off who stays broken, and not who holds the slot of a former member", () => {
    const plan = drawPlan(SEED_WITH_REPLACED_MEMBERS, {});
    const workload = {
      ...plan.options.workload,
      clients: 1,
      rate: 1,
      watchers: 0,
      users: 0,
      lockers: 0,
      candidates: 0,
    };
    const events: TraceEvent[] = [];
    const trace = { active: true, emit: (event: TraceEvent) => void events.push(event) };
    const { violations } = runPlan({ ...plan, options: { ...plan.options, workload } }, { trace });
    assert.deepEqual(violations, []);
    const healed =
      events.find(({ kind, text }) => kind === "phase" && text.startsWith("heals "))?.text.split(" ") ?? [];
    const cut = events.flatMap(({ kind, text }) =>
      kind === "cut" && text.endsWith(" for good") ? text.slice(0, 2) : [],
    );
    assert.ok(cut.length > 0, "somebody stays broken");
    assert.deepEqual(
      cut.filter((lane) => healed.includes(lane)),
      [],
    );
  });
});
