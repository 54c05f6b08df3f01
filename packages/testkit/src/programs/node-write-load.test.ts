import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { until } from "../node-wait.ts";
import { WriteLoad } from "./node-write-load.ts";

describe("testkit/write-load", () => {
  it("accepts a late write of unknown outcome, and reports a stale read, a lost write and a refused one", async () => {
    const outcomes = [undefined, undefined, "unknown", undefined] as const;
    const put = async (_: string, value: number) => {
      const outcome = value > outcomes.length ? "refused" : outcomes[value - 1];
      return outcome && ({ outcome, reason: "down" } as const);
    };
    const load = new WriteLoad({
      writers: [{ keyOf: () => "k", put, get: async () => 1 }],
      pauseMs: 0,
      readEvery: 2,
      readAll: async (value: number) => new Map(value === 0 ? [] : [["k", value]]),
    });
    await until(() => load.failures.length >= 2, "a refused write");
    await load.stop();
    assert.equal(load.problems[0], "a read of k: 1, but 2 was acknowledged; of unknown outcome: none");
    const lost = await Promise.all([0, 2, 3, 4, 5].map(async (value) => (await load.lostWrites(value)).length));
    assert.deepEqual(lost, [1, 1, 0, 0, 1]);
  });
});
