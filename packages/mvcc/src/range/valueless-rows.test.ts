import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { EMPTY_BYTES } from "@quorate/base";
import { decodeKeyValue, encodeKeyValue, newRangeRequest } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { emptyIndexes } from "../indexes/indexes.ts";
import { Restore } from "../restore.ts";
import { CountingBackend, deleteKeys, putKey, scanAll } from "../testing/stores.ts";

const ALL = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
/** The store caches shorter rows, which would hide a read. */
const VALUE = "v".repeat(2_000);

/** As in a lessor, a key whose lease is `unknown` is attached to none. */
function open(backend = new CountingBackend(), unknown = undefined) {
  const indexes = emptyIndexes();
  const setLease = (key, lease) => indexes.leases.setLease(key, lease === unknown ? 0n : lease);
  return new Restore(backend, { attachments: indexes.leases, setLease }, undefined, undefined, indexes).finish();
}

/** Compares a keys-only range with the whole rows, and returns how many rows it has read. */
function rowsReadBy(store, fields = {}) {
  const query = newRangeRequest({ ...ALL, ...fields });
  const whole = store.range(query);
  const rows = whole.rows.map((row) => encodeKeyValue({ ...decodeKeyValue(row), value: EMPTY_BYTES }));
  const before = store.backend.rowsRead;
  assert.deepEqual(store.range({ ...query, keysOnly: true }), { ...whole, rows });
  return store.backend.rowsRead - before;
}

describe("mvcc/valueless-rows", () => {
  it("gives the stored rows without their values, and reads no current row", () => {
    withSeed("valueless-rows", ({ prng }) => {
      const store = open();
      for (let i = 0; i < 300; i++) {
        const key = `k${prng.below(30)}`.repeat(prng.pick([1, 100]));
        if (prng.chance(0.2)) deleteKeys(store, key);
        else putKey(store, key, VALUE, prng.pick([0n, 1n, -1n, 2n ** 62n]));
        const sort = { sortOrder: prng.below(3), sortTarget: prng.below(4) };
        assert.equal(rowsReadBy(store, sort), 0);
        const [from, to] = [0, 1].map(() => Buffer.from(`k${prng.below(30)}`));
        assert.equal(rowsReadBy(store, { key: from, rangeEnd: prng.pick([to, EMPTY_BYTES]) }), 0);
        rowsReadBy(store, { ...sort, limit: prng.below(9), revision: prng.below(store.currentRev) });
      }
      const reopened = open(store.backend);
      scanAll(reopened, 0);
      assert.equal(rowsReadBy(reopened), 0);
    });
  });

  it("keeps the lease of a row although that lease does not exist", () => {
    const first = open();
    putKey(first, "a", VALUE);
    putKey(first, "b", VALUE, 9n);
    for (const isOverwrittenInTheScan of [false, true]) {
      const store = open(first.backend, 9n);
      store.scan.step(1, 0);
      assert.equal(rowsReadBy(store), 2);
      const txn = store.write();
      if (isOverwrittenInTheScan) txn.put({ key: Uint8Array.of(98), ignoreValue: true, ignoreLease: true });
      txn.end();
      scanAll(store, 0);
      assert.equal(rowsReadBy(store), 2);
    }
  });
});
