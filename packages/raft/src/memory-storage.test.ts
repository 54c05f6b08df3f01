import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { InvariantViolation } from "@quorate/base";
import { newConfState, newEntry, newHardState } from "@quorate/proto";
import { raftError, snapshotAt } from "@quorate/testkit";
import { entriesSize } from "./entries.ts";
import type { RaftErrorCode } from "./errors.ts";
import { MemoryStorage } from "./memory-storage.ts";

const NO_LIMIT = Number.POSITIVE_INFINITY;

const entry = (index: number, term = index): ReturnType<typeof newEntry> => newEntry({ index, term });

/** Entries 4 to 6 in a log that is compacted up to 3. Each entry's term equals its index. */
function storage(): MemoryStorage {
  const store = new MemoryStorage();
  store.applySnapshot(snapshotAt(3, 3));
  store.append([entry(4), entry(5), entry(6)]);
  return store;
}

function refuses(code: RaftErrorCode, message: string, call: () => unknown): void {
  assert.throws(call, raftError(code, message));
}

const COMPACTED = ["Compacted", "requested index is unavailable due to compaction"] as const;
const UNAVAILABLE = ["Unavailable", "requested entry at index is unavailable"] as const;
const OUT_OF_DATE = ["SnapOutOfDate", "requested index is older than the existing snapshot"] as const;

describe("raft/memory-storage", () => {
  it("starts empty, before the first entry", () => {
    const store = new MemoryStorage();
    assert.deepEqual([store.firstIndex(), store.lastIndex(), store.term(0)], [1, 0, 0]);
    const { hardState, confState } = store.initialState();
    assert.deepEqual([hardState, confState], [newHardState(), newConfState()]);
    refuses(...UNAVAILABLE, () => store.entries(1, 1, NO_LIMIT));
  });

  it("knows the terms from the compacted entry to the last one", () => {
    const store = storage();
    refuses(...COMPACTED, () => store.term(2));
    assert.deepEqual(
      [3, 4, 5, 6].map((index) => store.term(index)),
      [3, 4, 5, 6],
    );
    refuses(...UNAVAILABLE, () => store.term(7));
  });

  it("gives entries from the first to the last, and refuses others", () => {
    const store = storage();
    refuses(...COMPACTED, () => store.entries(2, 6, NO_LIMIT));
    refuses(...COMPACTED, () => store.entries(3, 4, NO_LIMIT));
    assert.deepEqual(store.entries(4, 5, NO_LIMIT), [entry(4)]);
    assert.deepEqual(store.entries(4, 7, NO_LIMIT), [entry(4), entry(5), entry(6)]);
    refuses(...UNAVAILABLE, () => store.entries(4, 8, NO_LIMIT));
  });

  it("gives as many entries as fit, and at least one", () => {
    const store = storage();
    const size = entriesSize([entry(4)]);
    const table: readonly (readonly [number, number])[] = [
      [0, 1],
      [size - 1, 1],
      [size, 1],
      [2 * size - 1, 1],
      [2 * size, 2],
      [3 * size, 3],
    ];
    for (const [limit, count] of table) assert.equal(store.entries(4, 7, limit).length, count, `limit ${limit}`);
  });

  it("moves its first index by compaction, and its last by appending", () => {
    const store = storage();
    assert.deepEqual([store.firstIndex(), store.lastIndex()], [4, 6]);
    store.append([entry(7)]);
    store.compact(5);
    assert.deepEqual([store.firstIndex(), store.lastIndex()], [6, 7]);
  });

  it("keeps the term of the last compacted entry", () => {
    const store = storage();
    refuses(...COMPACTED, () => store.compact(2));
    refuses(...COMPACTED, () => store.compact(3));
    store.compact(6);
    assert.deepEqual([store.firstIndex(), store.lastIndex(), store.term(6)], [7, 6, 6]);
    refuses(...COMPACTED, () => store.entries(6, 7, NO_LIMIT));
    assert.throws(() => store.compact(7), /compact 7 is out of bound lastindex\(6\)/);
  });

  it("creates only newer snapshots, with the given configuration or the previous one", () => {
    const store = storage();
    const data = Uint8Array.of(1);
    const first = store.createSnapshot(4, newConfState({ voters: [1n, 2n] }), data);
    assert.deepEqual([first.metadata.index, first.metadata.term, first.data], [4, 4, data]);
    const second = store.createSnapshot(5, undefined, data);
    assert.deepEqual([second.metadata.term, second.metadata.confState.voters], [5, [1n, 2n]]);
    assert.equal(store.snapshot(), second);
    assert.equal(first.metadata.index, 4, "a snapshot handed out does not change");
    refuses(...OUT_OF_DATE, () => store.createSnapshot(5, undefined, data));
    assert.throws(() => store.createSnapshot(7, undefined, data), InvariantViolation);
  });

  it("replaces all entries from the first appended index on", () => {
    const table: readonly (readonly [readonly (readonly [number, number])[], string])[] = [
      [[], "4/4 5/5 6/6"],
      [
        [
          [1, 1],
          [2, 2],
        ],
        "4/4 5/5 6/6",
      ],
      [
        [
          [3, 3],
          [4, 4],
          [5, 5],
          [6, 6],
        ],
        "4/4 5/5 6/6",
      ],
      [
        [
          [4, 9],
          [5, 9],
        ],
        "4/9 5/9",
      ],
      [
        [
          [2, 9],
          [3, 9],
          [4, 9],
        ],
        "4/9",
      ],
      [[[5, 9]], "4/4 5/9"],
      [[[7, 9]], "4/4 5/5 6/6 7/9"],
    ];
    for (const [ids, expected] of table) {
      const store = storage();
      store.append(ids.map(([index, term]) => entry(index, term)));
      const held = store.entries(4, store.lastIndex() + 1, NO_LIMIT).map(({ index, term }) => `${index}/${term}`);
      assert.equal(held.join(" "), expected);
    }
    assert.throws(() => storage().append([entry(8)]), /missing log entry \[last: 6, append at: 8\]/);
  });

  it("does not modify entries that it returned", () => {
    const store = storage();
    const before = store.entries(4, 7, NO_LIMIT);
    store.append([entry(5, 9)]);
    store.compact(4);
    assert.deepEqual(
      before.map(({ term }) => term),
      [4, 5, 6],
    );
  });

  it("replaces the log with a newer snapshot", () => {
    const store = storage();
    const newer = snapshotAt(20, 7, { voters: [1n] });
    store.applySnapshot(newer);
    assert.deepEqual([store.firstIndex(), store.lastIndex(), store.term(20)], [21, 20, 7]);
    assert.equal(store.snapshot(), newer);
    assert.deepEqual(store.initialState().confState.voters, [1n]);
    refuses(...OUT_OF_DATE, () => store.applySnapshot(snapshotAt(20, 7)));
    refuses(...OUT_OF_DATE, () => store.applySnapshot(snapshotAt(19, 9)));
  });

  it("accepts a snapshot that has only a configuration while it has no other", () => {
    const store = new MemoryStorage();
    store.applySnapshot(snapshotAt(0, 0, { voters: [1n, 2n] }));
    assert.deepEqual([store.firstIndex(), store.lastIndex(), store.initialState().confState.voters], [1, 0, [1n, 2n]]);
    refuses(...OUT_OF_DATE, () => storage().applySnapshot(snapshotAt(0, 0, { voters: [1n] })));
  });

  it("returns the saved HardState", () => {
    const store = storage();
    const hardState = newHardState({ term: 5, vote: 2n, commit: 6 });
    store.setHardState(hardState);
    assert.deepEqual(store.initialState().hardState, hardState);
  });
});
