import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Entry, MessageType, newConfChange, newEntry, newHardState, newMessage } from "@quorate/proto";
import { RawMember, raftError, storageWith } from "@quorate/testkit";
import { entriesSize } from "./entries.ts";
import { MemoryStorage } from "./memory-storage.ts";

const T = MessageType;
const payload = (size: number): Uint8Array => new Uint8Array(size);

/** A storage that ignores the size limit. */
class UnlimitedStorage extends MemoryStorage {
  override entries(lo: number, hi: number): Entry[] {
    return super.entries(lo, hi, Number.POSITIVE_INFINITY);
  }
}

/** A leader of (1 2) whose peer does not respond. */
function partitionedLeader(maxUncommittedEntriesSize: number): RawMember {
  return RawMember.leader({ voters: [1n, 2n], maxUncommittedEntriesSize });
}

const isDropped = raftError(
  "ProposalDropped",
  "raft proposal dropped: too much is waiting to be applied (maxUncommittedEntriesSize)",
);

describe("raft/raw-node-limits", () => {
  it("returns committed entries one at a time when maxSizePerMsg is 0", () => {
    const member = RawMember.leader({ maxSizePerMsg: 0 });
    for (let i = 0; i < 3; i++) member.raw.propose(payload(10));
    const pages = member.settle().map(({ committedEntries }) => committedEntries.length);
    assert.deepEqual(
      pages.filter((n) => n > 0),
      [1, 1, 1],
    );
  });

  it("returns each committed entry exactly once, in pages of the configured size", () => {
    for (const limit of [1, 60, 100, 1000]) {
      const member = RawMember.leader({ maxCommittedSizePerReady: limit });
      for (let i = 0; i < 20; i++) member.raw.propose(payload(i * 3));
      for (const { committedEntries } of member.settle()) {
        assert.ok(committedEntries.length <= 1 || entriesSize(committedEntries) <= limit);
      }
      assert.deepEqual(
        member.applied.map(({ index }) => index),
        Array.from({ length: 21 }, (_, i) => i + 1),
      );
    }
  });

  it("neither lowers the commit index nor skips entries after a restart with a storage that ignores size limits", () => {
    const storage = new UnlimitedStorage();
    storage.applySnapshot(storageWith([1n]).snapshot());
    const entries = Array.from({ length: 10 }, (_, i) => newEntry({ term: 1, index: i + 1, data: payload(1) }));
    storage.append(entries);
    storage.setHardState(newHardState({ term: 1, vote: 1n, commit: 9 }));
    const member = new RawMember({ storage, maxSizePerMsg: entriesSize(entries.slice(0, 9)) - 1 });
    let commit = 9;
    for (const { hardState } of member.settle()) {
      if (hardState === undefined) continue;
      assert.ok(hardState.commit >= commit);
      commit = hardState.commit;
    }
    assert.equal(member.raw.basicStatus().applied, 9);
    member.raw.campaign();
    member.settle();
    member.raw.propose(payload(1));
    member.settle();
    assert.deepEqual(
      member.applied.map(({ index }) => index),
      Array.from({ length: 12 }, (_, i) => i + 1),
    );
  });

  it("counts entries that are being applied against the page size when storage writes are asynchronous", () => {
    const member = RawMember.leader({ maxCommittedSizePerReady: 50, asyncStorageWrites: true });
    for (let i = 0; i < 4; i++) member.raw.propose(payload(30));
    const { raw, storage } = member;
    const append = raw.ready().messages.find(({ type }) => type === T.MsgStorageAppend);
    storage.append(append?.entries ?? []);
    for (const response of append?.responses ?? []) raw.step(response);
    const taken: number[][] = [];
    const apply = (): ReturnType<typeof newMessage> | undefined => {
      const job = raw.ready().messages.find(({ type }) => type === T.MsgStorageApply);
      if (job !== undefined) taken.push(job.entries.map(({ index }) => index));
      return job;
    };
    const first = apply();
    assert.equal(apply(), undefined, "the page is full until it is acknowledged");
    for (const response of first?.responses ?? []) raw.step(response);
    apply();
    assert.deepEqual(taken, [[2], [3]]);
  });

  it("keeps appends to a lagging member within the size limit, except for single large entries", () => {
    const limit = 2048;
    const member = new RawMember({ voters: [1n, 2n], maxSizePerMsg: limit });
    member.raw.campaign();
    member.settle();
    member.raw.step(newMessage({ type: T.MsgVoteResp, from: 2n, to: 1n, term: 1 }));
    for (let i = 0; i < 50; i++) member.raw.propose(payload(i === 25 ? 3 * limit : 500));
    member.settle();
    member.take();
    member.acknowledge(2n, 1);
    const appends = member.take().filter(({ type, entries }) => type === T.MsgApp && entries.length > 0);
    assert.deepEqual(
      appends.flatMap(({ entries }) => entries.map(({ index }) => index)),
      Array.from({ length: 50 }, (_, i) => i + 2),
    );
    for (const { entries } of appends) assert.ok(entries.length === 1 || entriesSize(entries) <= limit);
    assert.equal(appends.filter(({ entries }) => entriesSize(entries) > limit).length, 1);
  });

  it("drops proposals beyond the limit on uncommitted payload, and accepts them once it was applied", () => {
    const member = partitionedLeader(100);
    for (let i = 0; i < 4; i++) member.raw.propose(payload(25));
    assert.throws(() => member.raw.propose(payload(1)), isDropped);
    assert.ok(
      member.lines.includes(
        "WARN 1 appending new entries to log would exceed uncommitted entry size limit; dropping proposal",
      ),
    );
    member.raw.propose(payload(0));
    member.settle();
    member.acknowledge(2n);
    member.raw.propose(payload(100));
    assert.throws(() => member.raw.propose(payload(1)), isDropped);
  });

  it("accepts one proposal of any size while nothing is uncommitted", () => {
    const member = partitionedLeader(100);
    member.raw.propose(payload(5000));
    assert.throws(() => member.raw.propose(payload(1)), isDropped);
    member.settle();
    member.acknowledge(2n);
    member.raw.propose(payload(1));
  });

  it("has no limit on uncommitted payload by default", () => {
    const member = partitionedLeader(0);
    for (let i = 0; i < 100; i++) member.raw.propose(payload(10_000));
    member.settle();
    assert.equal(member.storage.lastIndex(), 101);
  });

  it("starts to count uncommitted payload anew in each term", () => {
    const member = partitionedLeader(100);
    member.raw.propose(payload(100));
    member.settle();
    member.raw.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 2 }));
    member.elect();
    member.raw.propose(payload(100));
    assert.throws(() => member.raw.propose(payload(1)), isDropped);
  });

  it("accepts the retry of a configuration change that was dropped for its size", () => {
    const member = partitionedLeader(20);
    member.acknowledge(2n);
    member.raw.propose(payload(19));
    const change = { kind: "v1", change: newConfChange({ nodeId: 3n, context: payload(50) }) } as const;
    assert.throws(() => member.raw.proposeConfChange(change), isDropped);
    member.settle();
    member.acknowledge(2n);
    member.raw.proposeConfChange(change);
    member.settle();
    member.acknowledge(2n);
    assert.deepEqual(
      member.confStates.map(({ voters }) => voters),
      [[1n, 2n, 3n]],
    );
    assert.ok(!member.lines.some((line) => line.includes("ignoring conf change")));
  });
});
