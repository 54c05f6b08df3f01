import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newEntry } from "@quorate/proto";
import { LONE_ID, LoneMember, PEER, put, receive, TICK_MS } from "../testing/lone-member.ts";

/** Lets time pass, and returns the commit indexes that were synced without entries. */
function syncedWithin(lone: LoneMember, ms: number, disk: "works" | "hangs" = "works"): number[] {
  const synced = [];
  for (let left = ms; left > 0; left -= TICK_MS) {
    lone.nowMs += TICK_MS;
    for (const { mustSync, entries, hardState } of lone.step({ kind: "tick" }).appends)
      if (mustSync && entries.length === 0) synced.push(hardState.commit);
    if (disk === "works") lone.settle();
  }
  return synced;
}

function leaderAfterPut(): LoneMember {
  const lone = new LoneMember().elect();
  lone.pass(5_000);
  lone.ask(put("v"));
  return lone;
}

function follower(): LoneMember {
  const lone = new LoneMember({ electionTicks: 1_000 }, [LONE_ID, PEER]);
  lone.settle();
  return lone;
}

function append(index: number, commit: number) {
  const entries = [newEntry({ index, term: 2 })];
  return receive({
    type: MessageType.MsgApp,
    term: 2,
    logTerm: index === 3 ? 1 : 2,
    index: index - 1,
    entries,
    commit,
  });
}

describe("member/upkeep/commit-sync", () => {
  it("syncs the commit index once, a second after the last write", () => {
    const lone = leaderAfterPut();
    assert.deepEqual(syncedWithin(lone, 1_000), []);
    assert.deepEqual(syncedWithin(lone, TICK_MS), [lone.member.commitIndex]);
    assert.deepEqual(syncedWithin(lone, 60_000), []);
    assert.equal(lone.step({ kind: "tick" }).stepAgainMs, undefined);
  });

  it("adds no sync while appends carry the commit index", () => {
    const lone = leaderAfterPut();
    for (let i = 0; i < 5; i++) {
      assert.deepEqual(syncedWithin(lone, 900), []);
      lone.ask(put("v"));
    }
  });

  it("syncs a commit index that came with its own entry, which the WAL holds back", () => {
    const lone = follower();
    lone.settle(append(3, 3));
    assert.deepEqual(syncedWithin(lone, 5_000), [3]);
  });

  it("never syncs a commit index beyond the synced entries", () => {
    const lone = follower();
    lone.step(append(3, 3));
    const first = lone.pending.splice(0);
    lone.step(append(4, 4));
    lone.step(...first.map((done) => ({ kind: "appended", append: done })));
    assert.equal(lone.member.appliedIndex, 3);
    assert.deepEqual(syncedWithin(lone, 5_000, "hangs"), []);
    assert.deepEqual(syncedWithin(lone, 5_000), [4]);
  });

  it("waits while the disk is full", () => {
    const lone = leaderAfterPut();
    lone.settle({ kind: "disk", space: "full" });
    assert.deepEqual(syncedWithin(lone, 5_000), []);
    lone.settle({ kind: "disk", space: "enough" });
    assert.deepEqual(syncedWithin(lone, 5_000), [lone.member.commitIndex]);
  });
});
