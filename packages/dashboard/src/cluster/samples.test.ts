import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  type ClusterReport,
  newClusterReport,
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
      [4, undefined],
    );
  });

  it("keeps five minutes, and starts again if the clock is set back", () => {
    const reports = Array.from({ length: 400 }, (_, i) => reportAt(i, [i, i, 0, 0]));
    assert.equal(samplesOf(...reports).length, 300);
    assert.equal(samplesOf(...reports, reportAt(7, [400, 400, 0, 0])).length, 0);
  });
});
