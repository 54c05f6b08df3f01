import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runTask, type Task, wait } from "./task.ts";

describe("base/task", () => {
  it("takes synchronous results without growing the stack", () => {
    function* count(): Task<number> {
      let sum = 0;
      for (let i = 0; i < 50_000; i++) sum += yield* wait<number>((done) => done(1));
      return sum;
    }
    const results: number[] = [];
    runTask(count(), (sum) => results.push(sum));
    assert.deepEqual(results, [50_000]);
  });

  it("throws an exception at whoever resumed the task, and never calls back", () => {
    const wakes: (() => void)[] = [];
    function* broken(): Task<void> {
      yield* wait((wake) => wakes.push(wake));
      throw new Error("a bug");
    }
    runTask(broken(), () => assert.fail("it ended"));
    assert.throws(wakes[0]!, /a bug/);
    wakes[0]!();
  });

  it("runs the finally blocks of a cancelled task, and ignores a late callback", () => {
    const wakes: (() => void)[] = [];
    const steps: string[] = [];
    function* waiting(): Task<void> {
      try {
        yield* wait((wake) => wakes.push(wake));
        steps.push("continued");
      } finally {
        steps.push("finally");
      }
    }
    runTask(waiting(), () => steps.push("ended"))();
    wakes[0]!();
    assert.deepEqual(steps, ["finally"]);
  });
});
