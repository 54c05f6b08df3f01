import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Semaphore } from "./semaphore.ts";

describe("fronts/calls/semaphore", () => {
  it("grants what fits, and the rest in order of arrival", () => {
    const semaphore = new Semaphore(100);
    const granted = [];
    const acquire = (name, weight) => semaphore.acquire(weight, () => granted.push(name));
    const [a, b, c, d, e] = [acquire("a", 60), acquire("b", 40), acquire("c", 50), acquire("d", 10), acquire("e", 500)];
    assert.deepEqual(
      [a, b, c, d, e].map(({ isGranted }) => isGranted),
      [true, true, false, false, false],
    );
    semaphore.release(b);
    semaphore.release(b);
    assert.deepEqual(granted, [], "nobody passes an earlier waiter");
    semaphore.release(a);
    assert.deepEqual(granted, ["c", "d"]);
    semaphore.release(c);
    semaphore.release(d);
    assert.deepEqual(granted, ["c", "d", "e"], "any weight is granted when nothing is held");
  });

  it("removes waiters that cancel", () => {
    const semaphore = new Semaphore(100);
    const granted = [];
    const first = semaphore.acquire(100, () => {});
    const second = semaphore.acquire(90, () => granted.push("second"));
    semaphore.acquire(20, () => granted.push("third"));
    semaphore.release(second);
    semaphore.release(first);
    assert.deepEqual(granted, ["third"]);
    assert.equal(semaphore.acquire(80, () => {}).isGranted, true);
  });

  it("grants to any number of waiters that release at once", () => {
    const semaphore = new Semaphore(1);
    const permits = Array.from({ length: 50_000 }, (_, i) => semaphore.acquire(1, () => semaphore.release(permits[i])));
    semaphore.release(permits[0]);
    assert.equal(semaphore.hasWaiters, false);
  });
});
