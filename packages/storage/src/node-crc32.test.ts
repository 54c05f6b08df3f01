import assert from "node:assert/strict";
import { it } from "node:test";
import { crc32 as zlibCrc32 } from "node:zlib";
import { withSeed } from "@quorate/testkit";
import { crc32 } from "./node-crc32.ts";

it("storage/node-crc32 agrees with zlib for any length, offset and seed", () => {
  withSeed("node-crc32", ({ prng }) => {
    const memory = Uint8Array.from({ length: 5_000 }, () => prng.below(256));
    let seed = 0;
    for (let i = 0; i < 300; i++) {
      const bytes = memory.subarray(prng.below(64), 64 + prng.below(memory.length));
      const expected = zlibCrc32(bytes, seed);
      assert.equal(crc32(bytes, seed), expected);
      seed = expected;
    }
  });
});
