import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { withSeed } from "@quorate/testkit";
import { encodeRevision } from "./revision.ts";
import { RowReader } from "./row-reader.ts";

describe("mvcc/row-reader", () => {
  it("gives each revision its own row, kept or not, also when more are read than have room", () => {
    withSeed("row-reader", ({ prng }) => {
      const backend = new MemoryBackend();
      const revisions = Array.from({ length: 20_000 }, (_, i) => ({ main: 1 + Math.floor(i / 150), sub: i % 150 }));
      // Some rows are too long to be kept.
      const rowOf = ({ main, sub }) => new Uint8Array(sub % 7 === 0 ? 2_000 : 1_000).fill((main + sub) % 251);
      for (const revision of revisions) backend.put("key", encodeRevision(revision), rowOf(revision));
      const reader = new RowReader(backend);
      for (let i = 0; i < 30_000; i++) {
        const revision = revisions[prng.below(revisions.length)];
        const { main, sub } = revision;
        assert.deepEqual(i % 3 === 0 ? reader.get(main, sub) : reader.borrow(main, sub, i % 3 === 1), rowOf(revision));
      }
    });
  });

  it("says that a row is missing", () => {
    assert.throws(() => new RowReader(new MemoryBackend()).get(5, 1), { code: "Corrupt", message: /revision 5\/1/ });
  });
});
