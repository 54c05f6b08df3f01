import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { labMemory } from "@quorate/api/testing";
import { MemoryGuard } from "./memory-guard.ts";

const LIMIT_BYTES = 2 ** 30;
const logger = { info() {}, warn() {}, error() {} };

describe("control/memory guard", () => {
  it("refuses no writes because of a leak, until the data would not fit beside it", () => {
    const clients = labMemory().memory;
    let dataBytes = 0.25 * LIMIT_BYTES;
    const sample = () => ({
      heap: { usedBytes: dataBytes + clients.held.heap, dataBytes, limitBytes: LIMIT_BYTES },
      process: { usedBytes: 0, dataBytes, limitBytes: 8 * LIMIT_BYTES },
    });
    const guard = new MemoryGuard({ sample, collectGarbage() {} }, { now: () => 0, logger }, clients);
    const levelAt = (share) => {
      dataBytes = share * LIMIT_BYTES;
      guard.tick();
      guard.tick();
      return guard.level;
    };
    assert.equal(levelAt(0.25), "ok");
    while (clients.open({ user: "leaker", address: "" }, "streams") !== undefined);
    assert.ok(clients.held.heap > 0.2 * LIMIT_BYTES);
    assert.deepEqual([0.25, 0.38, 0.45, 0.52].map(levelAt), ["ok", "ok", "high", "exhausted"]);
  });
});
