import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { startRevisionOf } from "./plan.ts";

const startAt = (highestRevision: number, time: string): number =>
  startRevisionOf({ history: "h", snapshot: "s", revision: 5, highestRevision }, Date.parse(time));

describe("control/restore/plan", () => {
  it("starts a later restore of the same backup a million revisions higher for each second", () => {
    assert.equal(startAt(5, "2027-01-01T00:00:00Z"), 31_536_000_000_000);
    assert.equal(startAt(5, "2027-01-01T00:00:01Z"), 31_536_001_000_000);
  });

  it("stays above every saved revision, and safe, if a clock is wrong", () => {
    assert.equal(startAt(7, "1970-01-01T00:00:00Z"), 1_000_000_007);
    assert.equal(startAt(7, "2400-01-01T00:00:00Z"), 1_000_000_007);
    assert.equal(startAt(9e13, "2027-01-01T00:00:00Z"), 9e13 + 1e9);
  });
});
