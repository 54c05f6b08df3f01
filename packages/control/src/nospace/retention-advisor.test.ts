import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, MemoryBackend, silentLogger } from "@quorate/base";
import { openStore } from "@quorate/mvcc";
import { RetentionAdvisor } from "./retention-advisor.ts";

function member() {
  const store = openStore(new MemoryBackend());
  const state = { nowMs: 0, bytes: 0, warnings: 0 };
  const advisor = new RetentionAdvisor(
    { store: () => store, quotaBytes: () => 2_000_000 },
    {
      now: () => state.nowMs,
      logger: { ...silentLogger, warn: () => state.warnings++ },
      backend: { size: () => ({ sizeBytes: state.bytes, sizeInUseBytes: state.bytes }) },
    },
  );
  const write = (count, size, keyOf) => {
    for (let i = 0; i < count; i++) {
      const txn = store.write();
      txn.put({ key: bytesFromLatin1(keyOf(i)), value: new Uint8Array(size), lease: 0n });
      txn.end();
      state.bytes += size + 40;
    }
  };
  const advises = () => {
    for (let i = 0; i < 300; i++) advisor.tick();
    return advisor.needsRetention;
  };
  return { store, state, write, advises };
}

const same = () => "k";
const distinct = (i) => `k${i}`;

describe("control/retention-advisor", () => {
  it("warns once when history fills half of the quota, and again as it grows", () => {
    const { state, write, advises } = member();
    write(900, 1_000, same);
    assert.equal(advises(), false);
    write(100, 1_000, same);
    assert.deepEqual([advises(), state.warnings], [true, 1]);
    write(100, 1_000, same);
    assert.deepEqual([advises(), state.warnings], [true, 2]);
  });

  it("goes by bytes, not by the number of revisions", () => {
    const [large, periodic] = [member(), member()];
    large.write(3, 400_000, distinct);
    large.write(5_000, 1, same);
    periodic.write(1_024, 1_000, (i) => (i % 4 === 0 ? same() : distinct(i)));
    assert.deepEqual([large.advises(), periodic.advises()], [false, false]);
  });

  it("is silent for two hours after a compaction", () => {
    const { store, state, write, advises } = member();
    write(1_200, 1_000, same);
    assert.equal(advises(), true);
    store.compact(5);
    assert.equal(advises(), false);
    state.nowMs += 2 * 3_600_000;
    assert.equal(advises(), true);
  });
});
