import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { SharedTimers } from "./shared-timers.ts";

function lab() {
  const state = { nowMs: 0, own: [], firedAt: [] };
  const ownTimer = (ms) => {
    state.own.push(ms);
    return () => {};
  };
  const timers = new SharedTimers({ after: ownTimer, every: ownTimer }, 100, () => state.nowMs);
  const tickUntil = (endMs, stepMs) => {
    while (state.nowMs < endMs) {
      state.nowMs += stepMs;
      timers.tick(state.nowMs);
    }
  };
  return { timers, state, tickUntil, wake: () => state.firedAt.push(state.nowMs) };
}

describe("server/member/shared-timers", () => {
  it("fires at the last tick before a timer is due, until it is cancelled", () => {
    const { timers, state, tickUntil, wake } = lab();
    const cancel = timers.every(1_666, wake);
    timers.after(1_000, wake);
    tickUntil(4_000, 100);
    cancel();
    tickUntil(8_000, 100);
    assert.deepEqual(state.firedAt, [1_000, 1_600, 3_200]);
  });

  it("keeps to the clock when an overloaded member ticks less often", () => {
    const { timers, state, tickUntil, wake } = lab();
    timers.every(1_666, wake);
    tickUntil(5_000, 400);
    assert.deepEqual(state.firedAt, [1_600, 3_200, 4_800]);
  });

  it("gives a short delay a timer of its own", () => {
    const { timers, state, tickUntil, wake } = lab();
    timers.after(18, wake);
    timers.every(300, wake);
    tickUntil(1_000, 100);
    assert.deepEqual([state.own, state.firedAt], [[18, 300], []]);
  });
});
