import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type TestEvent, TestReport } from "./test-report.ts";

function reportOf(events: readonly TestEvent[]): string[] {
  const lines: string[] = [];
  const report = new TestReport(String, (line) => lines.push(line.trim()));
  for (const event of events) report.passed(event);
  report.finish();
  return lines;
}

describe("tools/test-report", () => {
  it("names the ten slowest files, adding up the tests of each", () => {
    const test = (file: string, ms: number): TestEvent => ({
      name: "t",
      nesting: 0,
      file,
      details: { duration_ms: ms },
    });
    const lines = reportOf([...Array.from({ length: 12 }, (_, i) => test(`f${i}`, i * 1_000)), test("f1", 20_000)]);
    const others = [11, 10, 9, 8, 7, 6, 5, 4, 3].map((i) => `${i}.0 s  f${i}`);
    assert.deepEqual(lines.slice(lines.indexOf("slowest files:") + 1, -1), ["21.0 s  f1", ...others]);
  });

  it("fails on a skip that is not expected, and names it", () => {
    const finish = (expected: string[]) => {
      const lines: string[] = [];
      const report = new TestReport(String, (line) => lines.push(line.trim()));
      report.passed({ name: "runs", nesting: 0, details: { duration_ms: 0 } });
      report.passed({ name: "opens", nesting: 0, skip: "no browser here", details: { duration_ms: 0 } });
      return [report.finish(expected), ...lines.slice(-2)];
    };
    const failure = "FAIL  opens\n      a skip that is not expected: no browser here";
    assert.deepEqual(finish(["no etcd"]), [false, failure, "1 passed, 1 failed, 0 skipped"]);
    assert.deepEqual(finish(["no browser"]), [
      true,
      "skipped: opens (no browser here)",
      "1 passed, 0 failed, 1 skipped",
    ]);
  });

  it("reports a skipped suite with its reason", () => {
    const lines = reportOf([
      { name: "s", nesting: 0, skip: "needs Linux", details: { duration_ms: 0, type: "suite" } },
    ]);
    assert.ok(lines.includes("skipped: s (needs Linux)"));
    assert.equal(lines.at(-1), "0 passed, 0 failed, 1 skipped");
  });
});
