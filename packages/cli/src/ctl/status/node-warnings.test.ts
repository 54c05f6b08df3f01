import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newRecentWarning } from "@quorate/proto";
import { printWarnings } from "./node-warnings.ts";

function printed(warning) {
  const lines = [];
  const warnings = [newRecentWarning({ kind: warning.message, count: 31, isRecurring: true, ...warning })];
  const members = ["m1", "m2"].map((name) => ({ name, warnings, error: "" }));
  printWarnings({ line: (line) => lines.push(line) }, members, [], false);
  return lines.join("\n");
}

describe("cli/ctl/status/node-warnings", () => {
  it("says that the details are those of the latest warning", () => {
    assert.match(printed({ message: "odd", details: "a=1" }), /31 times .*: odd \(the latest: a=1\)$/);
    assert.match(printed({ message: "odd", details: "a=1", count: 1 }), /once, .*: odd \(a=1\)$/);
  });

  it("points to top once, and only if it shows slow requests", () => {
    assert.equal(printed({ message: "request stats" }).match(/slow.*`quorate top`/g)?.length, 1);
    assert.doesNotMatch(printed({ message: "request stats", isRecurring: false }), /top/);
    assert.doesNotMatch(printed({ message: "odd" }), /top/);
  });
});
