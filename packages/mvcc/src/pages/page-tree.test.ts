import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { latin1FromBytes, type Prng, writeLatin1 } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import type { Page } from "./page.ts";
import { PAGE_BYTES, PagePool } from "./page-pool.ts";
import { keyAt, PageTree } from "./page-tree.ts";

type Model = Map<string, { value: string; weight: number }>;

const letters = (prng: Prng, length: number) => Array.from({ length }, () => prng.pick([..."\0ab\xff"])).join("");
const digits = (i: number) => String(i).padStart(8, "0");

const SHAPES: Record<string, (prng: Prng, i: number) => string> = {
  "keys that are prefixes of each other": (prng) => letters(prng, prng.below(9)),
  "Kubernetes names": (prng) => `/registry/${prng.pick(["pods", "events"])}/ns-${prng.below(9)}/${letters(prng, 40)}`,
  "ascending keys": (_, i) => `${digits(i)}${"x".repeat(240 + (i % 20))}`,
  "descending keys": (_, i) => `${digits(1e6 - i)}${"x".repeat(300)}`,
  "long separators": (prng) => `${letters(prng, 3)}${"x".repeat(900)}${letters(prng, 5)}${"y".repeat(700)}`,
  "keys longer than a page": (prng) => `${letters(prng, 2)}${"x".repeat(prng.pick([0, 0, 5000]))}${letters(prng, 4)}`,
};

function valueIn(leaf: Page, slot: number) {
  return new Uint8Array(leaf.view.buffer, leaf.valueAt(slot), leaf.valueLength(slot));
}

function append(tree: PageTree, model: Model, key: string, prng: Prng) {
  const before = model.get(key)?.value ?? "";
  const added = letters(prng, prng.below(prng.chance(0.01) ? 5000 : 20));
  assert.equal(tree.seekLatin1(key), model.has(key));
  if (model.has(key)) tree.growValue(before.length + added.length);
  else tree.insert(added.length);
  writeLatin1(valueIn(tree.leaf, tree.slot), before.length, added);
  const weight = prng.below(2);
  tree.setWeight(weight);
  model.set(key, { value: before + added, weight });
}

function prune(tree: PageTree, model: Model, from: string, limit: number) {
  const after = [...model.keys()].filter((key) => key >= from).sort();
  const next = tree.prune(from, limit, (leaf, slot) => {
    leaf.shrinkValue(slot, leaf.valueLength(slot) >>> 2);
    return leaf.weightAt(slot) === 1;
  });
  assert.equal(next, after[limit]);
  for (const key of after.slice(0, limit)) {
    const { value, weight } = model.get(key)!;
    if (weight === 0) model.delete(key);
    else model.set(key, { value: value.slice(0, value.length >>> 2), weight });
  }
}

function assertRange(tree: PageTree, model: Model, from: string, to: string | undefined) {
  const wanted = [...model].filter(([key]) => key >= from && (to === undefined || key < to));
  const found: typeof wanted = [];
  tree.walk(from, to, (leaf, slot) => {
    found.push([keyAt(leaf, slot), { value: latin1FromBytes(valueIn(leaf, slot)), weight: leaf.weightAt(slot) }]);
    return true;
  });
  assert.deepEqual(
    found,
    wanted.sort(([a], [b]) => (a < b ? -1 : 1)),
  );
  assert.equal(tree.weightOf(from, to), wanted.filter(([, { weight }]) => weight === 1).length);
  assert.equal(tree.size, model.size);
  assert.equal(
    tree.weightedKeyBytes,
    [...model].reduce((sum, [key, { weight }]) => sum + weight * key.length, 0),
  );
}

describe("mvcc/pages/page-tree", () => {
  for (const [shape, drawKey] of Object.entries(SHAPES)) {
    it(`agrees with a Map, and frees all its pages: ${shape}`, () => {
      withSeed("page-tree", ({ prng }) => {
        const pool = new PagePool();
        const tree = new PageTree(pool);
        const model: Model = new Map();
        const used = [""];
        const remove = (key: string) => {
          assert.equal(tree.seekLatin1(key), model.has(key));
          if (model.delete(key)) tree.remove();
        };
        for (let i = 1; i <= 4_000; i++) {
          used.push(drawKey(prng, i));
          append(tree, model, used.at(-1)!, prng);
          append(tree, model, prng.pick(used), prng);
          if (prng.chance(0.3)) remove(prng.pick(used));
          if (i % 500 !== 0) continue;
          prune(tree, model, prng.pick(used), 1 + prng.below(400));
          const [from, to] = [prng.pick(used), prng.pick(used)].sort();
          assertRange(tree, model, from!, to);
        }
        for (const [i, key] of used.entries()) {
          if (i % 1_300 === 0) assertRange(tree, model, "", undefined);
          remove(key);
        }
        assertRange(tree, model, "", undefined);
        assert.ok(pool.allocatedBytes - pool.freeBytes <= 8 * PAGE_BYTES);
      });
    });
  }

  it("stores a shared prefix once, and returns memory as keys are removed", () => {
    const pool = new PagePool();
    const tree = new PageTree(pool);
    const keys = Array.from({ length: 200_000 }, (_, i) => `${"p".repeat(70)}${digits((i * 7_919) % 200_000)}`);
    for (const key of keys) if (!tree.seekLatin1(key)) tree.insert(20);
    const full = pool.allocatedBytes;
    assert.ok(full / keys.length < 65, `${full / keys.length} bytes a key`);
    for (const key of keys.slice(10_000)) if (tree.seekLatin1(key)) tree.remove();
    assert.ok(pool.allocatedBytes - pool.freeBytes < full / 8);
    tree.prune("", keys.length, () => false);
    assert.ok(pool.allocatedBytes < full / 2);
  });
});
