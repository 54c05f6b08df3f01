import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { DONE, ignore, operationOf, perform, race, Waiters } from "./task.ts";

const atOnce = (done) => {
  done({ value: 1 });
  return ignore;
};

describe("client/task", () => {
  it("uses no stack for operations that end synchronously", () => {
    function* sum() {
      let total = 0;
      for (let i = 0; i < 100_000; i++) total += yield* perform(atOnce);
      return total;
    }
    const results = [];
    operationOf(sum())((result) => results.push(result));
    assert.deepEqual(results, [{ value: 100_000 }]);
  });

  it("cancels the current operation, runs finally blocks from the inside out, and reports nothing", () => {
    const log = [];
    function* nested(depth) {
      try {
        yield* depth === 0 ? perform(() => () => log.push("cancelled")) : nested(depth - 1);
        log.push("continued");
      } finally {
        log.push(depth);
      }
    }
    operationOf(nested(1))(() => log.push("done"))();
    assert.deepEqual(log, ["cancelled", 0, 1]);
  });

  it("can be cancelled by its own code", () => {
    const [event, log] = [new Waiters(), []];
    function* task() {
      try {
        yield event.next;
        cancel();
        yield () => log.push("started");
      } finally {
        log.push("finally");
      }
    }
    const cancel = operationOf(task())(() => log.push("done"));
    event.wake(DONE);
    assert.deepEqual(log, ["finally"]);
  });

  it("reports an exception of an operation as Internal, after the finally blocks", () => {
    const log = [];
    function* task() {
      try {
        yield () => assert.fail("broken");
      } finally {
        log.push("finally");
      }
    }
    operationOf(task())(({ error }) => log.push(`${error.code} ${error.message}`));
    assert.deepEqual(log, ["finally", "Internal broken"]);
  });

  it("ends a race with its first operation, cancels earlier ones and starts no later one", () => {
    const log = [];
    race(
      () => () => log.push("cancelled"),
      atOnce,
      () => log.push("started"),
    )(({ value }) => log.push(value));
    assert.deepEqual(log, ["cancelled", 1]);
  });
});
