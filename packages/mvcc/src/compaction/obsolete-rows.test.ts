import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { TreeIndex } from "../indexes/tree-index.ts";
import { ObsoleteRows } from "./obsolete-rows.ts";

const byRevision = (a, b) => a.main - b.main || a.sub - b.sub;

describe("mvcc/obsolete-rows", () => {
  for (const [puts, hotShare, maxListed] of [
    [2_000, 0, 2_000],
    [2_000, 0.5, 97],
    [110_000, 0.99, 50_000],
  ]) {
    it(`lists the overwritten ones of ${puts} puts, with ${hotShare} of them on one key, in sorted rounds`, () => {
      withSeed("obsolete-rows", ({ prng }) => {
        const index = new TreeIndex();
        const history = Array.from({ length: puts }, (_, i) => ({
          key: prng.chance(hotShare) ? "hot" : `k${prng.below(500)}`,
          main: 2 ** 32 - 100 + Math.floor(i / 4),
          sub: (i % 4) * 100,
        }));
        for (const { key, main, sub } of history) index.put(key, main, sub);
        const compacted = history.slice(0, -100);
        const rev = compacted.at(-1).main;
        const newest = new Map(compacted.map((put) => [put.key, put]));
        const obsolete = new ObsoleteRows(index, rev, maxListed);
        const rounds = [];
        while (!obsolete.isAllListed) {
          while (!obsolete.list({ left: 1 }));
          assert.ok(obsolete.listed.size <= maxListed);
          const round = Array.from({ length: obsolete.listed.size }, () => obsolete.listed.pop());
          assert.deepEqual(round, round.toSorted(byRevision));
          rounds.push(round);
        }
        const overwritten = compacted.filter((put) => put.main < rev && newest.get(put.key) !== put);
        assert.deepEqual(
          rounds.flat().sort(byRevision),
          overwritten.map(({ main, sub }) => ({ main, sub, tombstone: false })),
        );
      });
    });
  }

  it("drops only a few long keys in a slice", () => {
    const index = new TreeIndex();
    const keys = Array.from({ length: 40 }, (_, i) => `${i}`.padEnd(100_000, "x"));
    for (const [sub, key] of keys.entries()) index.put(key, 2, sub);
    for (const [sub, key] of keys.entries()) index.tombstone(key, 3, sub);
    const obsolete = new ObsoleteRows(index, 4);
    for (let isDone = false; !isDone;) {
      const before = index.pages.size;
      isDone = obsolete.drop({ left: 1_000 });
      assert.ok(before - index.pages.size <= 10, `${before - index.pages.size} keys were dropped in one slice`);
    }
    assert.equal(index.pages.size, 0);
  });
});
