/** Runs whose only faults are forgotten connections. Those stay dead, so the recovery (rule C11) needs new ones. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import { runPlan } from "./simulation.ts";

describe("sim/forgotten-connections", () => {
  it("sends a lost snapshot again, and brings every client back", () => {
    const plan = drawPlan(1, {
      ...{ only: [], voters: 3, spares: 0, durationMs: 12_000 },
      network: { minDelayMs: 1, meanDelayMs: 1, loss: 0, level: "bytes" },
      member: { tickMs: 100, electionTicks: 10, preVote: true, snapshotCount: 10, catchUpEntries: 1 },
      workload: { clients: 3, rate: 10, users: 0 },
    });
    const faults = [
      { atMs: 4_000, kind: "forget", target: { who: "follower", nth: 0 }, percent: 100 },
      { atMs: 11_000, kind: "forgetClients", percent: 100 },
    ];
    const lost = [];
    const emit = ({ text, what }) => text.includes("forgotten") && lost.push(what);
    const { violations, counts } = runPlan({ ...plan, faults }, { trace: { active: true, emit } });
    assert.deepEqual(violations, []);
    assert.ok(lost.includes("MsgSnap") && counts.snapshotsInstalled > 0, `lost: ${[...new Set(lost)]}`);
  });
});
