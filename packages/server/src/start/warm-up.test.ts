import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { warmUp } from "./warm-up.ts";

describe("server/start/warm-up", () => {
  it("applies every request twice; three of the four raise the revision", () => {
    const work = warmUp();
    let steps = 0;
    let step = work.next();
    for (; step.done !== true; step = work.next()) steps++;
    assert.deepEqual([steps, step.value], [8, 7]);
  });
});
