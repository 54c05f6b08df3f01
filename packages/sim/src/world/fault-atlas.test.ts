import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "@quorate/base";
import { FaultAtlas } from "./fault-atlas.ts";

const voters = (count: number): bigint[] => Array.from({ length: count }, (_, i) => BigInt(i + 1));

/** How many of them may be damaged at once. */
function most(count: number): number {
  const atlas = new FaultAtlas();
  for (const id of voters(count)) if (atlas.mayDamage(id, voters(count))) atlas.damaged(id);
  return atlas.waiting.length;
}

describe("sim/world/fault-atlas", () => {
  it("lets a minority be damaged at once, and no member of a cluster of one or two", () => {
    assert.deepEqual([1, 2, 3, 4, 5, 6, 7].map(most), [0, 0, 1, 1, 2, 2, 3]);
  });

  it("lets a learner be damaged, and counts that against its promotion", () => {
    const atlas = new FaultAtlas();
    assert.ok(atlas.mayDamage(9n, voters(1)));
    atlas.damaged(9n);
    assert.equal(atlas.canDecide([1n, 9n]), false);
    assert.ok(atlas.canDecide([1n, 2n, 9n]));
  });

  it("damages no member twice", () => {
    const atlas = new FaultAtlas();
    atlas.damaged(1n);
    assert.equal(atlas.mayDamage(1n, voters(7)), false);
  });

  it("forbids removing an intact voter if the intact rest is no quorum", () => {
    const atlas = new FaultAtlas();
    atlas.damaged(3n);
    assert.equal(atlas.canDecide([1n, 3n]), false);
    assert.ok(atlas.canDecide([1n, 2n]));
  });

  it("lets another member be damaged once the first is replaced, but never trusts that id again", () => {
    const atlas = new FaultAtlas();
    atlas.damaged(1n);
    assert.equal(atlas.mayDamage(2n, voters(3)), false);
    atlas.replaced(1n);
    assert.deepEqual(atlas.waiting, []);
    assert.ok(atlas.isDamaged(1n));
    assert.ok(atlas.mayDamage(2n, [2n, 3n, 4n]));
    assert.equal(atlas.mayDamage(2n, voters(3)), false);
    assert.throws(() => atlas.replaced(1n));
  });

  it("leaves an intact copy in every quorum", () => {
    const prng = new Prng("fault-atlas");
    for (let run = 0; run < 500; run++) {
      const all = voters(1 + prng.below(7));
      const quorum = new Set<bigint>();
      while (quorum.size <= all.length / 2) quorum.add(prng.pick(all));
      const atlas = new FaultAtlas();
      for (let tries = 0; tries < 20; tries++) {
        const id = prng.pick(all);
        if (atlas.mayDamage(id, all)) atlas.damaged(id);
      }
      assert.ok([...quorum].some((id) => !atlas.isDamaged(id)));
    }
  });
});
