import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { TICK_MS } from "../testing/lone-member.ts";
import { Trio } from "../testing/trio.ts";
import { KEEP_LOG_AFTER_SEND_MS } from "./log-retention.ts";

const MB = 1_000_000;
const DEFAULTS = { snapshotCount: 10_000, snapshotCatchUpEntries: 5_000, maxRequestBytes: 1.5 * MB };
const VALUE = 20_000;
/** A snapshot every 5 values; a follower may lag by 40. */
const SMALL = { ...DEFAULTS, snapshotBytes: 5 * VALUE };

/** One put per tick. Returns the peak size of a member's log. */
function write(trio: Trio, count: number, bytes = VALUE, watched = 1n): number {
  let peak = 0;
  for (let i = 0; i < count; i++) {
    const answers = trio.put(bytes);
    trio.tick();
    assert.equal(answers.length, 1);
    peak = Math.max(peak, trio.get(watched).member.logBytes);
  }
  return peak;
}

function stopThird(trio: Trio): void {
  trio.down.add(3n);
  trio.run(1n, { kind: "unreachable", id: 3n });
}

function sendingSnapshot(backendBytes: number, maxLogBytes = 1_000 * MB): Trio {
  const trio = new Trio({ ...SMALL, maxLogBytes });
  trio.get(1n).backendBytes = backendBytes;
  stopThird(trio);
  write(trio, 30);
  trio.down.clear();
  trio.tick();
  assert.equal(trio.snapshots.length, 1);
  return trio;
}

function assertCaughtUp(trio: Trio, snapshots: number): void {
  trio.tick(20);
  assert.equal(trio.get(3n).member.appliedIndex, trio.get(1n).member.appliedIndex);
  assert.equal(trio.snapshots.length, snapshots);
}

describe("member/upkeep/log-retention", () => {
  it("holds less than 40 MB during 600 puts of 1 MB with a follower down, which catches up afterwards", () => {
    const trio = new Trio(DEFAULTS);
    stopThird(trio);
    assert.ok(write(trio, 600, MB) < 40 * MB);
    assert.ok(trio.get(2n).member.logBytes < 40 * MB);
    trio.down.clear();
    trio.tick();
    trio.deliverSnapshot()();
    assertCaughtUp(trio, 1);
  });

  it("keeps the configured number of small entries before a snapshot", () => {
    const trio = new Trio({ snapshotCount: 50, snapshotCatchUpEntries: 30 });
    write(trio, 60, 1);
    assert.equal(trio.get(1n).member.logBounds.first, 21);
  });

  it("serves a stalled follower from the log, up to the lag limit", () => {
    const trio = new Trio(SMALL);
    trio.down.add(3n);
    write(trio, 30);
    trio.down.clear();
    assertCaughtUp(trio, 0);
    trio.down.add(3n);
    assert.ok(write(trio, 100) < 45 * VALUE);
  });

  it("needs one snapshot although transfer and installation take long under load", () => {
    const trio = sendingSnapshot(1_000 * VALUE);
    const long = (1.2 * KEEP_LOG_AFTER_SEND_MS) / TICK_MS;
    write(trio, long);
    const install = trio.deliverSnapshot();
    write(trio, long);
    install();
    assertCaughtUp(trio, 1);
    assert.ok(trio.get(1n).member.logBytes < 10 * VALUE);
  });

  it("bounds the log of a follower that is installing a snapshot", () => {
    const trio = sendingSnapshot(1_000 * VALUE);
    const install = trio.deliverSnapshot();
    // The lag limit, and the megabyte that raft has handed to the apply queue.
    assert.ok(write(trio, 200, VALUE, 3n) < 50 * VALUE + MB);
    install();
    assertCaughtUp(trio, 1);
  });

  it("bounds the log during a transfer that never ends", () => {
    assert.ok(write(sendingSnapshot(20 * VALUE), 200) < 65 * VALUE);
    assert.ok(write(sendingSnapshot(1_000 * VALUE, 50 * VALUE), 200) < 55 * VALUE);
  });

  it("releases the log when the receiver of a snapshot stays down", () => {
    const trio = sendingSnapshot(1_000 * VALUE);
    write(trio, 100);
    stopThird(trio);
    trio.deliverSnapshot();
    trio.tick(KEEP_LOG_AFTER_SEND_MS / TICK_MS + 20);
    assert.ok(trio.get(1n).member.logBytes < 10 * VALUE);
  });
});
