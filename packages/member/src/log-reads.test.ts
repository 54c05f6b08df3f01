import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Trio } from "./testing/trio.ts";

const VALUE = 20_000;
const OPTIONS = { maxRequestBytes: 2 * VALUE, snapshotCatchUpEntries: 1_000, residentLogBytes: 3 * VALUE };

/** Member 3 misses 50 puts, and is back. */
function withLaggingFollower() {
  const trio = new Trio(OPTIONS);
  trio.down.add(3n);
  trio.run(1n, { kind: "unreachable", id: 3n });
  trio.tick(25);
  for (let i = 0; i < 50; i++) trio.put(VALUE);
  trio.tick();
  trio.down.clear();
  return trio;
}

const appliedAt = (trio: Trio, id: bigint) => trio.get(id).member.appliedIndex;

describe("member/log-reads", () => {
  it("keeps a short tail in memory, and reads nothing while the followers keep up", () => {
    const trio = new Trio(OPTIONS);
    for (let i = 0; i < 50; i++) {
      trio.put(VALUE);
      trio.tick();
      for (const id of [1n, 2n, 3n]) assert.ok(trio.get(id).member.logBytes <= 3 * VALUE);
    }
    const { member } = trio.get(1n);
    assert.equal(member.logBounds.first, 1);
    assert.equal(member.lastStoredEntries(24).length, 2);
    assert.deepEqual(trio.reads, []);
  });

  it("brings a follower up to date from disk, without waiting for a heartbeat between the reads", () => {
    const trio = withLaggingFollower();
    assert.ok(trio.get(1n).member.logBytes <= 3 * VALUE);
    trio.tick();
    // The probe has no entries, so it waits a moment for an append that has.
    trio.pass(5);
    assert.equal(appliedAt(trio, 3n), appliedAt(trio, 1n));
    assert.equal(trio.reads.length, 12, "48 entries, each read once");
    assert.deepEqual(trio.snapshots, []);
  });

  it("does so as a new leader too", () => {
    const trio = withLaggingFollower();
    trio.down.add(1n);
    trio.tick(40);
    assert.ok(trio.get(2n).member.isLeader);
    assert.equal(appliedAt(trio, 3n), appliedAt(trio, 2n));
    assert.deepEqual(trio.snapshots, []);
  });

  it("takes and sends a snapshot if an entry cannot be read, and reads later entries again", () => {
    const trio = withLaggingFollower();
    trio.canRead = false;
    trio.tick(3);
    assert.equal(trio.reads.length, 1);
    trio.deliverSnapshot()();
    trio.canRead = true;
    trio.down.add(3n);
    trio.run(1n, { kind: "unreachable", id: 3n });
    for (let i = 0; i < 10; i++) trio.put(VALUE);
    trio.tick(25);
    trio.down.clear();
    trio.tick(2);
    assert.equal(trio.get(3n).member.logBounds.last, trio.get(1n).member.logBounds.last);
    assert.ok(trio.reads.length > 1);
    assert.equal(trio.snapshots.length, 1);
  });
});
