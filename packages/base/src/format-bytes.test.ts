import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { formatBytes } from "./format-bytes.ts";

describe("base/format-bytes", () => {
  it("writes sizes as Go's humanize does", () => {
    const texts = [0, 9, 10, 999, 1_000, 1_550, 24_576, 999_999, 16_801_792, 1_307_717_632].map(formatBytes);
    assert.deepEqual(texts, ["0 B", "9 B", "10 B", "999 B", "1.0 kB", "1.6 kB", "25 kB", "1000 kB", "17 MB", "1.3 GB"]);
  });
});
