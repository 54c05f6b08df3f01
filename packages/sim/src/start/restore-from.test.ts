/** The checker stays silent if nothing happens, so these runs show that clusters are restored, and then joined. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { rounds } from "@quorate/testkit";
import { drawPlan } from "../plan/draw-plan.ts";
import { Cluster } from "../run/cluster.ts";
import { silentTraceSink } from "../trace/trace-event.ts";
import { EventQueue } from "../world/event-queue.ts";
import { type Life, runDisasters } from "./restore-from.ts";

function run(seed: number): Life[] {
  const member = { tickMs: 100, electionTicks: 10 };
  const plan = drawPlan(seed, { only: ["restoreFrom"], voters: 1 + (seed % 5), member });
  return runDisasters(
    new Cluster(plan, { queue: new EventQueue(), random: new Prng(seed), trace: silentTraceSink }),
    3,
  );
}

describe("sim/restore-from", () => {
  it("bootstraps once, restores after every disaster, and lets a pod join a restored cluster", () => {
    let joins = 0;
    for (let seed = 1; seed <= rounds(10, 400); seed++) {
      const lives = run(seed);
      const areRestored = lives.map(({ isRestored }) => isRestored);
      assert.deepEqual(areRestored, [false, true, true, true], `seed ${seed}`);
      for (const life of lives.slice(1)) joins += life.joins;
    }
    assert.ok(joins > 0);
  });
});
