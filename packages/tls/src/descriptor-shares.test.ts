import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { descriptorShares } from "./descriptor-shares.ts";

describe("tls/descriptor-shares", () => {
  it("divides the limit, and gives clients most of a large one", () => {
    assert.deepEqual(descriptorShares(128), { clients: 48, spare: 8, peers: 24, reserved: 48 });
    assert.deepEqual(descriptorShares(256), { clients: 96, spare: 16, peers: 48, reserved: 96 });
    assert.deepEqual(descriptorShares(1_024), { clients: 752, spare: 16, peers: 128, reserved: 128 });
    assert.deepEqual(descriptorShares(65_536), { clients: 61_424, spare: 16, peers: 2_048, reserved: 2_048 });
  });

  it("sets no bound on connections without a limit", () => {
    const { clients, peers } = descriptorShares(Number.POSITIVE_INFINITY);
    assert.deepEqual([clients, peers], [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]);
  });
});
