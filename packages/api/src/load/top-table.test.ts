import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { addCounts, CALLS, type Counts, MEASURES, newCounts, ROWS } from "./counts.ts";
import { CAPACITY, KEPT, TopTable } from "./top-table.ts";

describe("api/load/top-table", () => {
  it("bounds every true count, over several tables, by at most a share of the total", () => {
    withSeed("top-table", ({ prng }) => {
      const tables = [new TopTable(), new TopTable(), new TopTable()];
      const [exact, total] = [new Map<string, Counts>(), newCounts()];
      for (let i = 0; i < 20_000; i++) {
        const name = `${prng.below(1 + prng.below(5_000))}`;
        const counts = newCounts().map(() => (prng.chance(0.5) ? 0 : 2 ** prng.below(1 + prng.below(20))));
        prng.pick(tables).add(name, counts);
        exact.set(name, exact.get(name) ?? newCounts());
        for (const sum of [exact.get(name)!, total]) addCounts(sum, counts);
      }
      const { rows, unlisted } = TopTable.top(tables, 10);
      const listed = new Map(rows.map((row) => [row.name, row]));
      assert.ok(rows.length >= 10 && rows.length <= 10 * MEASURES);
      for (const [name, truth] of exact) {
        const { counts, error } = listed.get(name) ?? { counts: newCounts(), error: unlisted };
        for (let m = 0; m < MEASURES; m++) {
          assert.ok(counts[m]! <= truth[m]! && truth[m]! <= counts[m]! + error[m]!, `${name} in measure ${m}`);
          if (listed.has(name)) assert.ok(error[m]! <= total[m]! / KEPT);
        }
      }
    });
  });

  it("keeps one expensive name through a flood of cheap ones, in fixed memory", () => {
    const table = new TopTable();
    table.add("expensive", Float64Array.of(1, 50_000, 0, 0, 0));
    const cheap = Float64Array.of(1, 1, 100, 0, 0);
    for (let i = 0; i < 100_000; i++) table.add(i % 50 === 0 ? "hot" : `${i}`, cheap);
    const { rows } = TopTable.top([table], 1);
    assert.deepEqual(
      rows.map(({ name, counts }) => [name, counts[CALLS], counts[ROWS]]),
      [
        ["hot", 2_000, 2_000],
        ["expensive", 1, 50_000],
      ],
    );
    assert.ok(TopTable.top([table], Number.POSITIVE_INFINITY).rows.length <= CAPACITY);
  });
});
