import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { KeySpans } from "./key-spans.ts";

const range = (from, to) => ({ from, to, single: false });

describe("machine/auth/key-spans", () => {
  it("covers what several intervals cover together, and nothing across a gap", () => {
    const spans = new KeySpans([range("c", "e"), range("a", "b"), range("b", "c"), range("f", "g")]);
    assert.ok(spans.covers(range("a", "e")));
    assert.ok(!spans.covers(range("a", "e\0")));
    assert.ok(!spans.covers(range("d", "g")));
    assert.ok(!spans.covers(range("A", "b")));
    assert.ok(!new KeySpans([]).covers(range("a", "b")));
  });

  it("takes an empty interval only where it lies inside, as etcd does", () => {
    const spans = new KeySpans([range("b", "e")]);
    assert.ok(spans.covers(range("d", "c")));
    assert.ok(!spans.covers(range("d", "b")));
    assert.ok(!spans.covers(range("e", "c")));
  });

  it("says the same of a union as of its merged ranges, whether the sets are small or large", () => {
    withSeed("key-spans", ({ prng }) => {
      const key = (at: number): string => `${100 + at}`;
      const draw = (from = prng.below(100)) => range(key(from), key(from + 1 + prng.below(3)));
      for (let round = 0; round < 200; round++) {
        const roles = Array.from({ length: prng.below(5) }, () => Array.from({ length: prng.below(40) }, () => draw()));
        const union = KeySpans.union(roles.map((ranges) => new KeySpans(ranges)));
        const merged = new KeySpans(roles.flat());
        for (let from = 0; from < 100; from++) {
          const asked = range(key(from), key(Math.max(0, from - 5 + prng.below(15))));
          assert.equal(union.covers(asked), merged.covers(asked), JSON.stringify({ roles, asked }));
        }
      }
    });
  });

  it("says the same as a look at each key", () => {
    const keys = "abcdefgh";
    withSeed("key-spans", ({ prng }) => {
      const draw = () => {
        const from = prng.below(keys.length - 1);
        return range(keys[from], keys[from + 1 + prng.below(keys.length - 1 - from)]);
      };
      for (let round = 0; round < 2_000; round++) {
        const granted = Array.from({ length: prng.below(5) }, draw);
        const asked = draw();
        const isCovered = [...keys]
          .filter((key) => key >= asked.from && key < asked.to)
          .every((key) => granted.some(({ from, to }) => key >= from && key < to));
        assert.equal(new KeySpans(granted).covers(asked), isCovered, JSON.stringify({ granted, asked }));
      }
    });
  });
});
