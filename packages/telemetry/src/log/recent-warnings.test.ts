import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createLogger } from "./logger.ts";
import { RecentLogs } from "./recent-logs.ts";
import { RecentWarnings } from "./recent-warnings.ts";
import { SlowLog } from "./slow-log.ts";

const REJECTED = "rejected connection on client endpoint";
const EXPIRED = "tls: failed to verify certificate: x509: certificate has expired or is not yet valid";
/** Returns a different word without digits for each number. */
const word = (n) => `${n}`.replace(/\d/g, (digit) => "ghijklmnop"[digit]);

function member() {
  const clock = { ms: 0 };
  const warnings = new RecentWarnings(() => clock.ms);
  const silent = createLogger({ level: "fatal", format: "json" }, { sink: { write: assert.fail }, wallMs: () => 0 });
  const logger = warnings.tap(silent).named("raft").from("here");
  const recur = (line, fields, everyMs = 1_000) => {
    for (let i = 0; i < 3; i++) {
      clock.ms += everyMs;
      logger.warn(line, fields);
    }
  };
  const shown = () => warnings.list().flatMap(({ isRecurring, message }) => (isRecurring ? message : []));
  return { clock, warnings, logger, recur, shown };
}

describe("telemetry/recent-warnings", () => {
  it("counts an unregistered error at any log level, and keeps the latest details", () => {
    const { clock, warnings, logger } = member();
    logger.info("nothing");
    for (const n of [1, 22, 333]) {
      logger.error(`entry ${n} is odd`, { error: new Error(`at byte ${n}`) });
      clock.ms += 1_000;
    }
    const texts = {
      level: "error",
      kind: "entry * is odd",
      message: "entry 333 is odd",
      details: 'error="at byte 333"',
    };
    assert.deepEqual(warnings.list(), [{ ...texts, count: 3, firstAgeMs: 3_000, lastAgeMs: 1_000, isRecurring: true }]);
  });

  it("counts what the log suppresses, and takes a burst for one event", () => {
    const { warnings, logger, shown } = member();
    const slow = new SlowLog({ applyMs: 1, unaryMs: 1 }, new RecentLogs(logger, () => 0).logger);
    for (let i = 0; i < 50; i++) slow.applied(1, 200, 0);
    assert.deepEqual([warnings.list()[0].count, shown()], [50, []]);
  });

  it("shows only what is recent, frequent and not routine", () => {
    const { clock, warnings, recur, shown } = member();
    recur("rare", {}, 400_000);
    recur("frequent");
    recur("request stats", { "response type": "/v3lockpb.Lock/Lock" });
    recur(REJECTED, { error: "tls: the client hung up in the handshake (remote error: tls: bad certificate)" });
    assert.deepEqual(shown(), ["frequent"]);
    clock.ms += 300_000;
    assert.deepEqual([shown(), warnings.list().length], [[], 4]);
  });

  it("hides what a start or a restart explains, unless it continues", () => {
    const { warnings, logger, clock, recur, shown } = member();
    recur("waiting for the founders");
    warnings.started();
    for (const id of ["a1", "b2", "c3"]) {
      clock.ms += 5_000;
      logger.warn(`peer ${id.repeat(8)} became inactive: closed`);
    }
    recur("cannot reach peer");
    recur("slow fdatasync");
    warnings.recovered();
    assert.deepEqual(shown(), ["slow fdatasync"]);
    recur("cannot reach peer");
    assert.deepEqual(shown(), ["cannot reach peer", "slow fdatasync"]);
  });

  it("keeps an expired certificate and other kinds among the first lines during floods", () => {
    const { warnings, recur } = member();
    recur(REJECTED, { error: EXPIRED });
    recur("slow fdatasync");
    for (let i = 0; i < 300; i++) {
      recur(REJECTED, { "remote-addr": `10.0.0.${i}`, error: `tls: ${word(i)}` }, 1);
      recur(`refused a message from ${(i * 7919).toString(16)}1: ${word(i)}`, {}, 1);
    }
    const first = warnings
      .list()
      .slice(0, 2)
      .map(({ message, details }) => details || message);
    assert.deepEqual(first.sort(), [`error=${EXPIRED}`, "slow fdatasync"]);
    assert.equal(warnings.list().length, 3 + 16);
  });

  it("shows more causes than it can keep, when they take turns", () => {
    const { warnings, logger, clock, recur, shown } = member();
    for (let i = 0; i < 3 * 40; i++) logger.warn("failed login", { "remote-addr": "a", user: word(i % 40) });
    assert.equal(shown().length, 16);
    assert.equal(warnings.list().find(({ details }) => details.startsWith("various causes")).count, 3 * 25);
    clock.ms += 300_000;
    recur("failed login", { user: "ann" });
    assert.deepEqual([warnings.list()[0].details, warnings.list().length], ["user=ann", 16]);
  });

  it("counts each episode from its own beginning", () => {
    const { warnings, clock, recur } = member();
    const after = (pauseMs) => {
      clock.ms += pauseMs;
      recur("cannot reach peer");
      return warnings.list().flatMap(({ count, firstAgeMs }) => [count, firstAgeMs]);
    };
    after(0);
    warnings.recovered();
    assert.deepEqual(after(0), [6, 5_000], "another peer has returned, and this outage continues");
    warnings.recovered();
    assert.deepEqual(after(20_000), [3, 2_000]);
    assert.deepEqual(after(600_000), [3, 2_000]);
  });

  it("hides the repeated restarts of a peer, but not a link that falls silent", () => {
    const { warnings, logger, clock, shown } = member();
    const lines = ["the stream it dialled ended", "aborted", "nothing was received for too long"].map(
      (why) => `peer 438a9e7013c651bb became inactive: ${why}`,
    );
    for (const line of [...lines, ...lines, ...lines]) {
      clock.ms += 10_000;
      logger.warn(line);
      warnings.recovered();
    }
    assert.deepEqual(shown(), [lines[2]]);
  });

  it("bounds the kinds and the texts, and reveals no password", () => {
    const { warnings, logger } = member();
    const long = `http://ann:${"secret".repeat(999)}@host/${"😀".repeat(999)}`;
    for (let i = 0; i < 200; i++)
      logger.warn(`${word(i)} ${long}`, { url: "http://ann:secret@host", a: long, b: long });
    assert.equal(warnings.list().length, 64);
    for (const { kind, message, details } of warnings.list()) {
      const text = kind + message + details;
      assert.ok(text.length < 900 && !text.includes("secret") && text.isWellFormed(), text);
    }
  });
});
