import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { RateLimiter } from "./rate-limiter.ts";

describe("telemetry/log/rate-limiter", () => {
  it("admits a few lines per window, and reports how many it suppressed", () => {
    const bound = new RateLimiter(2, 100);
    const answers = [0, 1, 2, 99, 100, 101, 150, 1_000].map((ms) => bound.admit(ms));
    assert.deepEqual(answers, [0, 0, undefined, undefined, 2, 0, undefined, 1]);
  });
});
