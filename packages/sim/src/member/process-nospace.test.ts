import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AlarmAction } from "@quorate/proto";
import { drawPlan } from "../plan/draw-plan.ts";
import { CURRENT_VERSION } from "../plan/plan.ts";
import { runPlan } from "../run/simulation.ts";
import { silentTraceSink } from "../trace/trace-event.ts";

describe("sim/nospace", () => {
  it("disarms the alarm if the history outgrows the quota between two compactions", () => {
    const space = { quotaBytes: 8_192, autoCompactionMs: 4_000, memoryBytes: 1e9 };
    const plan = drawPlan(1, {
      ...{ only: [], voters: 3, spares: 0, durationMs: 14_000, network: { loss: 0 } },
      member: { tickMs: 100, electionTicks: 10, versions: [1, 2, 3].map(() => CURRENT_VERSION), ...space },
      workload: { profile: "bank", rate: 10, watchers: 0 },
    });
    const { violations, log } = runPlan({ ...plan, faults: [] }, { trace: silentTraceSink });
    assert.deepEqual(violations, []);
    const actions = log.flatMap(({ body }) => (body?.kind === "alarm" ? body.value.action : []));
    assert.deepEqual(new Set(actions), new Set([AlarmAction.ACTIVATE, AlarmAction.DEACTIVATE]));
  });
});
