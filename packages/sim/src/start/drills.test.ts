/** Runs more schedules of drills than the seeds draw, which is cheap because no raft runs. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { rounds } from "@quorate/testkit";
import { runDrills } from "./drills.ts";

describe("sim/drills", () => {
  it("keeps a backup with its cluster through drills, disasters and doubts", () => {
    const runs = Array.from({ length: rounds(60, 3_000) }, (_, i) => {
      try {
        return runDrills(new Prng(i + 1));
      } catch (cause) {
        throw new Error(`seed ${i + 1}`, { cause });
      }
    });
    for (const kind of ["drills", "disasters", "doubts", "takeOvers"] as const)
      assert.ok(
        runs.some((counts) => counts[kind] > 0),
        kind,
      );
  });
});
