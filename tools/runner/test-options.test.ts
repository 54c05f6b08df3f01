import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { readTestOptions } from "./test-options.ts";

const seedOf = (args, env = {}) => readTestOptions(args, env).seed;

describe("tools/runner/test-options", () => {
  it("takes the seed from --seed, then from SEED, and otherwise uses 1", () => {
    assert.deepEqual([seedOf(["--seed=0"], { SEED: "5" }), seedOf([], { SEED: "5" }), seedOf([])], ["0", "5", "1"]);
    assert.throws(() => seedOf([], { SEED: "x" }), /SEED needs a whole number or "random", not "x"/);
  });

  it("draws a new seed for --seed=random, also if SEED is set", () => {
    const seeds = [1, 2, 3].map(() => seedOf(["--seed=random"], { SEED: "5" }));
    assert.match(seeds.join(), /^\d+,\d+,\d+$/);
    assert.ok(new Set(seeds).size > 1);
  });
});
