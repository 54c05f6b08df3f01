import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { KeyMap } from "./key-map.ts";

describe("base/key-map", () => {
  it("behaves as a Map for keys around the ends of its pieces", () => {
    const lengths = [0, 16_382, 16_383, 32_765, 32_766, 40_000];
    const keys = lengths.map((length) => "a".repeat(length)).flatMap((key) => [key, `${key}b`, `b${key}`]);
    withSeed("key-map", ({ prng }) => {
      const [map, model] = [new KeyMap<number>(), new Map<string, number>()];
      for (let step = 0; step < 2_000; step++) {
        const key = prng.pick(keys);
        const method = prng.chance(0.01) ? "clear" : prng.pick(["set", "delete", "get", "has"]);
        const [actual, expected] = [map[method](key, step), model[method](key, step)];
        if (method !== "set") assert.equal(actual, expected);
        const [got, wanted] = [map, model].map((one) => [one.size, ...one, ...one.keys(), ...one.values()]);
        assert.deepEqual(got, wanted);
      }
    });
  });
});
