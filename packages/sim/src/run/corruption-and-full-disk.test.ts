/** The checkers stay silent if nothing happens, so these runs show that the faults have their effects. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AlarmAction, AlarmType } from "@quorate/proto";
import { REFUSALS } from "../model/model-result.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import { BACKEND_DAMAGES, CURRENT_VERSION, type Fault, type MemberSettings, OLD_VERSION } from "../plan/plan.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import { Roster } from "./roster.ts";
import type { RunResult } from "./run-result.ts";
import { runPlan } from "./simulation.ts";

function run(voters: number, member: Partial<MemberSettings>, fault: Fault): RunResult {
  const plan = drawPlan(1, {
    only: [],
    voters,
    spares: 0,
    durationMs: 12_000,
    network: { loss: 0 },
    member: { tickMs: 100, electionTicks: 10, autoCompactionMs: undefined, memoryBytes: undefined, ...member },
    workload: { profile: "bank", rate: 10, watchers: 0 },
  });
  const result = runPlan({ ...plan, faults: [fault] }, { trace: silentTraceSink });
  assert.deepEqual(result.violations, []);
  return result;
}

describe("sim/corruption", () => {
  for (const [cluster, versions, autoRepair] of [
    ["three members without repairs", [CURRENT_VERSION, CURRENT_VERSION, CURRENT_VERSION], false],
    ["a member between two of etcd", [OLD_VERSION, CURRENT_VERSION, OLD_VERSION], true],
    ["two members, as the whole cluster", [CURRENT_VERSION, CURRENT_VERSION], true],
  ] as const) {
    it(`raises the alarm for a divergence among ${cluster}`, () => {
      const fault = { atMs: 5_000, kind: "diverge", target: { who: "slot", nth: 1 }, row: 0 } as const;
      const { log } = run(versions.length, { corruptCheckMs: 500, versions, autoRepair }, fault);
      const alarms = log.flatMap(({ body }) => (body?.kind === "alarm" ? body.value : []));
      const memberID = versions.length === 2 ? 0n : new Roster(3, 0).founders[1]!.id;
      assert.deepEqual(alarms[0], { action: AlarmAction.ACTIVATE, memberID, alarm: AlarmType.CORRUPT });
      assert.equal(alarms.at(-1)?.action, AlarmAction.DEACTIVATE);
    });
  }
});

describe("sim/repair", () => {
  const target = { who: "leader", nth: 0 } as const;
  const faults: Fault[] = [
    { atMs: 5_000, kind: "diverge", target, row: 0 },
    ...BACKEND_DAMAGES.map((found): Fault => ({ atMs: 5_000, kind: "damageBackend", target, found })),
  ];
  for (const fault of faults) {
    it(`repairs the leader without an alarm after ${"found" in fault ? `a ${fault.found}` : "a divergence"}`, () => {
      const versions = [CURRENT_VERSION, CURRENT_VERSION, CURRENT_VERSION];
      const { log, counts } = run(3, { corruptCheckMs: 500, autoRepair: true, versions }, fault);
      assert.deepEqual([counts.repairs, log.some(({ body }) => body?.kind === "alarm")], [1, false]);
    });
  }
});

describe("sim/full-disk", () => {
  const fill = (count: number): RunResult => {
    const target = { who: "leader", nth: 0 } as const;
    return run(3, { guardsDisk: true }, { atMs: 4_000, kind: "diskFull", target, count, level: "full", ms: 7_000 });
  };
  const refusals = ({ history }: RunResult): number =>
    history.operations.filter(({ answer }) => answer && "message" in answer && answer.message === REFUSALS.noSpace)
      .length;

  it("changes the leader and refuses nothing if only the leader's disk is full", () => {
    const result = fill(1);
    assert.deepEqual([result.counts.leaderChanges, refusals(result)], [2, 0]);
  });

  it("refuses writes if all disks are full", () => {
    assert.ok(refusals(fill(3)) > 0);
  });
});
