import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { markAt } from "../testing/samples.ts";
import { MarkQueue } from "./marks.ts";

function queueOf(...marks: (readonly [revision: number, sentMs: number])[]): MarkQueue {
  const queue = new MarkQueue();
  for (const [revision, sentMs] of marks) queue.add(markAt(revision, sentMs));
  return queue;
}

function taken(queue: MarkQueue, revision: number, isFinal = false): number[] {
  return queue.take(revision, isFinal).marks.map(({ sentMs }) => sentMs);
}

describe("backup/marks", () => {
  it("holds a mark back until the log has its revision", () => {
    const queue = queueOf([5, 0], [9, 500]);
    assert.deepEqual(queue.take(4, true), { marks: [], newest: undefined });
    assert.deepEqual([taken(queue, 8), taken(queue, 9)], [[0], [500]]);
  });

  it("writes few marks of an idle cluster, but counts the others as progress", () => {
    const { marks, newest } = queueOf([5, 0], [5, 500], [5, 5_000], [5, 5_500]).take(5, false);
    assert.deepEqual([marks, newest], [[markAt(5, 0), markAt(5, 5_000)], markAt(5, 5_500)]);
  });

  it("writes the last idle mark before a change, and at the end", () => {
    assert.deepEqual(taken(queueOf([5, 0], [5, 500], [5, 1_000], [6, 1_500]), 6), [0, 1_000, 1_500]);
    assert.deepEqual(taken(queueOf([5, 0], [5, 500], [5, 1_000]), 6), [0, 1_000]);
    assert.deepEqual(taken(queueOf([5, 0], [5, 500], [5, 1_000]), 5, true), [0, 1_000]);
  });
});
