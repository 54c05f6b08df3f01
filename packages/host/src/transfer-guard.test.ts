import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newTransferGuard } from "./transfer-guard.ts";

function guardFrom(size, quotaBytes) {
  const state = { size, ms: 0, isConnected: true };
  const guard = newTransferGuard({
    now: () => state.ms,
    isConnected: () => state.isConnected,
    sizeBytes: () => state.size,
    quotaBytes,
  });
  return (change) => Object.assign(state, change) && guard();
}

describe("host/transfer-guard", () => {
  it("aborts before the file reaches the quota, and lets a nearly full one grow too", () => {
    for (const [start, limit] of [
      [100, 800],
      [900, 925],
      [1_100, 1_100],
    ]) {
      const check = guardFrom(start, 1_000);
      assert.equal(check({ size: limit }), undefined);
      assert.match(check({ size: limit + 1 }), /quota/);
    }
    assert.equal(guardFrom(100, Number.POSITIVE_INFINITY)({ size: 1e15 }), undefined);
  });

  it("lets a transfer take any time while the replica is connected", () => {
    const check = guardFrom(0, 1_000);
    assert.equal(check({ ms: 3_600_000 }), undefined);
    assert.equal(check({ ms: 3_614_000, isConnected: false }), undefined);
    assert.match(check({ ms: 3_615_000 }), /does not respond/);
  });
});
