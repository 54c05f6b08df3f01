import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1, compareBytes, MemoryBackend, type Prng } from "@quorate/base";
import { decodeKeyValue, type KeyValue, newRangeRequest, SortOrder, SortTarget } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { endless } from "../budget.ts";
import { openStore } from "../restore.ts";
import type { Store } from "../store.ts";
import { CountingBackend, putKey } from "../testing/stores.ts";
import type { RangeQuery } from "./range-query.ts";

const KEYS = 60;
const NO_END = bytesFromLatin1("\0");
const keyOf = (i: number): Uint8Array => bytesFromLatin1(`k${String(i).padStart(3, "0")}`);

type Answer = { readonly kvs: readonly KeyValue[]; readonly more: boolean; readonly count: number };
type UnderWay = { readonly wanted: Answer; readonly step: () => Answer | undefined };

function writeSomething(store: Store, prng: Prng): void {
  const txn = store.write();
  const key = keyOf(prng.below(KEYS));
  if (prng.chance(0.7)) txn.put({ key, value: bytesFromLatin1(`${prng.below(30)}`), lease: BigInt(prng.below(2)) });
  else txn.deleteRange({ from: String.fromCharCode(...key), to: "k9", single: false });
  txn.end();
}

function drawQuery(store: Store, prng: Prng): RangeQuery {
  const least = Math.max(1, store.compactRev);
  const rev = (): number => (prng.chance(0.7) ? 0 : least + prng.below(store.currentRev - least + 1));
  const ends = [undefined, NO_END, keyOf(prng.below(KEYS))];
  return newRangeRequest({
    key: keyOf(prng.below(KEYS / 2)),
    rangeEnd: prng.pick(prng.chance(0.8) ? [NO_END] : ends),
    limit: prng.pick([0, 0, 1, 5, 40]),
    revision: rev(),
    sortOrder: prng.pick([SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND]),
    sortTarget: prng.pick([SortTarget.KEY, SortTarget.VERSION, SortTarget.CREATE, SortTarget.MOD, SortTarget.VALUE]),
    keysOnly: prng.chance(0.2),
    countOnly: prng.chance(0.1),
    minModRevision: rev(),
    maxModRevision: rev(),
    minCreateRevision: rev(),
    maxCreateRevision: rev(),
  });
}

/** The definition, over all keys of the interval. */
function evaluate(all: readonly KeyValue[], query: RangeQuery): Answer {
  const { sortOrder, sortTarget, countOnly, keysOnly } = query;
  if (countOnly) return { kvs: [], more: false, count: all.length };
  const limit = query.limit === 0 ? Number.POSITIVE_INFINITY : query.limit;
  const isIn = (rev: number, min: number, max: number): boolean => rev >= min && (max === 0 || rev <= max);
  const { minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = query;
  const isFiltered = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
  let kvs = all.filter(
    (kv) =>
      isIn(kv.modRevision, minModRevision, maxModRevision) &&
      isIn(kv.createRevision, minCreateRevision, maxCreateRevision),
  );
  if (sortOrder === SortOrder.NONE && !isFiltered) kvs = kvs.slice(0, limit + 1);
  const compare: Record<SortTarget, (a: KeyValue, b: KeyValue) => number> = {
    [SortTarget.KEY]: (a, b) => compareBytes(a.key, b.key),
    [SortTarget.VERSION]: (a, b) => a.version - b.version,
    [SortTarget.CREATE]: (a, b) => a.createRevision - b.createRevision,
    [SortTarget.MOD]: (a, b) => a.modRevision - b.modRevision,
    [SortTarget.VALUE]: (a, b) => compareBytes(a.value, b.value),
  };
  const sign = sortOrder === SortOrder.DESCEND ? -1 : 1;
  kvs.sort((a, b) => sign * compare[sortTarget](a, b));
  const more = kvs.length > limit;
  kvs = kvs.slice(0, limit);
  return { kvs: keysOnly ? kvs.map((kv) => ({ ...kv, value: new Uint8Array(0) })) : kvs, more, count: all.length };
}

function begin(store: Store, query: RangeQuery): UnderWay {
  const { key, rangeEnd, revision } = query;
  const all = store.range(newRangeRequest({ key, rangeEnd, revision })).rows.map(decodeKeyValue);
  const rows: Uint8Array[] = [];
  const run = store.beginRange(query, rows);
  const release = store.hold();
  const step = (): Answer | undefined => {
    if (!run.step({ left: 1 })) return undefined;
    release();
    return { kvs: rows.map(decodeKeyValue), more: run.more, count: run.count };
  };
  return { wanted: evaluate(all, query), step };
}

describe("mvcc/range-run", () => {
  it("answers in slices what one turn would have answered, whatever is written and compacted between them", () => {
    withSeed("range-run", ({ prng }) => {
      const store = openStore(new MemoryBackend());
      for (let i = 0; i < 3 * KEYS; i++) writeSomething(store, prng);
      let underWay: UnderWay[] = [];
      let steps = 0;
      let answers = 0;
      for (let i = 0; i < 6_000; i++) {
        if (underWay.length < 4) underWay.push(begin(store, drawQuery(store, prng)));
        if (i % 100 === 0 || prng.chance(0.3)) writeSomething(store, prng);
        if (i % 100 === 0) store.compact(store.currentRev);
        store.stepCompaction(10);
        underWay = underWay.filter(({ wanted, step }) => {
          steps++;
          const answer = step();
          if (answer !== undefined) assert.deepEqual(answer, wanted);
          if (answer !== undefined) answers++;
          return answer === undefined;
        });
      }
      assert.ok(answers > 300 && steps > 5 * answers, `${answers} answers in ${steps} steps`);
      assert.ok(store.finishedCompactRev > 500, "compactions come to their turn although somebody always reads");
    });
  });

  it("looks at no row where revisions decide, but at those that it gives", () => {
    let reads = 0;
    class Counting extends MemoryBackend {
      override get(...args: Parameters<MemoryBackend["get"]>): Uint8Array | undefined {
        reads++;
        return super.get(...args);
      }
    }
    const backend = new Counting();
    const written = openStore(backend);
    for (let i = 0; i < 500; i++) writeKey(written, i);
    const query = { key: NO_END, rangeEnd: NO_END, limit: 10, sortOrder: SortOrder.DESCEND, minCreateRevision: 5 };
    for (const sortTarget of [SortTarget.KEY, SortTarget.MOD, SortTarget.CREATE, SortTarget.VERSION]) {
      const store = openStore(backend);
      reads = 0;
      const request = newRangeRequest({ ...query, sortTarget });
      assert.equal(store.range(request).rows.length, 10);
      assert.equal(reads, 10);
      store.range(request);
      assert.equal(reads, 10, "and at none again");
    }
  });

  it("does not clear the row cache with a range that is larger than the cache", () => {
    const backend = new CountingBackend();
    const store = openStore(backend);
    for (let i = 0; i < 10_000; i++) putKey(store, `k${i}`, "v".repeat(900));
    const rowsReadByList = () => {
      backend.rowsRead = 0;
      const sink = { borrowsRows: true, push: () => {} };
      assert.ok(store.beginRange(newRangeRequest({ key: NO_END, rangeEnd: NO_END }), sink).step(endless()));
      return backend.rowsRead;
    };
    assert.equal(rowsReadByList(), 10_000);
    assert.ok(rowsReadByList() < 5_000);
  });
});

function writeKey(store: Store, i: number): void {
  const txn = store.write();
  txn.put({ key: keyOf(i), value: bytesFromLatin1("v"), lease: 0n });
  txn.end();
}

describe("mvcc/range-run: deleted keys", () => {
  const nameOf = (i) => `k${String(i).padStart(6, "0")}`;
  function write(store, change) {
    const txn = store.write();
    change(txn);
    txn.end();
  }

  it("visits none at the current revision, but finds those that are deleted while it runs", () =>
    withSeed("range-run", ({ prng }) => {
      const store = openStore(new MemoryBackend());
      const all = Array.from({ length: 30_000 }, (_, i) => nameOf(i));
      const kept = all.filter((_, i) => i > 5_000 && prng.chance(i < 25_000 ? 0.001 : 0.5));
      const putAll = (names) => (txn) => {
        for (const name of names) txn.put({ key: bytesFromLatin1(name), value: NO_END, lease: 0n });
      };
      const deleteAll = (txn) => txn.deleteRange({ from: "k", to: "l", single: false });
      for (const change of [putAll(all), deleteAll, putAll(kept)]) write(store, change);
      const start = (from, to) => {
        const names = [];
        const query = newRangeRequest({ key: bytesFromLatin1(from), rangeEnd: bytesFromLatin1(to) });
        return {
          names,
          run: store.beginRange(query, { push: (row) => names.push(String.fromCharCode(...decodeKeyValue(row).key)) }),
        };
      };
      for (let i = 0; i < 50; i++) {
        const [from, to] = [nameOf(prng.below(31_000)), nameOf(prng.below(31_000))];
        const { run, names } = start(from, to);
        while (!run.step({ left: 500 }));
        assert.deepEqual(
          names,
          kept.filter((name) => name >= from && name < to),
        );
        assert.equal(run.scanned, names.length);
      }
      const { run, names } = start("k", "l");
      assert.equal(run.step({ left: 1 }), false);
      write(store, deleteAll);
      while (!run.step({ left: 500 }));
      assert.deepEqual(names, kept);
    }));
});
