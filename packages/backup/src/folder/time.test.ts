import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { catalogWith, changeAt, markAt } from "../testing/samples.ts";
import type { Change, Mark } from "./block.ts";
import { type RevisionAtTime, segmentsAround, TimeBounds, unobservedPeriods } from "./time.ts";

function at(timeMs: number, marks: readonly Mark[], changes: readonly Change[] = []): RevisionAtTime {
  const bounds = new TimeBounds(timeMs);
  bounds.add({ after: 0, fingerprint: 0, changes, marks });
  return bounds.result();
}

describe("backup/time", () => {
  it("takes the last change that was received before the time", () => {
    const marks = [markAt(5, 1_000), markAt(7, 1_500)];
    const changes = [changeAt(6, 1_100), changeAt(7, 1_300)];
    assert.deepEqual(at(1_100, marks, changes), { revision: 5, isExact: false });
    assert.deepEqual(at(1_101, marks, changes), { revision: 6, isExact: false });
    assert.deepEqual(at(1_301, marks, changes), { revision: 7, isExact: true });
  });

  it("knows a time at which the backup was down if nothing changed meanwhile", () => {
    assert.deepEqual(at(50_000, [markAt(5, 1_000), markAt(5, 90_000)]), { revision: 5, isExact: true });
  });

  it("refuses a time at which the backup was down, although it has caught up since", () => {
    const marks = [markAt(5, 1_000), markAt(7, 90_000)];
    const changes = [changeAt(6, 90_020), changeAt(7, 90_020)];
    assert.throws(() => at(50_000, marks, changes), {
      code: "UnknownTime",
      message: /stopped, cut off or behind then; it saw revision 5 \(.*:01.010Z\), and next revision 7/,
    });
  });

  it("refuses times before and after the backup", () => {
    assert.throws(() => at(999, [markAt(5, 1_000)]), /begins with revision 5/);
    assert.throws(() => at(3_001, [markAt(5, 1_000)]), /last saw the cluster at revision 5/);
  });

  it("refuses a time that occurred twice", () => {
    const marks = [markAt(5, 1_000), markAt(6, 2_000), markAt(7, 1_000), markAt(8, 2_000)];
    assert.throws(() => at(1_500, marks), /set back, so that time occurred twice, between revisions 6 and 7/);
  });

  it("reads only the segments around a time, and lists the long pauses between segments", () => {
    const catalog = catalogWith("s1 c1-10 c10-20 c20-30 c30-40 c40-50");
    assert.equal(
      segmentsAround(catalog, 25_000)
        .map(({ name }) => name)
        .join(" "),
      "c10-20 c20-30 c30-40",
    );
    const segments = catalog.segments.with(1, { ...catalog.segments[1]!, fromMs: 26_000 });
    assert.deepEqual(unobservedPeriods({ ...catalog, segments }), [{ fromMs: 10_000, toMs: 26_000 }]);
  });
});
