import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { type Entry, newEntry } from "@quorate/proto";
import { snapshotAt } from "@quorate/testkit";
import { entriesSize } from "./entries.ts";
import { RaftLog } from "./log.ts";
import { MemoryStorage } from "./memory-storage.ts";

const NO_LIMIT = Number.POSITIVE_INFINITY;
const entry = (index: number): Entry => newEntry({ index, term: 1, data: new Uint8Array(1000) });
const SIZE = entriesSize([entry(4)]);

/** Entries 4 to 6 after a snapshot at 3: 4 durable, 5 and 6 not; committed up to 5, applied up to 3. */
function log(budget: number = NO_LIMIT): RaftLog {
  const storage = new MemoryStorage();
  storage.applySnapshot(snapshotAt(3, 1));
  const raftLog = new RaftLog(storage, silentLogger, budget);
  raftLog.append([4, 5, 6].map(entry));
  storage.append([entry(4)]);
  raftLog.stableTo({ index: 4, term: 1 });
  raftLog.commitTo(5);
  raftLog.appliedTo(3, 0);
  return raftLog;
}

const indexes = (entries: readonly Entry[]): number[] => entries.map(({ index }) => index);

describe("raft/log-applying", () => {
  it("returns committed entries, and unstable ones only if allowed", () => {
    const raftLog = log();
    assert.deepEqual(indexes(raftLog.nextCommittedEntries(true)), [4, 5]);
    assert.deepEqual(indexes(raftLog.nextCommittedEntries(false)), [4]);
    raftLog.acceptApplying(4, SIZE, false);
    assert.deepEqual(indexes(raftLog.nextCommittedEntries(true)), [5]);
    assert.equal(raftLog.hasNextCommittedEntries(false), false);
    raftLog.acceptApplying(5, SIZE, true);
    assert.equal(raftLog.hasNextCommittedEntries(true), false);
  });

  it("returns no entries while a snapshot is pending", () => {
    const raftLog = log();
    raftLog.restore(snapshotAt(9, 2));
    raftLog.append([newEntry({ index: 10, term: 2 })]);
    raftLog.commitTo(10);
    assert.deepEqual(raftLog.nextCommittedEntries(true), []);
    raftLog.acceptUnstable();
    assert.equal(raftLog.hasNextCommittedEntries(true), false);
    raftLog.stableSnapshotTo(9);
    raftLog.appliedTo(9, 0);
    assert.deepEqual(indexes(raftLog.nextCommittedEntries(true)), [10]);
  });

  it("pauses at the size limit, and resumes when enough was applied", () => {
    for (const [budget, first] of [
      [SIZE - 1, [4]],
      [SIZE, [4]],
      [2 * SIZE - 1, [4]],
      [2 * SIZE, [4, 5]],
    ] as const) {
      const raftLog = log(budget);
      const page = raftLog.nextCommittedEntries(true);
      assert.deepEqual(indexes(page), first, `budget ${budget}`);
      raftLog.acceptApplying(page[page.length - 1]?.index ?? 0, entriesSize(page), true);
      assert.equal(raftLog.hasNextCommittedEntries(true), false);
      assert.equal(raftLog.applyingEntriesPaused, true);
      raftLog.appliedTo(4, SIZE);
      assert.deepEqual(indexes(raftLog.nextCommittedEntries(true)), first.length === 1 ? [5] : []);
    }
  });

  it("pauses if the next entry did not fit, even below the size limit", () => {
    const raftLog = log(2 * SIZE - 1);
    raftLog.acceptApplying(4, SIZE, true);
    assert.equal(raftLog.applyingEntriesPaused, true, "entry 5 was left behind");
    const exact = log(2 * SIZE + 1);
    exact.acceptApplying(5, 2 * SIZE, true);
    assert.equal(exact.applyingEntriesPaused, false, "everything was handed out and one byte is left");
  });

  it("does not pause for an entry that is not appliable yet", () => {
    const raftLog = log(10 * SIZE);
    raftLog.acceptApplying(4, SIZE, false);
    assert.equal(raftLog.applyingEntriesPaused, false, "entry 5 is not durable, so it could not be handed out");
  });

  it("does not let the applying size go below 0", () => {
    const raftLog = log(SIZE);
    raftLog.acceptApplying(4, SIZE, true);
    raftLog.appliedTo(4, 10 * SIZE);
    assert.equal(raftLog.applyingEntriesPaused, false);
    raftLog.acceptApplying(5, SIZE, true);
    assert.equal(raftLog.applyingEntriesPaused, true);
  });

  it("moves applied and applying only forward, and never beyond the commit index", () => {
    const raftLog = log();
    raftLog.acceptApplying(5, 2 * SIZE, true);
    raftLog.appliedTo(4, SIZE);
    assert.deepEqual([raftLog.applied, raftLog.applying], [4, 5]);
    raftLog.appliedTo(5, SIZE);
    assert.deepEqual([raftLog.applied, raftLog.applying], [5, 5]);
    assert.throws(() => raftLog.appliedTo(4, 0), /applied\(4\) is out of range \[prevApplied\(5\), committed\(5\)\]/);
    assert.throws(() => raftLog.appliedTo(6, 0), /applied\(6\) is out of range/);
    assert.throws(
      () => raftLog.acceptApplying(6, 0, true),
      /applying\(6\) is out of range \[prevApplying\(5\), committed\(5\)\]/,
    );
  });

  it("advances applying along with applied", () => {
    const raftLog = log();
    raftLog.appliedTo(5, 0);
    assert.deepEqual([raftLog.applied, raftLog.applying], [5, 5]);
  });

  it("returns for saving only the entries that are not in progress", () => {
    const raftLog = log();
    const entries = raftLog.nextUnstableEntries();
    assert.deepEqual(indexes(entries), [5, 6]);
    raftLog.acceptUnstable();
    assert.deepEqual([raftLog.hasNextUnstableEntries(), raftLog.hasNextOrInProgressUnstableEntries()], [false, true]);
    (raftLog.storage as MemoryStorage).append(entries);
    raftLog.stableTo({ index: 6, term: 1 });
    assert.equal(raftLog.hasNextOrInProgressUnstableEntries(), false);
  });
});
