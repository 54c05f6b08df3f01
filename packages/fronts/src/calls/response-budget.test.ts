import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ResponseBudget } from "../calls/response-budget.ts";

describe("fronts/calls/response-budget", () => {
  it("aborts only responses that make no progress, and only while others wait", () => {
    const checks = [];
    const budget = new ResponseBudget({ after: (_ms, wake) => checks.push(wake) }, 100);
    const events = [];
    const reserve = (name, unreadBytes) =>
      budget.reserve(25, {
        unreadBytes,
        retry: () => events.push(`${name} again`),
        abort: () => events.push(`${name} aborted`),
      });
    let left = 25;
    reserve("slow", () => left--);
    reserve("unwritten", () => 0);
    reserve("stalled", () => 25);
    reserve("stalled too", () => 25);
    assert.equal(checks.length, 0);
    reserve("waiter", () => 0);
    for (let second = 0; second < 10; second++) checks.shift()();
    assert.deepEqual(events, []);
    checks.shift()();
    assert.deepEqual([events, checks], [["stalled aborted", "waiter again"], []]);
  });
});
