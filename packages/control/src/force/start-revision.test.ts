import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { startRevisionOf } from "./start-revision.ts";

const startAt = (highestRevision, time) => startRevisionOf(highestRevision, Date.parse(time));
/** The rule of 0.7.0: microseconds since the start of 2026. */
const releasedAt = (time) => (Date.parse(time) - Date.parse("2026-01-01")) * 1_000;

describe("control/force/start-revision", () => {
  it("starts a later recovery of the same data 35,000 revisions higher for each second", () => {
    assert.equal(startAt(5, "2027-01-01T00:00:01Z") - startAt(5, "2027-01-01T00:00:00Z"), 35_000);
  });

  it("keeps to the 14 digits that Lua's cjson writes, until 2060", () => {
    const revision = startAt(5, "2060-01-01") + 1;
    assert.equal(Number(revision.toPrecision(14)), revision);
  });

  it("is above every revision that 0.7.0 chooses until 2028", () => {
    for (const time of ["2026-01-02", "2027-01-08", "2028-01-01"]) assert.ok(startAt(5, time) > releasedAt(time), time);
  });

  it("stays above every known revision, and safe, if a clock is wrong", () => {
    assert.equal(startAt(7, "1970-01-01T00:00:00Z"), 1_000_000_007);
    assert.equal(startAt(7, "9999-01-01T00:00:00Z"), 1_000_000_007);
    assert.equal(startAt(9e13, "2027-01-01T00:00:00Z"), 9e13 + 1e9);
  });
});
