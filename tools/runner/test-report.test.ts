import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { TestReport } from "./test-report.ts";

const event = (name, more = {}) => ({ name, nesting: 0, details: {}, ...more });

function newReport(expectedSkips = undefined) {
  const lines = [];
  return { lines, report: new TestReport({ processes: 12, expectedSkips, print: (line) => lines.push(line.trim()) }) };
}

describe("tools/runner/test-report", () => {
  it("shows the progress, counts and time of each process", () => {
    const { lines, report } = newReport();
    for (const process of ["a", "b", "a"]) report.passed(process, event("runs"));
    report.passed("a", event("a suite", { details: { type: "suite" } }));
    report.failed("b", event("breaks", { details: { error: new Error("why") } }));
    report.ended("b", { wallMs: 1_500, cpuMs: 2_000 });
    report.ended("a", { wallMs: 20_000, cpuMs: 300 });
    assert.deepEqual(lines, [
      "FAIL  breaks\n      b\n      why",
      "[ 1/12] FAIL b: 1 passed, 1 failed (1.5 s, CPU 2.0 s)",
      "[ 2/12] ok   a: 2 passed (20.0 s, CPU 0.3 s)",
    ]);
    assert.equal(report.finish(), false);
  });

  it("fails on a skip that is not expected, and names it", () => {
    const finish = (expected) => {
      const { lines, report } = newReport(expected);
      report.passed("a", event("runs"));
      report.passed("a", event("opens", { skip: "no browser here" }));
      return [report.finish(), ...lines.filter(Boolean).slice(-2)];
    };
    const failure = "FAIL  opens\n      a\n      a skip that is not expected: no browser here";
    assert.deepEqual(finish(["no etcd"]), [false, failure, "1 passed, 1 failed, 0 skipped"]);
    assert.deepEqual(finish(["no browser"]), [
      true,
      'skipped "opens": no browser here',
      "1 passed, 0 failed, 1 skipped",
    ]);
  });

  it("gives the skipped suites and tests of one reason one line, and fails if nothing ran", () => {
    const { lines, report } = newReport();
    report.passed("a", event("s", { skip: "needs Linux", details: { type: "suite" } }));
    report.passed("b", event("t", { skip: "needs Linux" }));
    assert.equal(report.finish(["a note"]), false);
    assert.deepEqual(lines, [
      "",
      'skipped "s" and 1 more: needs Linux',
      "a note",
      "the run fails, because no test ran",
      "0 passed, 0 failed, 2 skipped",
    ]);
  });
});
