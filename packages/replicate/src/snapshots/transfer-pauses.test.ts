import assert from "node:assert/strict";
import { it } from "node:test";
import { TransferPauses } from "./transfer-pauses.ts";

it("replicate/transfer-pauses: retries twice at once, then waits longer, and forgets that after a success", () => {
  const pauses = new TransferPauses();
  const pauseAfter = (outcome) => {
    pauses.ended(2n, outcome);
    let ticks = 0;
    for (; pauses.isPaused(2n); ticks++) pauses.tick();
    return ticks;
  };
  const outcomes = [...new Array(8).fill("failure"), "finish", "failure"];
  assert.deepEqual(outcomes.map(pauseAfter), [0, 0, 4, 8, 16, 32, 50, 50, 0, 0]);
});
