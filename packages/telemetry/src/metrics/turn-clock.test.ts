import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { TurnClock } from "./turn-clock.ts";

describe("telemetry/metrics/turn-clock", () => {
  it("reads the clock once per callback", async () => {
    let looks = 0;
    const clock = new TurnClock(() => ++looks);
    assert.deepEqual([clock.now(), clock.now(), clock.now()], [1, 1, 1]);
    await nextTurn();
    assert.deepEqual([clock.now(), clock.now()], [2, 2]);
    assert.equal(looks, 2);
  });
});
