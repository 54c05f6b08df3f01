import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { catalogWith } from "../testing/samples.ts";
import { isSegmentFull } from "./schedule.ts";

describe("backup/schedule", () => {
  it("finishes a segment after the interval only if it has changes", () => {
    const segment = catalogWith("c5-9").segments[0]!;
    assert.deepEqual([isSegmentFull(segment, 4_000), isSegmentFull(segment, 4_001)], [true, false]);
    assert.equal(isSegmentFull({ ...segment, last: 5 }, 1), false);
    assert.equal(isSegmentFull({ ...segment, last: 5, bytes: 2 ** 26 }, 1), true);
  });
});
