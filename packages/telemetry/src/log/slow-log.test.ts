import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createLogger } from "./logger.ts";
import { SlowLog } from "./slow-log.ts";

function lab(limits: { readonly applyMs: number; readonly unaryMs: number }): {
  slow: SlowLog;
  lines: () => object[];
} {
  const written: string[] = [];
  const sink = { write: (line: string) => void written.push(line) };
  const logger = createLogger({ level: "info", format: "json" }, { sink, wallMs: () => 0 });
  const lines = (): object[] =>
    written.map((line) => {
      const { level, ts, caller, ...rest } = JSON.parse(line) as Record<string, unknown>;
      assert.deepEqual([level, caller, typeof ts], ["warn", "server", "string"]);
      return rest;
    });
  return { slow: new SlowLog(limits, logger), lines };
}

describe("telemetry/log/slow-log", () => {
  it("logs a slow put during a flood of calls that wait for a lock", () => {
    const { slow, lines } = lab({ applyMs: 100, unaryMs: 300 });
    for (let i = 0; i < 100; i++) slow.callHandled("/v3lockpb.Lock/Lock", 400, 0);
    slow.callHandled("/etcdserverpb.KV/Put", 400, 0);
    assert.deepEqual([lines().length, lines().at(-1)["response type"]], [11, "/etcdserverpb.KV/Put"]);
  });

  it("warns only about work that exceeds its threshold", () => {
    const { slow, lines } = lab({ applyMs: 100, unaryMs: 300 });
    assert.equal(slow.applied(5, 100, 0), false);
    assert.equal(slow.applied(7, 150.5, 0), true);
    slow.callHandled("/etcdserverpb.KV/Put", 300, 0);
    slow.callHandled("/etcdserverpb.KV/Put", 301, 0);
    slow.synced(1_000, 0);
    slow.synced(1_250, 0);
    assert.deepEqual(lines(), [
      { msg: "apply request took too long", took: "150.5ms", "expected-duration": "100ms", entries: 7 },
      { msg: "request stats", "time spent": "301ms", "response type": "/etcdserverpb.KV/Put" },
      { msg: "slow fdatasync", took: "1.25s", "expected-duration": "1s" },
    ]);
  });

  it("suppresses and counts excess lines, and still reports the work as slow", () => {
    const { slow, lines } = lab({ applyMs: 1, unaryMs: 1 });
    for (let i = 0; i < 100; i++) assert.equal(slow.applied(1, 2, i), true);
    slow.applied(1, 2, 1_000);
    assert.equal(lines().length, 11);
    assert.equal((lines()[10] as { suppressed: number }).suppressed, 90);
  });
});
