import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { Selection } from "./selection.ts";

const RUN = 8;

describe("mvcc/selection", () => {
  it("gives what a stable sort gives, cut at the limit, whether few are wanted or many", () => {
    withSeed("selection", ({ prng }) => {
      for (let round = 0; round < 200; round++) {
        const rows = Array.from({ length: prng.below(100) }, (_, main) => ({
          order: prng.below(20),
          main,
          sub: 3,
          row: Uint8Array.of(main),
        }));
        const sign = prng.chance(0.5) ? 1 : -1;
        const compare = (a: number, b: number): number => sign * (a - b);
        const wanted = [...rows].sort((a, b) => compare(a.order, b.order));
        for (const limit of [1, 2, RUN / 2, RUN / 2 + 1, RUN, 50, Number.POSITIVE_INFINITY]) {
          const selection = new Selection<number>(limit, compare, RUN);
          for (const { order, main, sub, row } of rows) selection.add(order, main, sub, row);
          const found: unknown[] = [];
          for (let next = selection.next(); next !== undefined; next = selection.next()) found.push(next);
          assert.deepEqual(found, wanted.slice(0, limit));
        }
      }
    });
  });
});
