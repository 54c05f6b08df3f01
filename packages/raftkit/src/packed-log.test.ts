import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { Prng } from "@quorate/base";
import { type Entry, EntryType, newEntry, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { MemoryStorage } from "@quorate/raft";
import { withSeed } from "@quorate/testkit";
import { PackedLog } from "./packed-log.ts";

const between = (random: Prng, low: number, high: number): number => low + random.below(high - low + 1);

function drawEntries(random: Prng, first: number, term: number): Entry[] {
  return Array.from({ length: between(random, 1, 5) }, (_, i) => {
    const length = random.pick([undefined, 0, 1, 5, 20, 20, 20, 50, 300, 9_000]);
    const data = length === undefined ? undefined : new Uint8Array(length).fill(random.below(256));
    return newEntry({
      type: random.pick([EntryType.EntryNormal, EntryType.EntryConfChange]),
      index: first + i,
      term,
      data,
    });
  });
}

function drawChange(random: Prng, model: MemoryStorage): (log: MemoryStorage) => void {
  const [first, last] = [model.firstIndex(), model.lastIndex()];
  const term = model.term(last);
  if (random.chance(0.02)) {
    const metadata = newSnapshotMetadata({ index: between(random, first, last + 5), term: term + 1 });
    return (log) => log.applySnapshot(newSnapshot({ metadata }));
  }
  if (first <= last && random.chance(0.1)) {
    const index = between(random, first, last);
    return (log) => log.compact(index);
  }
  const entries = random.chance(0.15)
    ? drawEntries(random, between(random, Math.max(1, first - 2), last + 1), term + 1)
    : drawEntries(random, last + 1, term);
  return (log) => log.append(entries);
}

describe("member/packed-log", () => {
  it("behaves like MemoryStorage", () => {
    withSeed("packed-log", ({ prng: random }) => {
      const [log, model] = [new PackedLog(1_024), new MemoryStorage()];
      for (let step = 0; step < 2_000; step++) {
        const change = drawChange(random, model);
        change(model);
        change(log);
        const [first, last] = [model.firstIndex(), model.lastIndex()];
        assert.deepEqual([log.firstIndex(), log.lastIndex()], [first, last]);
        for (let index = first - 1; index <= last; index++) assert.equal(log.term(index), model.term(index));
        assert.throws(() => log.term(first - 2), { code: "Compacted" });
        assert.throws(() => log.term(last + 1), { code: "Unavailable" });
        if (first > last) continue;
        log.evict(between(random, first, last));
        const lo = between(random, first, last);
        const hi = between(random, lo, last) + 1;
        const bytes = random.pick([0, 100, 20_000, Number.POSITIVE_INFINITY]);
        assert.deepEqual(log.entries(lo, hi, bytes), model.entries(lo, hi, bytes));
        assert.ok(log.bytesAfter(log.indexWithin(bytes)) <= bytes);
      }
    });
  });

  it("stores evicted entries in a common buffer", () => {
    const log = new PackedLog();
    for (let index = 1; index <= 100; index++) log.append([newEntry({ index, term: 1, data: new Uint8Array(100) })]);
    log.evict(100);
    assert.equal(new Set(log.entries(1, 101, 1e6).map(({ data }) => data?.buffer)).size, 1);
    assert.equal(log.bytesAfter(0), 100 * 114);
  });
});
