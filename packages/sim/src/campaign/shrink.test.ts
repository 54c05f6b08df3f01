import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { newViolation, type Violation } from "../history/history.ts";
import { drawPlan } from "../plan/draw-plan.ts";
import { type Fault, type Plan, slotsOf } from "../plan/plan.ts";
import { formatPlan, parsePlan } from "../plan/plan-json.ts";
import { ddmin } from "./ddmin.ts";
import { shrink } from "./shrink.ts";

const crash = (nth: number, atMs: number): Fault => ({
  atMs,
  kind: "crash",
  target: { who: "slot", nth },
  loss: "kill",
  downMs: 800,
});
const pause = (atMs: number): Fault => ({ atMs, kind: "pause", target: { who: "leader", nth: 0 }, ms: 1600 });

function large(seed: number): Plan {
  const plan = drawPlan(seed, {
    favour: ["clog", "partition", "diskStall"],
    only: ["isolate"],
    voters: 5,
    spares: 1,
    durationMs: 40_000,
    network: { loss: 0.1, duplicate: 0.1, replay: 0.1, level: "bytes" },
    workload: { clients: 8, watchers: 5, keys: 10 },
  });
  const faults = [...plan.faults, crash(1, 12_000), pause(20_000), crash(2, 25_000)];
  return { ...plan, faults: faults.sort((a, b) => a.atMs - b.atMs) };
}

const broken = (rule: string, ms?: number): Violation =>
  newViolation(rule, "", ms === undefined ? undefined : { ms, order: 1 });

/** Fails if and only if m2 crashes and a member is paused later in the fault phase. */
function crashThenPause({ faults, options }: Plan): Violation | undefined {
  const first = faults.find((fault) => fault.kind === "crash" && fault.target.nth === 1);
  const later = faults.find((fault) => fault.kind === "pause" && first !== undefined && fault.atMs > first.atMs);
  if (later === undefined || later.atMs > options.durationMs) return undefined;
  return broken("C1 stale read", later.atMs + 5);
}

describe("sim/shrink", () => {
  it("keeps the necessary faults, and minimizes everything else", () => {
    const plan = large(4);
    assert.ok(plan.faults.length > 10);
    const shrunk = shrink(plan, crashThenPause);
    assert.ok(shrunk !== undefined);
    const { faults, options } = shrunk.plan;
    assert.deepEqual(
      faults.map(({ kind, atMs }) => `${kind} ${atMs}`),
      ["crash 12000", "pause 20000"],
    );
    assert.equal(options.durationMs, 20_006);
    assert.deepEqual([options.network.loss, options.network.duplicate, options.network.replay], [0, 0, 0]);
    assert.equal(options.network.level, "messages");
    assert.deepEqual([options.workload.clients, options.workload.watchers, options.workload.keys], [1, 0, 1]);
    assert.equal(options.workload.maxOperations, 0);
    // The crash names m2, so that two members are left.
    assert.deepEqual([options.voters, options.spares], [2, 0]);
    assert.deepEqual(options.member.clockRates, [1, 1]);
    assert.ok(faults.every((fault) => ("downMs" in fault ? fault.downMs : "ms" in fault ? fault.ms : 0) < 200));
    assert.deepEqual(crashThenPause(shrunk.plan), shrunk.violation);
  });

  it("gives the same plan every time, and one that can be stored", () => {
    const [first, second] = [shrink(large(9), crashThenPause), shrink(large(9), crashThenPause)];
    assert.deepEqual(first, second);
    assert.ok(first !== undefined);
    assert.deepEqual(parsePlan(formatPlan(first.plan)), first.plan);
  });

  it("rejects a smaller plan that violates another rule", () => {
    const both = (plan: Plan): Violation | undefined =>
      plan.faults.length > 3 ? broken("C1 stale read", 30_000) : broken("C6 unequal hash");
    const shrunk = shrink(large(4), both);
    assert.equal(shrunk?.violation.rule, "C1 stale read");
    assert.equal(shrunk?.plan.faults.length, 4);
  });

  it("returns undefined for a plan that does not fail", () => {
    assert.equal(
      shrink(large(4), () => undefined),
      undefined,
    );
  });

  it("stops at its budget, with the smallest plan so far", () => {
    for (const budget of [1, 2, 10, 25]) {
      let runs = 0;
      const shrunk = shrink(
        large(4),
        (plan) => {
          runs++;
          return crashThenPause(plan);
        },
        budget,
      );
      assert.equal(runs, budget);
      assert.equal(shrunk?.runs, budget);
      assert.ok(crashThenPause(shrunk!.plan) !== undefined);
    }
  });

  it("never runs a plan twice, and never a malformed one", () => {
    const seen = new Set<string>();
    shrink(large(4), (plan) => {
      const text = formatPlan(plan);
      assert.ok(!seen.has(text), "a plan ran twice");
      seen.add(text);
      assert.deepEqual(parsePlan(text), plan);
      for (const fault of plan.faults) checkSlots(fault, slotsOf(plan.options));
      return crashThenPause(plan);
    });
    assert.ok(seen.size > 20);
  });

  it("keeps the members, operations and duration that the failure needs", () => {
    const needs = ({ options }: Plan): Violation | undefined =>
      options.voters >= 3 && options.workload.maxOperations > 6 && options.durationMs >= 9_000
        ? broken("C9 log matching")
        : undefined;
    const shrunk = shrink(large(4), needs);
    assert.equal(shrunk?.plan.options.voters, 3);
    assert.ok(shrunk.plan.options.workload.maxOperations < 12);
    assert.ok(shrunk.plan.options.durationMs < 12_000);
  });
});

function checkSlots(fault: Fault, slots: number): void {
  if ("from" in fault) assert.ok(fault.from < slots && fault.to < slots && fault.from !== fault.to);
  if (fault.kind === "partition") assert.ok(fault.side.length > 0 && fault.side.every((slot) => slot < slots));
}

describe("sim/ddmin", () => {
  it("finds a minimal sublist among many items", () => {
    const prng = new Prng("ddmin");
    for (let round = 0; round < 200; round++) {
      const items = Array.from({ length: prng.below(40) + 1 }, (_, i) => i);
      const needed = items.filter(() => prng.chance(0.1));
      let asked = 0;
      const part = ddmin(items, (some) => {
        asked++;
        return needed.every((item) => some.includes(item));
      });
      assert.deepEqual(part, needed);
      assert.ok(asked <= 40 * 40);
    }
  });

  it("removes all unneeded items and keeps all needed ones", () => {
    assert.deepEqual(
      ddmin([1, 2, 3], () => true),
      [],
    );
    assert.deepEqual(
      ddmin([1, 2, 3], (part) => part.length === 3),
      [1, 2, 3],
    );
    assert.deepEqual(
      ddmin([], () => false),
      [],
    );
  });
});
