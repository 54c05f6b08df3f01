import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { resolveScalar } from "./yaml-scalars.ts";

describe("server/config/file/yaml-scalars", () => {
  for (const [word, value] of [
    ["yes", true],
    ["On", true],
    ["y", true],
    ["NO", false],
    ["off", false],
    ["yEs", "yEs"],
    ["", null],
    ["~", null],
    ["Null", null],
    ["010", 8],
    ["0x1F", 31],
    ["0b11", 3],
    ["1_000", 1000],
    ["_1", "_1"],
    ["+12", 12],
    ["-5", -5],
    ["08", 8],
    ["1.10", 1.1],
    ["1e4", 10_000],
    [".5", 0.5],
    ["12e4567", "12e4567"],
    ["1.2.3", "1.2.3"],
    ["12:30", "12:30"],
    ["2001-01-01", "2001-01-01"],
    ["5s", "5s"],
    ["-", "-"],
    ["http://[::1]:1", "http://[::1]:1"],
  ] as const) {
    it(`reads ${word === "" ? "nothing" : word}`, () => {
      assert.deepEqual(resolveScalar(word), value);
    });
  }
});
