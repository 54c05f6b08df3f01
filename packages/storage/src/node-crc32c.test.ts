import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { crc32c, crc32cOfView } from "@quorate/base";
import { loadNativeCrc32c, useNativeCrc32c } from "./node-crc32c.ts";

describe("storage/node-crc32c", () => {
  it("computes the same checksums as the JavaScript version", () => {
    const bytes = Uint8Array.from({ length: 70_000 }, (_, i) => (i * i) >>> 3).subarray(1);
    const view = new DataView(bytes.buffer, 1);
    const cases = [0, 1, 0xffff_ffff].flatMap((seed) =>
      [3, 18, 300, 1_027, 69_999].map((end) => [seed, 3, end] as const),
    );
    const expected = cases.map((args) => crc32c(bytes, ...args));
    assert.notEqual(loadNativeCrc32c(), undefined);
    useNativeCrc32c();
    assert.deepEqual(
      cases.map((args) => crc32c(bytes, ...args)),
      expected,
    );
    assert.deepEqual(
      cases.map((args) => crc32cOfView(view, ...args)),
      expected,
    );
  });
});
