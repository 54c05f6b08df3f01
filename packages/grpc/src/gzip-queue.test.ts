import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { GzipQueue } from "./gzip-queue.ts";

describe("grpc/gzip-queue", () => {
  it("lets another connection pass, and never begins the jobs of calls that have ended", () => {
    const begun = [];
    const gzip = { inflate: ([id], _, done) => begun.push({ id, done }), deflate: assert.fail };
    const [busy, other] = [new GzipQueue(gzip), new GzipQueue(gzip)];
    const drops = Array.from({ length: 100 }, (_, id) => busy.inflate(Uint8Array.of(id), 1, () => {}));
    other.inflate(Uint8Array.of(200), 1, () => {});
    assert.equal(drops.slice(0, 99).filter((drop) => drop()).length, 97);
    for (const { done } of begun) done(new Uint8Array());
    assert.deepEqual(
      begun.map(({ id }) => id),
      [0, 1, 200, 99],
    );
  });
});
