import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { describeOptions, describePlan } from "./describe-plan.ts";
import { quietMs } from "./draw-faults.ts";
import { drawPlan } from "./draw-plan.ts";
import { FAULT_KINDS } from "./faults.ts";
import { electionMs, type Fault, isLasting, type Plan, PROFILES, slotsOf } from "./plan.ts";
import { SCENARIOS } from "./plan-hint.ts";
import { formatPlan, parsePlan } from "./plan-json.ts";

const SEEDS = 2_000;
const plans: readonly Plan[] = Array.from({ length: SEEDS }, (_, seed) => drawPlan(seed, { slow: false }));
const faults = plans.flatMap((plan) => plan.faults);

function check(plan: Plan, holds: boolean, what: string): void {
  assert.ok(holds, `seed ${plan.seed}: ${what}`);
}

function hasLasting({ options }: Plan): boolean {
  return options.isSteady !== undefined;
}

function share(of: (plan: Plan) => boolean): number {
  return plans.filter(of).length / SEEDS;
}

describe("sim/draw-plan", () => {
  it("draws the same plan for the same seed, and others for other seeds", () => {
    for (const plan of plans.slice(0, 100)) assert.deepEqual(drawPlan(plan.seed, { slow: false }), plan);
    assert.equal(new Set(plans.map((plan) => formatPlan({ ...plan, seed: 0 }))).size, SEEDS);
  });

  it("keeps every size and limit within its range", () => {
    for (const plan of plans) {
      const { voters, spares, durationMs, member, network, disk, workload } = plan.options;
      check(plan, voters >= 1 && voters <= 7, "voters");
      check(plan, spares >= 0 && voters + spares <= 9, "spares");
      // Proportionally shorter with ticks below 100 ms.
      const pace = Math.min(100, member.tickMs) / 100;
      check(plan, durationMs >= 8_000 * pace && durationMs <= (hasLasting(plan) ? 120_000 : 60_000) * pace, "duration");
      check(plan, member.tickMs >= 5 && member.electionTicks >= 5, "timing");
      check(plan, member.snapshotCount >= 10 && member.snapshotCount <= 1_000, "snapshotCount");
      check(plan, member.catchUpEntries >= 1, "catchUpEntries");
      check(plan, member.backendBatchLimit >= 1 && member.backendBatchLimit <= 1_000, "batch limit");
      check(plan, member.compactionBatchRows >= 1 && member.compactionBatchRows <= 1_000, "compaction batch");
      check(plan, member.clockRates.length === slotsOf(plan.options), "a clock rate for each slot");
      check(
        plan,
        member.clockRates.every((rate) => Math.abs(rate - 1) <= 0.1),
        "clock rates",
      );
      check(plan, member.versions.length === slotsOf(plan.options), "a version for each slot");
      check(plan, network.minDelayMs + network.meanDelayMs < electionMs(plan.options) / 2, "delays");
      check(
        plan,
        [network.loss, network.duplicate, network.replay].every((p) => p >= 0 && p <= 0.2),
        "shares",
      );
      check(plan, disk.meanSyncMs > 0 && disk.maxSyncMs > disk.meanSyncMs, "disk latency");
      check(plan, disk.segmentBytes >= 16 * 1024 && disk.segmentBytes <= 256 * 1024, "segments");
      check(plan, workload.clients >= 2 && workload.clients <= 10, "clients");
      check(plan, workload.rate >= (hasLasting(plan) ? 3 : 10) && workload.rate <= 200, "rate");
      check(plan, workload.rate <= 30 || durationMs <= 15_000, "a burst is short");
      check(plan, workload.keys >= 1 && workload.timeoutMs > 0, "keys, timeout");
    }
  });

  it("draws mostly the recommended cluster sizes, and exact clocks", () => {
    assert.ok(share(({ options }) => options.voters === 3 || options.voters === 5) > 0.6);
    for (const size of [1, 2, 3, 4, 5, 6, 7]) assert.ok(share(({ options }) => options.voters === size) > 0.01);
    assert.ok(share(({ options }) => options.member.clockRates.every((rate) => rate === 1)) > 0.6);
    assert.ok(share(({ options }) => options.network.level === "bytes") > 0.2);
    assert.ok(share((plan) => plan.faults.length === 0) > 0.005);
  });

  it("enables every kind of fault and every profile, each in only some seeds", () => {
    for (const kind of FAULT_KINDS) {
      const has = share((plan) => plan.faults.some((fault) => fault.kind === kind));
      assert.ok(has > (isLasting(kind) ? 0.01 : 0.02) && has < 0.75, `${kind} in ${has} of the seeds`);
    }
    for (const profile of PROFILES) assert.ok(share(({ options }) => options.workload.profile === profile) > 0.1);
  });

  it("checks progress only where nothing but lasting faults occur", () => {
    assert.ok(share(({ options }) => options.isSteady === true) > 0.08);
    assert.ok(share(({ options }) => options.isSteady === false) > 0.02);
    for (const plan of plans.filter(({ options }) => options.isSteady === true))
      check(plan, plan.options.network.loss === 0 && plan.faults.every(({ kind }) => isLasting(kind)), "steady");
    for (let seed = 0; seed < 50; seed++) assert.ok(!hasLasting(drawPlan(seed, { voters: 3 })));
  });

  it("sorts faults by time, between the first election and the end", () => {
    for (const plan of plans) {
      const times = plan.faults.map(({ atMs }) => atMs);
      check(
        plan,
        times.every((at, i) => at >= (times[i - 1] ?? 0)),
        "order",
      );
      check(
        plan,
        times.every((at) => at >= quietMs(plan.options) && at < plan.options.durationMs),
        "times",
      );
      check(plan, times.every(Number.isSafeInteger), "whole milliseconds");
      check(plan, quietMs(plan.options) >= 2 * electionMs(plan.options), "two election timeouts");
      check(plan, plan.faults.length <= 200, "a bound");
    }
  });

  it("names only existing members, and positive durations", () => {
    for (const plan of plans) for (const fault of plan.faults) checkFault(plan, fault);
  });

  it("destroys directories only if a quorum remains, and upgrades only clusters with old versions", () => {
    for (const plan of plans) {
      const kinds = new Set(plan.faults.map(({ kind }) => kind));
      check(plan, plan.options.voters >= 3 || !(kinds.has("wipe") || kinds.has("damage")), "wiped");
      const isMixed = plan.options.member.versions.includes("3.4.0");
      check(plan, isMixed || !kinds.has("upgrade"), "upgrade of what is new");
    }
  });

  it("does not move the other faults when one kind is enabled", () => {
    for (let seed = 0; seed < 50; seed++) {
      const plain = drawPlan(seed, { slow: false });
      if (hasLasting(plain)) continue;
      const more = drawPlan(seed, { favour: ["resetClients"] });
      const others = ({ faults: all }: Plan): Fault[] => all.filter(({ kind }) => kind !== "resetClients");
      assert.deepEqual(others(more), others(plain));
    }
  });

  it("gives half of the seeds slow links, with an election timeout of at least four round trips", () => {
    const slow = Array.from({ length: 200 }, (_, seed) => drawPlan(seed)).filter(({ options }) => options.network.slow);
    assert.equal(slow.length, 100);
    for (const plan of slow) {
      check(plan, electionMs(plan.options) >= 8 * plan.options.network.minDelayMs, "election timeout");
      assert.equal(formatPlan(parsePlan(formatPlan(plan))), formatPlan(plan));
      for (const fault of plan.faults) checkFault(plan, fault);
    }
  });

  it("follows its hint, and draws the rest as usual", () => {
    const hint = {
      favour: ["pause"],
      only: ["crash"],
      scenarios: SCENARIOS,
      voters: 3,
      durationMs: 30_000,
      network: { loss: 0.5 },
      disk: { segmentBytes: 4096 },
      member: { snapshotCount: 10, versions: ["3.4.0"] },
      workload: { profile: "bank", clients: 1 },
    } as const;
    const plan = drawPlan(5, hint);
    const { options } = plan;
    assert.equal(options.voters, 3);
    assert.equal(options.durationMs, 30_000);
    assert.equal(options.network.loss, 0.5);
    assert.equal(options.disk.segmentBytes, 4096);
    assert.equal(options.member.snapshotCount, 10);
    assert.deepEqual(new Set(options.member.versions), new Set(["3.4.0"]));
    assert.equal(options.member.versions.length, slotsOf(options));
    assert.equal(options.workload.profile, "bank");
    assert.equal(options.workload.keys, drawPlan(5).options.workload.keys);
    assert.ok(options.spares >= 1, "a scenario of the hint needs a spare");
    const kinds = (drawn: Plan): Set<string> => new Set(drawn.faults.map(({ kind }) => kind));
    assert.deepEqual(kinds(drawPlan(5, { only: ["crash"] })).size <= 1, true);
    for (let seed = 0; seed < 20; seed++) {
      const { faults: favoured } = drawPlan(seed, { favour: ["pause"], only: [], durationMs: 30_000 });
      assert.ok(favoured.length > 0 && favoured.every(({ kind }) => kind === "pause"), `seed ${seed}`);
    }
  });

  it("draws a cluster that is large enough for the favoured faults", () => {
    for (const kind of FAULT_KINDS) {
      if (kind === "upgrade") continue;
      const found = Array.from({ length: 20 }, (_, seed) =>
        drawPlan(seed, { favour: [kind], durationMs: 30_000 }).faults.some((fault) => fault.kind === kind),
      );
      assert.ok(found.filter(Boolean).length >= 19, kind);
    }
  });

  it("draws each requested scenario", () => {
    const kindsOf = {
      blackhole: "isolate",
      swizzle: "clog",
      rollingRestart: "crash",
      rollingUpgrade: "restart",
      crashStorm: "crash",
      pauseLeader: "pause",
      crashLoop: "crash",
      flappingLeader: "isolate",
      briefLeader: "transfer",
      replaceMember: "removeMember",
      growAndShrink: "addMember",
    } as const;
    for (const name of SCENARIOS) {
      const found = Array.from({ length: 10 }, (_, seed) =>
        drawPlan(seed, { scenarios: [name], only: [], voters: 3, durationMs: 60_000 }).faults.some(
          ({ kind }) => kind === kindsOf[name],
        ),
      );
      assert.ok(found.filter(Boolean).length >= 9, name);
    }
  });

  it("cuts a follower off for as long as the leader needs to take a snapshot", () => {
    const plan = drawPlan(1, { scenarios: ["blackhole"], only: [], voters: 3, durationMs: 60_000 });
    const cut = plan.faults.find(({ kind }) => kind === "isolate") as Fault & { kind: "isolate" };
    const { member, workload } = plan.options;
    const written = (cut.ms / 1000) * (workload.rate / 2);
    assert.ok(written >= member.snapshotCount + member.catchUpEntries, `${written} writes in ${cut.ms} ms`);
  });

  it("describes every fault in a line, and the options in fewer than twenty", () => {
    for (const plan of plans) {
      const lines = describePlan(plan);
      assert.equal(lines.length, describeOptions(plan).length + plan.faults.length);
      assert.ok(
        lines.every((line) => !/undefined|NaN|\[object/.test(line)),
        lines.join("\n"),
      );
      assert.ok(describeOptions(plan).length < 20);
    }
  });

  it("survives a JSON round trip", () => {
    for (const plan of plans.slice(0, 500)) assert.deepEqual(parsePlan(formatPlan(plan)), plan);
    assert.ok(faults.length > 10 * SEEDS, "there were faults to survive");
  });
});

function checkFault(plan: Plan, fault: Fault): void {
  const slots = slotsOf(plan.options);
  const isSlot = (slot: number): boolean => Number.isInteger(slot) && slot >= 0 && slot < slots;
  if ("target" in fault) check(plan, isSlot(fault.target.nth), `target of ${fault.kind}`);
  if ("ms" in fault) check(plan, fault.ms >= 1, `length of ${fault.kind}`);
  if ("downMs" in fault) check(plan, fault.downMs >= 1, `time down of ${fault.kind}`);
  if ("operations" in fault) check(plan, fault.operations >= 1, `operations of ${fault.kind}`);
  if ("from" in fault) check(plan, isSlot(fault.from) && isSlot(fault.to) && fault.from !== fault.to, fault.kind);
  if (fault.kind !== "partition") return;
  check(plan, fault.side.every(isSlot) && new Set(fault.side).size === fault.side.length, "side");
  check(plan, fault.side.length >= 1 && fault.side.length < slots, "both sides");
}
