import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Liveness } from "./liveness.ts";

describe("replicate/liveness", () => {
  it("does not keep a dead peer alive by exchanging reports over a slow link", () => {
    let nowMs = 0;
    const views = [1n, 2n].map((id) => new Liveness(id, () => nowMs));
    for (const view of views) view.track(3n);
    views[0]!.received(3n);
    for (let n = 0; n < 10; n++) {
      const report = views[n % 2]!.report();
      nowMs += 350;
      views[1 - (n % 2)]!.learn(report);
    }
    assert.deepEqual(
      [0, 350].map((ms) => views[1]!.wasActiveAfter(3n, ms)),
      [true, false],
    );
  });
});
