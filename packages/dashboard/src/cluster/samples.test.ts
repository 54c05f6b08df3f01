import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  type ClusterReport,
  newClusterReport,
  newLoadInterval,
  newLoadReport,
  newMemberReport,
  newReportedMember,
} from "@quorate/proto";
import { extended, NO_HISTORY, type Sample } from "./samples.ts";

/** Each member is its uptime in seconds, then its counts of writes up to 1 ms, up to 3 ms and above. */
function reportAt(seconds: number, ...members: (readonly [number, ...number[]] | undefined)[]): ClusterReport {
  return newClusterReport({
    nowMs: 1000 * seconds,
    members: members.map((member, i) => {
      const [uptime = 0, ...counts] = member ?? [];
      const writes = { boundsUs: [1000, 3000], counts, sumUs: 0 };
      const report = newMemberReport({ uptimeMs: 1000 * uptime, load: newLoadReport({ writes, walFsyncs: writes }) });
      return newReportedMember({ ID: BigInt(i + 1), report: member && report });
    }),
  });
}

/** Gives each member a history: its intervals as their seconds and their writes, oldest first. */
function withHistory(report: ClusterReport, ...histories: (readonly [number, number])[][]): ClusterReport {
  histories.forEach((given, i) => {
    const intervals = given.map(([seconds, count]) => newLoadInterval({ durationMs: 1000 * seconds, writes: [count] }));
    Object.assign(report.members[i]!.report!, { history: { intervals } });
  });
  return report;
}

function writesOf(samples: readonly Sample[]): (number | undefined)[][] {
  return samples.map(({ seconds, load }) => [seconds, load?.writes]);
}

function samplesOf(...reports: ClusterReport[]): readonly Sample[] {
  return reports.reduce(extended, NO_HISTORY).samples;
}

describe("dashboard/cluster/samples", () => {
  it("adds up the members' rates, and takes quantiles of only the new requests", () => {
    const [sample] = samplesOf(
      reportAt(10, [5, 900, 0, 0], [7, 0, 0, 0]),
      reportAt(12, [7, 900, 80, 0], [9, 0, 0, 20]),
    );
    assert.deepEqual(sample?.load, {
      reads: 0,
      writes: 50,
      failures: 0,
      readP99Ms: null,
      writeP50Ms: 2.25,
      writeP99Ms: 3,
      fsyncP99Ms: new Map([
        [1n, 2.98],
        [2n, 3],
      ]),
    });
  });

  it("ignores a member that is down or has restarted, and leaves a gap after a pause", () => {
    const samples = samplesOf(
      reportAt(10, [5, 0, 0, 0], [50, 70, 0, 0], undefined),
      reportAt(11, [6, 4, 0, 0], [1, 90, 0, 0], [1, 8, 0, 0]),
      reportAt(71, [66, 9, 0, 0], [61, 99, 0, 0], undefined),
    );
    assert.deepEqual(
      samples.map(({ load }) => load?.writes),
      [4, ...Array(12).fill(undefined)],
    );
  });

  it("starts with the members' histories, aligned at their ends, and names a member without one", () => {
    const first: [number, number][] = [
      [5, 50],
      [5, 100],
      [2.5, 0],
    ];
    const report = withHistory(reportAt(1000, [12, 150, 0, 0], [5, 5, 0, 0], [9, 7, 0, 0], undefined), first, [[5, 5]]);
    const { samples, lacking } = extended(NO_HISTORY, report);
    assert.deepEqual(writesOf(samples), [
      [990, 10],
      [995, 15],
      [1000, 11],
    ]);
    assert.equal(samples[2]?.load?.writeP50Ms, 0.5);
    assert.deepEqual(lacking, { untilSeconds: 1000, ids: [3n] });
  });

  it("fills a pause from the histories, and keeps what it has seen before", () => {
    const after = withHistory(reportAt(23, [23, 240, 0, 0]), [
      [8, 0],
      [10, 200],
      [5, 40],
    ]);
    const samples = samplesOf(reportAt(10, [10, 0, 0, 0]), reportAt(11, [11, 3, 0, 0]), after);
    assert.deepEqual(writesOf(samples), [
      [11, 3],
      [13, 20],
      [18, 20],
      [23, 8],
    ]);
  });

  it("keeps 15 minutes, and starts again if the clock is set back", () => {
    const reports = Array.from({ length: 1000 }, (_, i) => reportAt(i, [i, i, 0, 0]));
    assert.equal(samplesOf(...reports).length, 900);
    assert.equal(samplesOf(...reports, reportAt(7, [1000, 1000, 0, 0])).length, 0);
  });
});
