/** What a leader does when it cannot commit. The diagnosis is checked in each run. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan } from "../plan/draw-plan.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import { runPlan } from "./simulation.ts";

const AT_MS = 12_000;
const LEADER = { who: "leader", nth: 0 };
const dropLarge = (way) => ({ atMs: AT_MS, kind: "dropLarge", target: LEADER, way, maxBytes: 80, ms: 600_000 });

/** Returns the elections since the fault, and the entries that were committed in the last five seconds of it. */
function run(voters, durationMs, faults, level = "messages") {
  const plan = drawPlan(1, {
    ...{ only: [], voters, spares: 0, durationMs, diagnosis: true },
    network: { minDelayMs: 1, meanDelayMs: 1, loss: 0, duplicate: 0, replay: 0, level },
    member: { tickMs: 100, electionTicks: 10, preVote: true, catchUpEntries: 5_000 },
    workload: { profile: "bank", clients: 1, rate: 2, watchers: 0, users: 0, lockers: 0, candidates: 0 },
  });
  const { violations, log } = runPlan({ ...plan, faults }, { trace: silentTraceSink });
  assert.deepEqual(violations, []);
  const elections = log.at(-1).term - log.findLast(({ committed }) => committed.ms < AT_MS).term;
  const commits = log.filter(({ committed: { ms } }) => ms > durationMs - 5_000 && ms < durationMs).length;
  return { elections, isCommitting: commits > 0 };
}

describe("sim/stalled-commits", () => {
  for (const level of ["messages", "bytes"]) {
    it(`replaces a leader whose large ${level} are lost`, () => {
      assert.deepEqual(run(3, 26_000, [dropLarge("from")], level), { elections: 1, isCommitting: true });
    });
  }

  it("keeps the leader of two voters", () => {
    assert.deepEqual(run(2, 26_000, [dropLarge("from")]), { elections: 0, isCommitting: false });
  });

  it("holds only two elections if the fault affects all members", () => {
    assert.deepEqual(run(3, 120_000, [dropLarge("all")]), { elections: 2, isCommitting: false });
  });
});
