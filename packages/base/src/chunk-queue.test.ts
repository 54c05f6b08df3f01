import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { concatBytes, equalBytes } from "./bytes.ts";
import { ChunkQueue } from "./chunk-queue.ts";

describe("base/chunk-queue", () => {
  it("returns the bytes in order, and writes neither to pushed chunks nor to returned ones", () =>
    withSeed("chunk-queue", ({ prng }) => {
      const socket = Uint8Array.from({ length: 1_000 }, () => prng.below(256));
      const original = socket.slice();
      for (const readChance of [0.01, 0.3, 0.7]) {
        const [queue, pushed, taken] = [new ChunkQueue(), [], []];
        let bytes = 0;
        for (let i = 0; i < 1_000; i++) {
          if (prng.chance(readChance) && bytes > 0) {
            const chunk = queue.shift();
            taken.push(chunk.subarray(0, prng.below(2 * chunk.length)));
            queue.unshift(chunk.subarray(taken.at(-1).length));
            bytes -= taken.at(-1).length;
          } else {
            pushed.push(socket.subarray(prng.below(700)).subarray(0, prng.below(prng.pick([3, 260]))));
            queue.push(pushed.at(-1));
            bytes += pushed.at(-1).length;
          }
          assert.equal(queue.byteLength, bytes);
        }
        assert.ok(equalBytes(concatBytes([...taken, queue.takeAll()]), concatBytes(pushed)));
        assert.ok(equalBytes(socket, original));
      }
    }));

  it("copies neither large chunks nor a small one between them", () => {
    const chunks = [5, 100, 256, 5, 65_536].map((length) => new Uint8Array(length));
    const queue = new ChunkQueue();
    for (const chunk of chunks) queue.push(chunk);
    for (const chunk of chunks) assert.equal(queue.shift(), chunk);
  });
});
