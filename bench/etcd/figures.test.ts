import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Figures, median, verdict } from "./figures.ts";
import { rowOf as row } from "./rows.ts";

describe("bench/figures", () => {
  it("takes the middle of an odd number of rounds, and the mean of the two in the middle of an even one", () => {
    assert.deepEqual([median([9, 1, 4]), median([4, 10, 2, 8]), median([])], [4, 6, undefined]);
  });

  it("pairs figures by round, also after one side has failed", () => {
    const figures = new Figures();
    for (const round of [1, 2, 3]) {
      if (round !== 2) figures.add("etcd-3.7", "put3", round, 10 * round);
      figures.add("ours", "put3", round, 20 * round * round);
    }
    assert.deepEqual(figures.ratios("put3"), [2, 6]);
    assert.deepEqual(figures.values("ours", "put3"), [20, 80, 180]);
    assert.deepEqual(figures.ratios("get3"), []);
  });

  it("wants a throughput to reach its bounds from above, and a cost from below", () => {
    for (const [name, ratio, want] of [
      ["cold3", 2.99, "missed"],
      ["cold3", 3, "met"],
      ["cold3", 4, "aim"],
      ["cpu3", 0.41, "missed"],
      ["cpu3", 0.4, "met"],
      ["cpu3", 0.25, "aim"],
      ["resume-cpu", 0.8, "aim"],
      ["resume-cpu", 0.9, undefined],
    ] as const)
      assert.equal(verdict(row(name), ratio, 1), want, `${name} ${ratio}`);
  });

  it("judges a row without a ratio by its own figure, and nothing that was not measured", () => {
    assert.equal(verdict(row("loop"), undefined, 50), "met");
    assert.equal(verdict(row("loop"), undefined, 51), "missed");
    assert.equal(verdict(row("loop"), undefined, undefined), undefined);
    assert.equal(verdict(row("put3"), undefined, 1), undefined);
    assert.equal(verdict(row("keys3"), 9, 1), undefined);
  });
});
