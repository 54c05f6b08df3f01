import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { drawPlan, INCIDENTS, MEMBERS } from "./plan.ts";

const SEEDS = Array.from({ length: 20 }, (_, i) => 4_000 + i);
const kindsOf = ({ stages }) => stages.flatMap(({ incidents }) => incidents.map(({ kind }) => kind));

describe("mixed/plan", () => {
  it("draws the same from the same seed", () => {
    assert.deepEqual(drawPlan(7, true), drawPlan(7, true));
    assert.notDeepEqual(drawPlan(7, true), drawPlan(8, true));
  });

  it("changes every member there and back, half of the rounds in place", () => {
    const ways = SEEDS.map((seed) => {
      const changes = drawPlan(seed, true).stages.flatMap(({ change }) => change ?? []);
      assert.deepEqual(
        changes.map(({ to }) => to),
        [...Array(MEMBERS).fill("quorate"), ...Array(MEMBERS).fill("etcd")],
      );
      return changes.every(({ way }) => way === "in place") ? "in place" : "new members";
    });
    assert.equal(ways.filter((way) => way === "in place").length, SEEDS.length / 2);
  });

  it("has seen every incident after a few rounds, and none that a version lacks", () => {
    const seen = SEEDS.slice(0, 4).flatMap((seed) => kindsOf(drawPlan(seed, true)));
    assert.deepEqual(new Set(seen), new Set(INCIDENTS));
    assert.ok(!SEEDS.flatMap((seed) => kindsOf(drawPlan(seed, false))).includes("downgrade"));
  });
});
