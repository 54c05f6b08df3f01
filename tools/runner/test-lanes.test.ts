import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promiseState } from "@quorate/testkit";
import { MAX_RUNNING, MIN_RUNNING, MIN_WAITING_FOR_LOW, runInLanes } from "./test-lanes.ts";

const named = (name: string, length: number): string[] => Array.from({ length }, (_, i) => `${name}-${i}`);

async function runAll(computing: readonly string[], others: readonly string[]) {
  const started = { normal: [] as string[], low: [] as string[] };
  const running = { normal: 0, low: 0 };
  const most = { normal: 0, low: 0 };
  await runInLanes(
    { alone: [], computing, others },
    async (file, priority) => {
      started[priority].push(file);
      most[priority] = Math.max(most[priority], ++running[priority]);
      await nextTurn();
      running[priority]--;
    },
    () => () => {},
  );
  assert.deepEqual(running, { normal: 0, low: 0 });
  return { ...started, most };
}

describe("tools/runner/test-lanes", () => {
  it("runs every file once, and only computing ones at a low priority, one at a time", async () => {
    const [computing, others] = [named("computing", MIN_WAITING_FOR_LOW), named("other", 2 * MIN_WAITING_FOR_LOW)];
    const { normal, low, most } = await runAll(computing, others);
    assert.deepEqual(most, { normal: MIN_RUNNING, low: 1 });
    assert.deepEqual(low, computing.slice(0, low.length));
    assert.deepEqual(normal, [...others, ...computing.slice(low.length)]);
    assert.ok(low.length < computing.length, "some are left for the end");
  });

  it("starts more while there is spare time, up to a limit, and does not replace them when it is gone", async () => {
    const ends = [];
    let onSpare = () => {};
    const watch = (listener) => {
      onSpare = listener;
      return () => {};
    };
    const run = () => new Promise((end) => ends.push(end));
    const all = runInLanes(
      { alone: [], computing: [], others: named("other", MAX_RUNNING + MIN_RUNNING + 1) },
      run,
      watch,
    );
    for (let i = 0; i < 2 * MAX_RUNNING; i++) onSpare();
    for (const running of [MAX_RUNNING, MIN_RUNNING, 1]) {
      assert.equal(await promiseState(all), "pending");
      assert.equal(ends.length, running);
      for (const end of ends.splice(0)) end();
    }
    await all;
  });

  it("runs nothing beside a file that needs the processor, even if there is spare time", async () => {
    const events = [];
    let onSpare = () => {};
    const processes = {
      alone: ["a", "b"],
      computing: named("computing", 9),
      others: named("other", 2 * MIN_WAITING_FOR_LOW),
    };
    const run = async (file, priority) => {
      events.push(`${file} starts, ${priority}`);
      await nextTurn();
      onSpare();
      events.push(`${file} ends`);
    };
    await runInLanes(processes, run, (listener) => {
      onSpare = listener;
      return () => {};
    });
    assert.equal(events.length, 2 * Object.values(processes).flat().length);
    assert.deepEqual(events.slice(-4), ["a starts, normal", "a ends", "b starts, normal", "b ends"]);
  });

  it("gives no file of a short run a low priority", async () => {
    const { normal, low } = await runAll(named("computing", 50), named("other", MIN_WAITING_FOR_LOW));
    assert.deepEqual([normal.length, low], [50 + MIN_WAITING_FOR_LOW, []]);
  });
});
