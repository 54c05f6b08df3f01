import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { toSourceLines } from "./source-lines.ts";

const SOURCE = join(import.meta.dirname, "../../runner/source-lines.test.ts");

describe("tools/runner/source-lines", () => {
  it("finds the line of the source in the stack of an error", () => {
    const { stack } = new Error("marked");
    const [place = "", line = ""] = toSourceLines(stack ?? "").match(/[^\s(]+source-lines\.test\.ts:(\d+):\d+/) ?? [];
    assert.ok(place.startsWith(SOURCE), place);
    assert.match(readFileSync(SOURCE, "utf8").split("\n")[Number(line) - 1] ?? "", /new Error\("marked"\)/);
  });

  it("leaves places without a map as they are", () => {
    const text = "at run (node:internal/test_runner/test:734:25)\n  at file:///nowhere/x.js:3:7";
    assert.equal(toSourceLines(text), text);
  });
});
