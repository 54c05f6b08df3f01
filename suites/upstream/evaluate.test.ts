import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { evaluate, readBaseline, readExplained } from "./evaluate.ts";

describe("suites/upstream/evaluate", () => {
  const explained = readExplained("| `TestWatchA`, `TestWatchB` | no reason |");

  it("counts what etcd passes, but for the retired store", () => {
    const text =
      "# FAIL TestA\nFAIL TestB\nPASS TestCtlV3Put\nPASS TestV2CurlTLS\nPASS TestUtlCtlV2Backup\nPASS TestConnectionMultiplexing\nPASS TestV2DeprecationWriteOnlyNoV2Api\nPASS TestWatch\n";
    assert.deepEqual(readBaseline(text), ["TestCtlV3Put", "TestV2DeprecationWriteOnlyNoV2Api", "TestWatch"]);
  });

  it("accepts the failures that the page explains, whatever their share", () => {
    const results = new Map(Object.entries({ TestCtlV3Put: true, TestWatchA: false, TestWatchB: false }));
    assert.deepEqual(evaluate(results, explained), { hasPassed: true, lines: ["1 of 3 tests pass"] });
  });

  it("wants a reason for each that fails", () => {
    const { hasPassed, lines } = evaluate(new Map([["TestCtlV3Put", true]]).set("TestWatchC", false), explained);
    assert.equal(hasPassed, false);
    assert.match(lines.at(-1), /^TestWatchC fails, and docs\/reference\/divergence.md does not say why$/);
  });
});
