import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createLogger } from "./logger.ts";
import { RecentLogs } from "./recent-logs.ts";

describe("telemetry/log/recent-logs", () => {
  it("keeps the latest lines, and forwards all of them", () => {
    const written = [];
    const sink = { write: (line) => written.push(line) };
    const recent = new RecentLogs(createLogger({ level: "debug", format: "json" }, { sink, wallMs: () => 0 }), () => 0);
    const logger = recent.logger.from("here").named("raft");
    logger.debug("a trifle");
    for (let i = 0; i < 1_000; i++) logger.warn(`line ${i}`, { i });
    logger.info("x".repeat(5_000));
    assert.equal(written.length, 1_002);
    assert.match(written[1], /"logger":"raft","caller":"here","msg":"line 0","i":0/);
    const [last, before, ...rest] = recent.describe().trimEnd().split("\n");
    assert.equal(last.length, 2_003);
    assert.match(before, /\twarn\traft\there\tline 999\t\{"i": 999\}$/);
    assert.equal(rest.length, 498);
    assert.equal(logger.enabled("debug"), true);
  });
});
