import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { nodeTimers } from "./node-timers.ts";

const DAY_MS = 86_400_000;

describe("http/node-timers", () => {
  it("does not fire a timer of more than 2^31 ms before a shorter one", async (t) => {
    let fired = 0;
    for (const kind of ["after", "every"] as const) t.after(nodeTimers[kind](30 * DAY_MS, () => void fired++));
    await sleep(5);
    assert.equal(fired, 0);
  });

  it("fires such timers on time", (t) => {
    t.mock.timers.enable({ apis: ["setInterval"] });
    const fired: string[] = [];
    let day = 0;
    nodeTimers.after(60 * DAY_MS, () => void fired.push(`after ${day}`));
    nodeTimers.every(51 * DAY_MS, () => void fired.push(`every ${day}`));
    for (day = 1; day <= 130; day++) t.mock.timers.tick(DAY_MS);
    assert.deepEqual(fired, ["every 51", "after 60", "every 102"]);
  });
});
