import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { RateLimiter } from "./rate-limiter.ts";
import { WarningLimiter } from "./warning-limiter.ts";

describe("telemetry/log/rate-limiter", () => {
  it("admits a few lines per window, and reports how many it suppressed", () => {
    const bound = new RateLimiter(2, 100);
    const answers = [0, 1, 2, 99, 100, 101, 150, 1_000].map((ms) => bound.admit(ms));
    assert.deepEqual(answers, [0, 0, undefined, undefined, 2, 0, undefined, 1]);
  });

  it("bounds the causes of a warning, and gives the place of an idle cause to a new one", () => {
    const limiter = new WarningLimiter(1, 100);
    const admitted = (letter, nowMs) =>
      Array.from({ length: 50 }, (_, i) => ({ error: letter.repeat(i + 1) })).filter(
        (fields) => limiter.admit("failed", fields, nowMs) !== undefined,
      ).length;
    assert.deepEqual([admitted("x", 0), admitted("y", 99), admitted("y", 100)], [17, 0, 17]);
  });
});
