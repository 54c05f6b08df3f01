import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { proposedRevision } from "./compact-proposal.ts";

describe("dashboard/cluster/compact-proposal", () => {
  it("keeps a tenth of a long history, 1,000 revisions of a shorter one, and half of a short one", () => {
    const proposals = [1_000_100, 5_100, 140, 101, 100].map((current) => proposedRevision(100, current));
    assert.deepEqual(proposals, [900_100, 4_100, 120, 101, 100]);
  });
});
