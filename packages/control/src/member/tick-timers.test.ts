import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { TickTimers } from "./tick-timers.ts";

describe("control/member/tick-timers", () => {
  it("runs multiples of the tick with the ticks, never early, and leaves other periods to real timers", () => {
    const real: number[] = [];
    const every = (ms: number) => {
      real.push(ms);
      return () => {};
    };
    const timers = new TickTimers({ every }, 100);
    const firedAt: number[] = [];
    let tick = 0;
    const cancel = timers.every(300, () => firedAt.push(tick));
    timers.every(250, () => assert.fail("it has its own timer"));
    for (tick = 1; tick <= 20; tick++) {
      timers.tick();
      if (tick === 11) cancel();
    }
    assert.deepEqual(firedAt, [4, 7, 10]);
    assert.deepEqual(real, [250]);
  });
});
