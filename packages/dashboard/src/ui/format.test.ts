import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { formatMs, formatSeconds, plural } from "./format.ts";

describe("dashboard/ui/format", () => {
  it("picks a unit, and keeps few digits", () => {
    assert.deepEqual([0, 0.4249, 12.34, 3100].map(formatMs), ["0 ms", "0.42 ms", "12.3 ms", "3.1 s"]);
    assert.deepEqual([0, 59, 250, 3600, 90_000].map(formatSeconds), ["0 s", "59 s", "4 min 10 s", "1 h", "1 d 1 h"]);
    assert.deepEqual([plural(1, "key"), plural(1000, "key")], ["1 key", "1,000 keys"]);
  });
});
