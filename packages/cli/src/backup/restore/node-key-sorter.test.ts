/** The external sort, with runs so small that it needs many. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { withSeed } from "@quorate/testkit";
import { KeySorter } from "./node-key-sorter.ts";
import type { KeyRecord } from "./node-spool.ts";

describe("cli/backup/key-sorter", () => {
  it("returns the last change of each key in order, without deleted keys", () => {
    withSeed("node-key-sorter", ({ prng }) => {
      for (const changes of [0, 1, 5_000]) {
        const sorter = new KeySorter({ runBytes: prng.pick([5_000, 200_000]) });
        const model = new Map<string, KeyRecord>();
        for (let modRevision = 1; modRevision <= changes; modRevision++) {
          const index = prng.below(1_000);
          const key = `${String.fromCharCode(index % 256)}${index}`.padEnd(index % 100 === 0 ? 40_000 : 0, "\0");
          const value = prng.chance(0.3) ? undefined : { at: 2 ** 40 + modRevision, length: prng.below(3) };
          const record = { key, value, lease: BigInt(prng.below(3) - 1), modRevision };
          sorter.add(record);
          if (value === undefined) model.delete(key);
          else model.set(key, record);
        }
        const expected = [...model.keys()].sort().map((key) => model.get(key));
        assert.deepEqual([...sorter.keys()], expected);
        sorter.close();
      }
    });
  });
});
