import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { PerfTally } from "./perf-tally.ts";

function reportOf(latencies: readonly number[], errors: readonly string[] = []): string {
  const tally = new PerfTally();
  for (const seconds of latencies) tally.addSuccess(seconds);
  for (const reason of errors) tally.addFailure(reason);
  return tally.report(2, 1).join("|");
}

describe("cli/perf-tally", () => {
  it("passes within all limits", () => {
    assert.equal(
      reportOf([0.01, 0.03]),
      "PASS: Throughput is 2 writes/s|PASS: Slowest request took 0.030000s|PASS: Stddev is 0.010000s|PASS",
    );
  });

  it("fails beyond any one limit", () => {
    assert.match(reportOf([]), /^FAIL: Throughput too low: 0 writes.*Stddev is 0.000000s.FAIL$/);
    assert.match(reportOf([0.6, 0.6]), /took too long: 0.600000s.*FAIL$/);
    assert.match(reportOf([0.1, 0.4]), /Stddev too high: 0.150000s.FAIL$/);
    assert.match(reportOf([0.1, 0.1], ["no", "no"]), /^FAIL: too many errors.FAIL: ERROR\(no\) -> 2.*FAIL$/);
  });
});
