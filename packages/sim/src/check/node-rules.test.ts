import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { describeRule, RULES } from "./rules.ts";

const PACKAGE = join(import.meta.dirname, "../..");
const read = (path: string): string => readFileSync(join(PACKAGE, path), "utf8");

describe("sim/check/rules", () => {
  it("puts a rule's name beside its number", () => {
    assert.equal(describeRule("C1 stale read"), "C1 (strict serializability) stale read");
    assert.equal(describeRule("C11 liveness"), "C11 (convergence) liveness");
    assert.equal(describeRule("determinism"), "determinism");
  });

  it("names exactly the rules that the checks report or the mutants expect", () => {
    const used = readdirSync(join(PACKAGE, "src"), { recursive: true, encoding: "utf8" })
      .filter((path) => path.endsWith(".ts") && !/\.test\.ts$|\btesting\b/.test(path))
      .flatMap((path) => read(join("src", path)).match(/(?<=["`])C\d+\b/g) ?? []);
    assert.deepEqual(new Set(used), new Set(Object.keys(RULES)));
  });

  it("has the same names as the simulator's page", () => {
    const page = read("../../docs/internals/testing.md");
    assert.deepEqual(new Set(page.match(/\bC\d+ \([^)]+\)/g)), new Set(Object.keys(RULES).map(describeRule)));
  });
});
