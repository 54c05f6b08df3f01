import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Histogram } from "@quorate/telemetry";
import { LoadRing, samplePeriodMs } from "./load-ring.ts";

function newRing(startMs = 0) {
  const histogram = (): Histogram => new Histogram([1, 2, 4]);
  const [reads, puts, failed, fsyncs] = [histogram(), histogram(), histogram(), histogram()];
  const clock = { nowMs: startMs };
  const sources = { reads: [reads], writes: [puts, failed], walFsyncs: [fsyncs], failures: () => failed.count };
  return { ring: new LoadRing(sources, () => clock.nowMs), clock, reads, puts, failed, fsyncs };
}

describe("server/observe/reports/load-ring", () => {
  it("reports what happened between its samples, and since the last one", () => {
    const { ring, clock, reads, puts, failed, fsyncs } = newRing();
    puts.observe(2, 7);
    failed.observe(2);
    fsyncs.observe(9);
    clock.nowMs = 5_003;
    ring.sample();
    reads.observe(1, 3);
    clock.nowMs = 6_000;
    const expected = [
      { durationMs: 5_003, failures: 1, reads: [], writes: [0, 8], walFsyncs: [0, 0, 0, 1] },
      { durationMs: 997, failures: 0, reads: [3], writes: [], walFsyncs: [] },
    ];
    assert.deepEqual([ring.history().intervals, ring.history().intervals], [expected, expected]);
  });

  it("keeps the last 15 minutes, also where its clock and its totals pass 2^32", () => {
    const { ring, clock, puts } = newRing(2 ** 32 - 2_000_000);
    for (let i = 1; i <= 500; i++) {
      puts.observe(1, 1e8 + i);
      clock.nowMs += 5_000;
      ring.sample();
    }
    assert.deepEqual(
      ring.history().intervals.map(({ durationMs, writes }) => [durationMs, ...writes]),
      [...Array.from({ length: 180 }, (_, i) => [5_000, 1e8 + 321 + i]), [0]],
    );
  });

  it("is sampled after a whole number of ticks", () => {
    assert.deepEqual([100, 300, 7, 10_000].map(samplePeriodMs), [5_000, 5_100, 5_005, 10_000]);
  });
});
