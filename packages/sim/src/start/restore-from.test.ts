/** Many more schedules than the seeds draw, which is cheap because no raft runs. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { rounds } from "@quorate/testkit";
import { runDisasters } from "./restore-from.ts";

describe("sim/restore-from", () => {
  it("bootstraps once, and then restores after every disaster", () => {
    for (let seed = 1; seed <= rounds(40, 3_000); seed++) {
      const plans = runDisasters(new Prng(seed), 1 + (seed % 5), 3);
      const areEmpty = plans.map((plan) => plan === undefined);
      assert.deepEqual(areEmpty, [true, false, false, false], `seed ${seed}`);
    }
  });
});
