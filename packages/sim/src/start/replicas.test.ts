/** The checkers stay silent if nothing happens, so these runs show that replicas join, serve and block nothing. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { REPLICA_COUNTS } from "../check/cluster/replica-counts.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import type { Fault } from "../plan/plan.ts";
import { formatPlan, parsePlan } from "../plan/plan-json.ts";
import type { RunCounts } from "../run/run-result.ts";
import { runPlan } from "../run/simulation.ts";

const REPLICA = { who: "replica", nth: 0 } as const;

function run(rate: number, faults: readonly Fault[]): { counts: RunCounts; changes: string } {
  const { seed, options } = drawPlan(1, {
    ...{ only: [], voters: 3, spares: 0, durationMs: 20_000, network: { loss: 0 } },
    member: {
      tickMs: 100,
      electionTicks: 10,
      snapshotCount: 10,
      catchUpEntries: 1,
      autoRepair: true,
      memoryBytes: undefined,
    },
    workload: { profile: "uniform", rate, watchers: 0 },
  });
  const lines: string[] = [];
  const emit = ({ kind, text }: { kind: string; text: string }): void => void (kind === "member" && lines.push(text));
  const plan = { seed, options: { ...options, replicas: 3 }, faults };
  const { violations, counts } = runPlan(plan, { trace: { active: true, emit } });
  assert.deepEqual(violations, []);
  return { counts, changes: lines.join("\n") };
}

describe("sim/replicas", () => {
  it("serves every kind of call through replicas, and a removed one joins again", () => {
    const { replicas } = run(20, [{ atMs: 8_000, kind: "removeMember", target: REPLICA }]).counts;
    assert.equal(replicas?.joins, 4);
    for (const name of REPLICA_COUNTS) assert.ok(replicas[name] > 0, name);
  });

  it("repairs one voter and replaces another beside live replicas and a dead one", () => {
    const { counts, changes } = run(2, [
      { atMs: 6_000, kind: "crash", target: REPLICA, loss: "power", downMs: 60_000 },
      { atMs: 6_500, kind: "damageBackend", target: { who: "slot", nth: 0 }, found: "start" },
      { atMs: 12_000, kind: "replace", target: { who: "slot", nth: 1 }, what: "sameUrl", kills: 1 },
    ]);
    assert.deepEqual([counts.replicas?.joins, counts.faults.crash, counts.repairs], [3, 1, 1]);
    assert.match(changes, /remove m2: 2 voters[\s\S]*promote m2: 3 voters/);
  });

  it("adds replicas to a plan without changing its other draws", () => {
    for (let seed = 0; seed < 20; seed++) {
      const plan = parsePlan(formatPlan(drawPlan(seed, { replicas: true, limits: true })));
      const { replicas = 0, ...options } = plan.options;
      const faults = plan.faults.filter((fault) => !("target" in fault) || fault.target.who !== "replica");
      assert.ok(replicas > 0);
      assert.deepEqual({ seed, options, faults }, drawPlan(seed, { limits: true }));
    }
  });
});
