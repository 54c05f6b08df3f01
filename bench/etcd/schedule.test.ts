import assert from "node:assert/strict";
import { test } from "node:test";
import { Prng } from "@quorate/base";
import { dueTimes, runAt } from "./schedule.ts";

test("each whole interval has one due time", () => {
  assert.deepEqual(dueTimes(1 / 30, 60), [15_000, 45_000]);
  assert.equal(dueTimes(1 / 3, 40).length, 13);
  assert.equal(dueTimes(1 / 49, 49).length, 1);
  const times = dueTimes(100, 2, new Prng(1));
  assert.deepEqual(
    times.map((ms) => Math.floor(ms / 10)),
    Array.from({ length: 200 }, (_, i) => i),
  );
  assert.ok(new Set(times.map((ms) => Math.floor(ms % 10))).size > 5);
});

test("a call starts although the previous one has not returned", async () => {
  let endFirst: (result: string) => void = () => {};
  const first = new Promise<string>((resolve) => {
    endFirst = resolve;
  });
  const results = await runAt([0, 1], (index) => {
    if (index === 0) return first;
    endFirst("first");
    return "second";
  });
  assert.deepEqual(results, ["first", "second"]);
});
