import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runPhases } from "./raft-phases.ts";

/** `npm run suite -- mutants` runs hundreds of seeds; this checks a few for false alarms. */
const SEEDS = 10;

describe("sim/mutants/raft-phases", () => {
  it("finds no violation without a mutant", () => {
    for (let seed = 1; seed <= SEEDS; seed++) assert.doesNotThrow(() => runPhases(seed), `seed ${seed}`);
  });
});
