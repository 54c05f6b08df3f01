import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AlarmType } from "@quorate/proto";
import { createLogger } from "@quorate/telemetry";
import { TickLog } from "./tick-log.ts";

function lab() {
  const written = [];
  const logger = createLogger(
    { level: "info", format: "json" },
    { sink: { write: (line) => void written.push(JSON.parse(line)) }, wallMs: () => 0 },
  );
  const lines = new TickLog(100, logger);
  const usual = { isLeader: true, hasPeers: true, slowReads: 0, alarms: [] };
  const tick = (nowMs, changes = {}) => lines.ticked({ nowMs, ...usual, ...changes });
  return { tick, messages: () => written.splice(0).map(({ msg }) => msg), written };
}

describe("server/observe/logs/tick-log", () => {
  it("logs and counts a leader's late heartbeats", () => {
    const { tick, written } = lab();
    assert.deepEqual([tick(0), tick(200), tick(500)], [false, false, true]);
    assert.equal(
      written[0].msg,
      "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk",
    );
    assert.equal(written[0]["exceeded-duration"], "100ms");
    assert.match(written[0].hint, /CPU/);
    assert.equal(tick(800), true);
    assert.equal(written.length, 1, "one line a second");
    assert.equal(tick(5_000, { isLeader: false }), false);
    assert.equal(tick(9_000), false, "it did not lead all that time");
  });

  it("finds no late heartbeat in a cluster of one, which sends none", () => {
    const { tick, messages } = lab();
    assert.deepEqual([tick(0, { hasPeers: false }), tick(500, { hasPeers: false }), messages()], [false, false, []]);
  });

  it("logs retried read indexes, and raised and disarmed alarms", () => {
    const { tick, messages, written } = lab();
    const alarms = [{ memberID: 0xabcn, alarm: AlarmType.NOSPACE }];
    tick(0);
    tick(50, { alarms });
    assert.deepEqual([written[0].msg, written[0].alarm, written[0].from], ["alarm raised", "NOSPACE", "abc"]);
    messages();
    tick(100, { alarms });
    assert.deepEqual(messages(), []);
    tick(200, { slowReads: 2 });
    tick(300, { slowReads: 2 });
    assert.deepEqual(messages(), ["alarm disarmed", "waiting for ReadIndex response took too long, retrying"]);
  });
});
