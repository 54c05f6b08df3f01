import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, MemoryBackend } from "@quorate/base";
import { encodeRevision, keyRange, openStore } from "@quorate/mvcc";
import { encodeKeyValue, newKeyValue, newRangeRequest } from "@quorate/proto";
import { checkLongKey, withSeed } from "@quorate/testkit";
import { historyOf } from "./history.ts";

function rowsOf(backend) {
  const rows = [];
  backend.range("key", new Uint8Array(0), undefined, (key, value) => rows.push({ key, value }) > 0);
  return rows;
}

describe("cli/export/history", () => {
  it("counts the live keys after any puts, deletes and compactions", () => {
    withSeed("export/history", ({ prng }) => {
      for (let round = 0; round < 40; round++) {
        const backend = new MemoryBackend();
        const store = openStore(backend);
        for (let i = 0; i < 60; i++) {
          const txn = store.write();
          for (let n = prng.below(4); n >= 0; n--) {
            const key = bytesFromLatin1(prng.pick(["a", "b", "c", "d", "e"]));
            if (prng.chance(0.5)) txn.put({ key, value: key, lease: 0n });
            else txn.deleteRange(keyRange(key));
          }
          txn.end();
          if (prng.chance(0.1) && store.currentRev > store.compactRev) {
            store.compact(store.currentRev - prng.below(store.currentRev - Math.max(0, store.compactRev)));
            while (!store.stepCompaction(10));
          }
        }
        const all = newRangeRequest({ key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), countOnly: true });
        assert.deepEqual(historyOf(rowsOf(backend), store.finishedCompactRev), {
          revision: store.currentRev,
          keys: store.range(all).count,
        });
      }
    });
  });

  it("keeps very long keys out of hash tables", () =>
    checkLongKey((key) => {
      const value = encodeKeyValue(newKeyValue({ key: bytesFromLatin1(key) }));
      assert.equal(historyOf([{ key: encodeRevision({ main: 2, sub: 0 }, false), value }], 2).keys, 1);
    }));

  it("handles the initial revision and a bumped one", () => {
    assert.deepEqual(historyOf([], 0), { revision: 1, keys: 0 });
    const raised = { key: encodeRevision({ main: 1_000, sub: 0 }), value: new Uint8Array(0) };
    assert.deepEqual(historyOf([raised], 1_000), { revision: 1_000, keys: 0 });
  });
});
