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

  it("wants every test of the commands, and nearly all others", () => {
    const others = Array.from({ length: 40 }, (_, i) => [`TestOther${i}`, true]);
    const all = (...more) => new Map([["TestCtlV3Put", true], ...others, ...more]);
    assert.equal(evaluate(all(), explained).hasPassed, true);
    assert.equal(evaluate(all(["TestWatchA", false], ["TestWatchB", false]), explained).hasPassed, true);
    assert.equal(evaluate(all(["TestV3CurlPut", false]), new Set(["TestV3CurlPut"])).hasPassed, false);
    const three = ["TestWatchA", "TestWatchB", "TestWatchC"].map((name) => [name, false]);
    assert.equal(evaluate(all(...three), new Set(["TestWatchA", "TestWatchB", "TestWatchC"])).hasPassed, false);
  });

  it("wants a reason for each that fails", () => {
    const { hasPassed, lines } = evaluate(new Map([["TestCtlV3Put", true]]).set("TestWatchC", false), explained);
    assert.equal(hasPassed, false);
    assert.match(lines.at(-1), /^TestWatchC fails, and docs\/reference\/divergence.md does not say why$/);
  });
});
