import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LoadAwareTimeout } from "./load-aware-timeout.ts";

describe("tools/runner/load-aware-timeout", () => {
  for (const { loadFactor, seconds } of [
    { loadFactor: 1, seconds: 60 },
    { loadFactor: 4, seconds: 240 },
  ]) {
    it(`stretches a minute to ${seconds} s at a load of ${loadFactor} per processor`, () => {
      let tick = (): void => {};
      const everySecond = (next: () => void) => {
        tick = next;
        return () => {};
      };
      const { signal } = new LoadAwareTimeout(60_000, { loadFactor: () => loadFactor, everySecond });
      for (let i = 1; i < seconds; i++) tick();
      assert.equal(signal.aborted, false);
      tick();
      assert.match(String(signal.reason), /timed out after 60 s/);
    });
  }
});
