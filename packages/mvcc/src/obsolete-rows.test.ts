import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import { encodeKeyValue, newKeyValue } from "@quorate/proto";
import { withSeed } from "@quorate/testkit";
import { ObsoleteRows } from "./obsolete-rows.ts";
import { encodeRevision } from "./revision.ts";
import { TreeIndex } from "./tree-index.ts";

describe("mvcc/obsolete-rows", () => {
  for (const [puts, hotShare] of [
    [2_000, 0],
    [110_000, 0.99],
  ] as const) {
    it(`names exactly the overwritten ones of ${puts} puts, with ${hotShare} of them on one key`, () => {
      withSeed("obsolete-rows", ({ prng }) => {
        const index = new TreeIndex();
        const history = Array.from({ length: puts }, (_, i) => ({
          key: prng.chance(hotShare) ? "hot" : `k${prng.below(500)}`,
          main: 2 ** 32 - 1_000 + i,
          sub: prng.below(300),
        }));
        for (const { key, main, sub } of history) index.put(key, main, sub);
        const compacted = history.slice(0, -100);
        const newest = new Map(compacted.map((put) => [put.key, put]));
        const obsolete = new ObsoleteRows(index, compacted.at(-1)!.main);
        while (!obsolete.prepare(7));
        for (const put of compacted) {
          const row = encodeKeyValue(newKeyValue({ key: bytesFromLatin1(put.key) }));
          assert.equal(obsolete.has(encodeRevision(put), row), newest.get(put.key) !== put);
        }
      });
    });
  }
});
