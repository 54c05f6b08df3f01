// @ts-nocheck: a test needs no annotations.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AnswerRoom } from "../calls/response-budget.ts";

describe("fronts/json/json-room", () => {
  it("aborts only responses that make no progress, and only while others wait", () => {
    const checks = [];
    const room = new AnswerRoom({ after: (_ms, wake) => checks.push(wake) }, 100);
    const events = [];
    const enter = (name, unreadBytes) =>
      room.enter(25, {
        unreadBytes,
        again: () => events.push(`${name} again`),
        abort: () => events.push(`${name} aborted`),
      });
    let left = 25;
    enter("slow", () => left--);
    enter("unwritten", () => 0);
    enter("stalled", () => 25);
    enter("stalled too", () => 25);
    assert.equal(checks.length, 0);
    enter("waiter", () => 0);
    for (let second = 0; second < 10; second++) checks.shift()();
    assert.deepEqual(events, []);
    checks.shift()();
    assert.deepEqual([events, checks], [["stalled aborted", "waiter again"], []]);
  });
});
