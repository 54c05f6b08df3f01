import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ReplicaTransfers } from "./transfer-guard.ts";

const REPLICA = 4n;

function transfersFrom(size, quotaBytes) {
  const state = { size, inUse: size, ms: 0, revision: 1, progress: 0, isConnected: true };
  const transfers = new ReplicaTransfers({
    now: () => state.ms,
    isConnected: () => state.isConnected,
    isReplica: (id) => id === REPLICA,
    sizeBytes: () => state.size,
    sizeInUseBytes: () => state.inUse,
    revision: () => state.revision,
    quotaBytes,
  });
  const start = () => {
    const guard = transfers.guard(REPLICA);
    return (change) => guard(Object.assign(state, change).progress);
  };
  return { state, transfers, start };
}

/** Retries for a day under overwrites, each of which grows the file during a transfer. */
function retryUnderWrites({ state, transfers, start }) {
  for (let check = start(); state.ms < 86_400_000; state.ms += 1_000, state.revision++) {
    check ??= transfers.mayStart(REPLICA) ? start() : undefined;
    if (check?.({ size: state.size + 5 }) !== undefined) check = undefined;
  }
}

describe("host/transfer-guard", () => {
  it("aborts before the file reaches the quota, and lets a nearly full one grow too", () => {
    for (const [size, limit] of [
      [100, 800],
      [900, 925],
      [1_100, 1_100],
    ]) {
      const check = transfersFrom(size, 1_000).start();
      assert.equal(check({ size: limit }), undefined);
      assert.match(check({ size: limit + 1 }), /quota/);
    }
    assert.equal(transfersFrom(100, Number.POSITIVE_INFINITY).start()({ size: 1e15 }), undefined);
  });

  it("keeps the file below the quota across any number of retries", () => {
    for (const [size, most] of [
      [100, 905],
      [900, 965],
    ]) {
      const lab = transfersFrom(size, 1_000);
      retryUnderWrites(lab);
      assert.equal(lab.state.size, most);
    }
  });

  for (const [what, change] of [
    ["nothing is written", ({ ms }) => ({ ms: ms + 5_000 })],
    ["the file has been defragmented", () => ({ size: 100 })],
  ])
    it(`tries again once ${what}`, () => {
      const lab = transfersFrom(100, 1_000);
      retryUnderWrites(lab);
      assert.equal(lab.transfers.mayStart(REPLICA), false);
      Object.assign(lab.state, change(lab.state));
      assert.equal(lab.transfers.mayStart(REPLICA), true);
    });

  it("raises the ceiling when the data has grown", () => {
    const { state, start } = transfersFrom(100, 1_000);
    start();
    Object.assign(state, { size: 900, inUse: 900 });
    assert.equal(start()({ size: 925 }), undefined);
  });

  it("lets a transfer take any time while the replica is connected, or the transfer advances", () => {
    const check = transfersFrom(0, 1_000).start();
    assert.equal(check({ ms: 1_800_000 }), undefined);
    assert.equal(check({ ms: 3_600_000, isConnected: false, progress: 1 }), undefined);
    assert.equal(check({ ms: 3_614_000 }), undefined);
    assert.match(check({ ms: 3_615_000 }), /does not respond/);
  });
});
