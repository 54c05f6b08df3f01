import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { abortStalledBody } from "./body-timeout.ts";

describe("fronts/body-timeout", () => {
  it("lets a body take any time while it advances, and aborts one that trickles", () => {
    const wakes = [];
    let [bytes, isAborted] = [0, false];
    abortStalledBody(
      { after: (_ms, wake) => wakes.push(wake) },
      () => bytes,
      () => {
        isAborted = true;
      },
    );
    const seen = [100_000, 100_000, 100].map((more) => {
      bytes += more;
      wakes.shift()();
      return isAborted;
    });
    assert.deepEqual(seen, [false, false, true]);
  });
});
