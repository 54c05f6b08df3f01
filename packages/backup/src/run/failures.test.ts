import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StallError, TaskFailures } from "./failures.ts";

describe("backup/failures", () => {
  it("backs off and logs once a minute, also if the task does some work between its failures", () => {
    const task = new TaskFailures(1_000);
    const failAt = (ms: number): string => {
      const { retryMs, shouldReport } = task.failed(new Error("no"), ms);
      return `${retryMs} ${shouldReport} ${task.worked()}`;
    };
    assert.deepEqual([0, 300, 900, 2_000, 7_000].map(failAt), [
      "250 true true",
      "500 false false",
      "1000 false false",
      "1000 false false",
      "250 true true",
    ]);
    const reports = [8_000, 60_000, 67_000].map((ms) => task.failed(new Error("no"), ms).shouldReport);
    assert.deepEqual([reports, task.total], [[false, false, true], 8]);
  });

  it("logs another cause at once, up to a bound", () => {
    const task = new TaskFailures(1_000);
    const messages = ["1.5 MB free", "2 MB free", "a", "3 MB free", "b", "c", "d", "e"];
    const logged = messages.filter((message) => task.failed(new Error(message), 0).shouldReport);
    assert.deepEqual(logged, ["1.5 MB free", "a", "b", "c", "d"]);
  });

  it("counts an interruption that follows another soon, or without any work in between", () => {
    const task = new TaskFailures(1_000);
    const afterWork = (ms: number): boolean => {
      task.worked();
      return task.interrupted(ms);
    };
    assert.deepEqual(
      [afterWork(0), afterWork(9_000), afterWork(9_100), task.interrupted(1e6)],
      [false, false, true, true],
    );
  });

  it("doubles the timeout after each stall, until the task works", () => {
    const task = new TaskFailures(1_000);
    for (const error of [new StallError(), new Error("no"), new StallError()]) task.failed(error, 0);
    assert.equal(task.stallTimeoutMs(30), 120);
    for (let i = 0; i < 40; i++) task.failed(new StallError(), 0);
    assert.equal(task.stallTimeoutMs(30), 86_400_000);
    task.worked();
    assert.equal(task.stallTimeoutMs(30), 30);
  });
});
