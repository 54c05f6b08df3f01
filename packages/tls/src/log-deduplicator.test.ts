import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LogDeduplicator } from "./index.ts";

describe("tls/log-deduplicator", () => {
  it("reports a cause once, until it changes, is reset, or was absent for a minute", () => {
    const memory = new LogDeduplicator();
    assert.equal(memory.isNews("a", "expired", 0), true);
    for (let nowMs = 0; nowMs < 200_000; nowMs += 50_000) assert.equal(memory.isNews("a", "expired", nowMs), false);
    assert.equal(memory.isNews("a", "unknown", 150_000), true);
    assert.equal(memory.isNews("b", "expired", 150_000), true);
    memory.forget("a");
    assert.deepEqual([memory.knows("a", 150_000), memory.knows("b", 150_000)], [false, true]);
    assert.equal(memory.isNews("a", "expired", 150_000), true);
    assert.equal(memory.isNews("a", "expired", 210_001), true);
  });

  it("remembers a bounded number of causes", () => {
    const memory = new LogDeduplicator();
    for (let n = 0; n < 1_000; n++) memory.isNews(`peer ${n}`, "away", 0);
    assert.equal(memory.knows("peer 0", 0), false);
    assert.equal(memory.isNews("peer 999", "away", 0), false);
  });
});
