/** What a compaction reads, and the digests that it leaves. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeKeyValue, encodeKeyValue } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { openStore } from "../restore.ts";
import { encodeRevision } from "../rows/revision.ts";
import { CountingBackend, deleteKeys, putKey, scanAll } from "../testing/stores.ts";

const DAY_MS = 86_400_000;

function open(backend = new CountingBackend()) {
  const store = openStore(backend);
  store.hashCompactions(false);
  return store;
}

function filled(keys) {
  const store = open();
  for (let i = 0; i < keys; i++) putKey(store, `key ${i}`, "first");
  return store;
}

function compactAll(store) {
  store.compact(store.currentRev);
  while (!store.stepCompaction(100));
}

describe("mvcc/compaction", () => {
  it("reads only the rows that go, and does little more work with a hundred times the keys", () => {
    const [small, large] = [500, 50_000].map((keys) => {
      const store = filled(keys);
      compactAll(store);
      for (let i = 0; i < 50; i++) putKey(store, `key ${i}`, "second");
      const before = store.compactionVisits;
      compactAll(store);
      assert.equal(store.backend.rowsRead, 50);
      return store.compactionVisits - before;
    });
    assert.ok(large < 3 * small, `${large} against ${small}`);
  });

  it("removes one row in a slice whose time is over, and still finishes", () => {
    const store = filled(50);
    for (let i = 0; i < 50; i++) putKey(store, `key ${i}`, "second");
    store.compact(store.currentRev);
    while (store.compacting) {
      const before = store.backend.rowsRead;
      store.stepCompaction(100, () => true);
      assert.ok(store.backend.rowsRead - before <= 1);
    }
    assert.equal(store.backend.rowsRead, 50);
  });

  it("gives up etcd's hash when it is no longer wanted", () => {
    const store = filled(1_000);
    store.hashCompactions(true);
    store.compact(store.currentRev);
    while (store.backend.rowsRead === 0) store.stepCompaction(10);
    store.hashCompactions(false);
    while (!store.stepCompaction(10));
    assert.ok(store.backend.rowsRead < 20);
    assert.deepEqual(store.compactionHashes, []);
  });

  it("has the same digests and rows whatever the pace of compactions, scans and restarts", () => {
    withSeed("mvcc/src/compaction/compaction", ({ prng }) => {
      const quick = open();
      let slow = open();
      const digests = new Map();
      const compare = () => {
        for (const { compactRevision, digest } of quick.compactionDigests) digests.set(compactRevision, digest);
        for (const { compactRevision, digest } of slow.compactionDigests)
          assert.equal(digest, digests.get(compactRevision));
      };
      for (let i = 0; i < 5_000; i++) {
        // Long keys make many leaves, which split and merge.
        const key = `${prng.below(300)}`.padEnd(200, ".");
        const value = "v".repeat(prng.pick([0, 30, 1_500, 3_000]));
        const end = prng.chance(0.1) ? `${key.slice(0, 2)}~` : undefined;
        const deletes = prng.chance(0.2);
        for (const store of [quick, slow]) deletes ? deleteKeys(store, key, end) : putKey(store, key, value);
        const rev = quick.currentRev - prng.pick([0, 1, 40]);
        if (prng.chance(0.02) && rev > quick.compactRev) for (const store of [quick, slow]) store.compact(rev);
        while (!quick.stepCompaction(1_000));
        slow.stepCompaction(1 + prng.below(4));
        assert.notEqual(slow.scan.step(1 + prng.below(5), i, 20), "changed");
        if (prng.chance(0.003)) slow = open(slow.backend);
        compare();
      }
      for (const store of [quick, slow]) {
        putKey(store, "last", "");
        compactAll(store);
        assert.equal(scanAll(store, 2 * DAY_MS), "intact");
        assert.deepEqual([store.index.size, open(store.backend).index.changes], Array(2).fill(store.index.living));
      }
      assert.deepEqual(slow.compactionDigests.at(-1), quick.compactionDigests.at(-1));
      assert.equal(slow.compactionDigests.at(-1).compactRevision, slow.currentRev);
    });
  });

  for (const [what, change] of [
    ["a changed value", { value: Uint8Array.of(1) }],
    ["a changed lease", { lease: 7n }],
    ["a missing row", undefined],
  ]) {
    it(`shows ${what} among old rows after the daily scan, which writes nothing`, () => {
      const store = filled(100);
      const { backend } = store;
      compactAll(store);
      assert.equal(scanAll(store, 0), "intact");
      const before = store.compactionDigests;
      const key = encodeRevision({ main: 50, sub: 0 });
      if (change === undefined) backend.delete("key", key);
      else backend.put("key", key, encodeKeyValue({ ...decodeKeyValue(backend.get("key", key)), ...change }));
      backend.commit({ index: 1, term: 1 });
      assert.equal(scanAll(store, DAY_MS - 1), "resting");
      assert.equal(scanAll(store, DAY_MS), "changed");
      assert.notDeepEqual(store.compactionDigests, before);
      assert.equal(backend.bufferedChanges, 0);
    });
  }
});
