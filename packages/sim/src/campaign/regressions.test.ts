import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { parseRegressions } from "./regressions.ts";

describe("sim/regressions", () => {
  it("parses seeds and stored plans with their version and description", () => {
    const text = "# head\n\n42  0.1.0  # a stale read\nplan:torn-tail.json  abc1234  #  lost # twice \n";
    assert.deepEqual(parseRegressions(text), [
      { line: 3, what: { kind: "seed", seed: 42 }, version: "0.1.0", story: "a stale read" },
      { line: 4, what: { kind: "plan", file: "torn-tail.json" }, version: "abc1234", story: "lost # twice" },
    ]);
    assert.deepEqual(parseRegressions(""), []);
  });

  for (const [what, line] of [
    ["no description", "42 0.1.0"],
    ["an empty description", "42 0.1.0 #"],
    ["no version", "42 # a stale read"],
    ["a seed that is not a number", "4x 0.1.0 # a stale read"],
    ["a negative seed", "-4 0.1.0 # a stale read"],
    ["a seed that is too large", "99999999999999999 0.1.0 # a stale read"],
    ["a plan outside the folder", "plan:../x.json 0.1.0 # a stale read"],
    ["a plan that is no JSON", "plan:x.txt 0.1.0 # a stale read"],
    ["an indented comment", " # a comment"],
    ["words", "a stale read"],
  ] as const) {
    it(`rejects a line with ${what}`, () => {
      assert.throws(() => parseRegressions(`1 v # s\n${line}\n`), { code: "REGRESSIONS", message: /^line 2: / });
    });
  }

  it("rejects a duplicate seed", () => {
    assert.throws(() => parseRegressions("1 v # s\n1 w # t\n"), { message: "line 2: 1 is listed twice" });
  });
});
