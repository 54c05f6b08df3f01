import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { RunCounts } from "../run/run-result.ts";
import { Campaign, type CampaignOptions, type Task } from "./campaign.ts";
import type { SeedOutcome } from "./run-seed.ts";
import { describeTotals, faultCount } from "./totals.ts";

const COUNTS: RunCounts = {
  simulatedMs: 30_000,
  events: 5_000,
  operations: 400,
  answered: 380,
  unknown: 20,
  watchEvents: 100,
  messages: 3_000,
  leaderChanges: 2,
  snapshotsInstalled: 1,
  membershipChanges: 3,
  starts: 4,
  compactions: 2,
  faults: { crash: 2, pause: 1 },
};

const fine = (seed: number): SeedOutcome => ({ seed, failure: undefined, counts: COUNTS });
const failed = (seed: number, rule = "C1"): SeedOutcome => ({
  seed,
  failure: { seed, rule, sentence: "s" },
  counts: COUNTS,
});

const campaign = (options: Partial<CampaignOptions> = {}): Campaign =>
  new Campaign({ from: 100, seeds: 10, stopAtFirst: false, shrinks: true, ...options });

/** Runs it to its end, one task at a time. */
function runAll(of: Campaign, outcome: (seed: number) => SeedOutcome): Task[] {
  const tasks: Task[] = [];
  for (let task = of.next(); task !== undefined; task = of.next()) {
    tasks.push(task);
    if (task.kind === "run") of.finished(outcome(task.seed));
    else of.shrunk(task.failure);
  }
  return tasks;
}

const seedsOf = (tasks: readonly Task[]): number[] => tasks.flatMap((task) => (task.kind === "run" ? [task.seed] : []));
const shrunkOf = (tasks: readonly Task[]): number[] =>
  tasks.flatMap((task) => (task.kind === "shrink" ? [task.failure.seed] : []));

describe("sim/campaign", () => {
  it("hands out each seed once, in order, and sums the results", () => {
    const of = campaign();
    assert.deepEqual(
      seedsOf(runAll(of, fine)),
      Array.from({ length: 10 }, (_, i) => 100 + i),
    );
    assert.ok(of.isOver);
    assert.equal(of.twice, 1);
    assert.deepEqual(of.totals, {
      seeds: 10,
      simulatedMs: 300_000,
      operations: 4_000,
      events: 50_000,
      messages: 30_000,
      leaderChanges: 20,
      snapshotsInstalled: 10,
      membershipChanges: 30,
      faults: { crash: 20, pause: 10 },
    });
    assert.equal(faultCount(of.totals), 30);
    assert.match(describeTotals(of.totals), /^10 seeds, 0\.08 simulated hours, 4,000 operations, 30 faults, /);
  });

  it("is not over while a seed is running", () => {
    const of = campaign({ seeds: 2 });
    const [first, second] = [of.next(), of.next()];
    assert.deepEqual(
      [first, second],
      [
        { kind: "run", seed: 100 },
        { kind: "run", seed: 101 },
      ],
    );
    assert.equal(of.next(), undefined);
    of.finished(fine(101));
    assert.ok(!of.isOver);
    of.finished(fine(100));
    assert.ok(of.isOver);
  });

  it("shrinks failures before running more seeds, two per rule", () => {
    const of = campaign();
    const tasks = runAll(of, (seed) => (seed < 104 ? failed(seed) : seed === 105 ? failed(seed, "C4") : fine(seed)));
    assert.deepEqual(shrunkOf(tasks), [100, 101, 105]);
    assert.equal(tasks[1]?.kind, "shrink");
    assert.equal(of.failures.length, 5);
    assert.ok(of.isOver);
  });

  it("shrinks at most ten failures, and none if shrinking is off", () => {
    const each = (seed: number): SeedOutcome => failed(seed, `rule ${seed}`);
    assert.equal(shrunkOf(runAll(campaign({ seeds: 30 }), each)).length, 10);
    assert.equal(shrunkOf(runAll(campaign({ seeds: 30, shrinks: false }), each)).length, 0);
  });

  it("with stopAtFirst, stops once the first failure is shrunk", () => {
    const of = campaign({ stopAtFirst: true });
    const tasks = runAll(of, (seed) => (seed === 103 ? failed(seed) : fine(seed)));
    assert.deepEqual(seedsOf(tasks), [100, 101, 102, 103]);
    assert.deepEqual(shrunkOf(tasks), [103]);
    assert.ok(of.isOver);
  });

  it("runs indefinitely until it is stopped", () => {
    const of = campaign({ seeds: Infinity });
    for (let i = 0; i < 500; i++) of.finished(fine((of.next() as { seed: number }).seed));
    assert.ok(!of.isOver);
    of.stop();
    assert.equal(of.next(), undefined);
    assert.ok(of.isOver);
    assert.equal(of.totals.seeds, 500);
  });

  it("counts a run that threw without its figures, and does not count unequal traces as equal", () => {
    const of = campaign({ seeds: 1, from: 20 });
    of.next();
    of.finished({ seed: 20, failure: { seed: 20, rule: "determinism", sentence: "" }, counts: undefined });
    assert.deepEqual([of.totals.seeds, of.totals.simulatedMs, of.twice], [1, 0, 0]);
  });

  it("rejects the outcome of a seed that is not running", () => {
    assert.throws(() => campaign().finished(fine(100)), /was running/);
  });
});
