import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { CallQueue } from "./call-queue.ts";

describe("fronts/calls/call-queue", () => {
  it("queues calls over the limit and buffers their bodies", () => {
    const queue = new CallQueue(2);
    const seen = [];
    const serve = (name) => {
      const stream = { pause: () => seen.push(`${name} paused`), resume: () => seen.push(`${name} resumed`) };
      return queue.serve(stream, () => {
        seen.push(`${name} open`);
        return {
          data: (chunk) => seen.push(`${name} data ${chunk.length}`),
          end: () => seen.push(`${name} end`),
          drained: () => seen.push(`${name} drained`),
          over: () => seen.push(`${name} over`),
        };
      });
    };
    const [a, , c, d, e] = ["a", "b", "c", "d", "e"].map(serve);
    for (const call of [a, c, e]) call.data(new Uint8Array(3));
    c.end();
    d.over();
    assert.deepEqual(seen.splice(0), ["a open", "b open", "c paused", "d paused", "e paused", "a data 3"]);
    a.over();
    assert.deepEqual(seen.splice(0), ["a over", "c open", "c data 3", "c end", "c resumed"]);
    c.over();
    assert.deepEqual(seen.splice(0), ["c over", "e open", "e data 3", "e resumed"]);
    e.drained();
    assert.deepEqual(seen, ["e drained"]);
  });
});
