import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  type Entry,
  MessageType,
  newConfState,
  newEntry,
  newHardState,
  newMessage,
  newSnapshot,
  newSnapshotMetadata,
} from "@quorate/proto";
import { StateType } from "@quorate/raft";
import { CrashDisk } from "./raft-cluster-disk.ts";
import { encodeState, nextState, Oracle, SafetyViolation } from "./raft-cluster-oracle.ts";

const entry = (term: number, index: number, text = ""): Entry =>
  newEntry({ term, index, data: new TextEncoder().encode(text) });
const voters = (...ids: bigint[]): ReturnType<typeof newConfState> => newConfState({ voters: ids });
const oracle = (): Oracle => new Oracle([{ index: 0, confState: voters(1n, 2n, 3n) }], true);

const status = (term: number, raftState: StateType = StateType.Leader): Parameters<Oracle["sawLeader"]>[1] => ({
  hardState: newHardState({ term }),
  raftState,
});

/** Asserts that the call throws a SafetyViolation with this message. */
function assertViolation(call: () => unknown, message: RegExp): void {
  assert.throws(call, (error) => error instanceof SafetyViolation && message.test(error.message));
}

describe("testkit/raft-cluster-oracle", () => {
  it("detects two leaders in one term", () => {
    const each = oracle();
    assert.equal(each.sawLeader(1n, status(2)), true);
    assert.equal(each.sawLeader(1n, status(2)), false);
    assert.equal(each.sawLeader(2n, status(3)), true);
    assert.equal(each.sawLeader(2n, status(2, StateType.Follower)), false);
    assertViolation(() => each.sawLeader(2n, status(2)), /term 2 has two leaders: 1 and 2/);
  });

  it("detects two contents or two predecessors of one entry", () => {
    const each = oracle();
    each.sawEntries(0, [entry(1, 1, "a"), entry(2, 2, "b")]);
    each.sawEntries(1, [entry(2, 2, "b")]);
    each.sawEntries(1, [entry(3, 2, "other")]);
    assertViolation(() => each.sawEntries(0, [entry(1, 1, "x")]), /two entries at 1\/1/);
    assertViolation(() => each.sawEntries(3, [entry(2, 2, "b")]), /2\/2 follows term 1 and term 3/);
  });

  it("detects two entries committed at one index", () => {
    const each = oracle();
    each.sawCommitted(2, entry(1, 1));
    each.sawCommitted(3, entry(1, 1));
    assertViolation(() => each.sawCommitted(3, entry(2, 1)), /index 1 committed as/);
  });

  it("detects a leader that lacks, or overwrote, what an earlier term committed", () => {
    const each = oracle();
    each.sawCommitted(2, entry(1, 1));
    each.sawCommitted(2, entry(2, 2));
    const base = { term: 0, index: 0 };
    each.checkComplete(1n, 3, { base, entries: [entry(1, 1), entry(2, 2)] });
    each.checkComplete(1n, 3, { base: { term: 2, index: 2 }, entries: [] });
    each.checkComplete(1n, 2, { base, entries: [] });
    assertViolation(
      () => each.checkComplete(1n, 3, { base, entries: [entry(1, 1)] }),
      /leader 1 of term 3 lacks committed 2\/2/,
    );
    assertViolation(
      () => each.checkComplete(1n, 3, { base, entries: [entry(1, 1), entry(3, 2)] }),
      /lacks committed 2\/2/,
    );
  });

  it("detects another entry, or another state, at an applied index", () => {
    const each = oracle();
    const state = each.sawApplied(entry(1, 1, "a"), 0);
    assert.equal(each.sawApplied(entry(1, 1, "a"), 0), state);
    assert.equal(each.highestApplied, 1);
    assert.equal(each.stateAt(1), state);
    assertViolation(() => each.sawApplied(entry(1, 1, "b"), 0), /index 1 applied as/);
    assertViolation(() => each.sawApplied(entry(1, 1, "a"), 99), /index 1 applied as/);
    assertViolation(() => each.stateAt(2), /nobody has applied 2/);
  });

  it("detects two configurations at one index", () => {
    const each = oracle();
    each.sawConfState(5, voters(1n, 2n));
    each.sawConfState(5, voters(2n, 1n));
    assertViolation(() => each.sawConfState(5, voters(1n)), /configuration at 5 is/);
    assert.deepEqual(each.confStateAt(4).confState, voters(1n, 2n, 3n));
    assert.equal(each.confStateAt(9).index, 5);
  });

  it("detects a snapshot of another state or another configuration", () => {
    const each = oracle();
    const state = each.sawApplied(entry(1, 1, "a"), 0);
    const snapshot = (of: number, confState = voters(1n, 2n, 3n)): ReturnType<typeof newSnapshot> =>
      newSnapshot({ data: encodeState(of), metadata: newSnapshotMetadata({ index: 1, term: 1, confState }) });
    each.sawSnapshot(snapshot(state));
    assertViolation(() => each.sawSnapshot(snapshot(state + 1)), /holds another state/);
    assertViolation(() => each.sawSnapshot(snapshot(state, voters(1n))), /holds another configuration/);
  });

  it("detects a stale read, unless reads are lease-based", () => {
    for (const linearizable of [true, false]) {
      const each = new Oracle([], linearizable);
      each.highestCommit = 5;
      each.sawReadRequest("r");
      each.highestCommit = 9;
      each.sawReadState("r", 5);
      const stale = (): void => each.sawReadState("r", 4);
      if (linearizable) assertViolation(stale, /read r was requested at commit 5 and answered at 4/);
      else stale();
      assertViolation(() => each.sawReadState("never asked", 9), /a read that nobody requested/);
    }
  });

  it("detects a second vote in a term once the first is durable, and a state that moves back", () => {
    const each = oracle();
    const before = newHardState({ term: 2, commit: 3 });
    each.sawHardState(1n, before, newHardState({ term: 2, vote: 2n, commit: 3 }));
    // Lost in a crash before it was synced: it does not count.
    each.sawHardState(1n, before, newHardState({ term: 2, vote: 3n, commit: 3 }));
    each.sawDurableVote(1n, newHardState({ term: 2, vote: 3n }));
    assertViolation(
      () => each.sawHardState(1n, before, newHardState({ term: 2, vote: 2n, commit: 3 })),
      /1 voted for 3 and for 2 in term 2/,
    );
    assertViolation(
      () => each.sawHardState(1n, before, newHardState({ term: 1, commit: 3 })),
      /term of 1 falls from 2 to 1/,
    );
    assertViolation(
      () => each.sawHardState(1n, before, newHardState({ term: 2, commit: 2 })),
      /commit index of 1 falls from 3 to 2/,
    );
  });

  it("detects a commit that is not on the disks of both majorities, and a leader without their votes", () => {
    const joint = { incoming: [1n, 2n, 3n], outgoing: [3n, 4n, 5n] };
    const alone = { incoming: [1n, 2n, 3n], outgoing: [] };
    const holds =
      (...ids: bigint[]) =>
      (voter: bigint) =>
        ids.includes(voter);
    const entry = newEntry({ term: 2, index: 7 });
    oracle().checkDurable(1n, entry, [joint], holds(1n, 3n, 4n));
    oracle().checkDurable(1n, entry, [joint, alone], holds(1n, 2n));
    assertViolation(
      () => oracle().checkDurable(1n, entry, [joint], holds(1n, 2n, 3n)),
      /not on the disks of a majority/,
    );
    assertViolation(() => oracle().checkDurable(1n, entry, [alone], holds(1n, 4n)), /not on the disks of a majority/);
    const each = oracle();
    for (const id of [1n, 2n]) {
      each.sawHardState(id, newHardState(), newHardState({ term: 2, vote: 1n }));
      each.sawDurableVote(id, newHardState({ term: 2, vote: 1n }));
    }
    each.checkElected(1n, 2, [alone]);
    assertViolation(() => each.checkElected(1n, 2, [joint]), /no majority of votes/);
    assertViolation(() => each.checkElected(1n, 3, [alone]), /no majority of votes/);
  });

  it("counts a vote that was sent, though its voter was in a later term by the time it was synced", () => {
    const disk = new CrashDisk();
    disk.write({ hardState: newHardState({ term: 3, vote: 2n }), snapshot: undefined, entries: [] });
    disk.sync();
    const vote = newMessage({ type: MessageType.MsgVoteResp, from: 2n, to: 1n, term: 2 });
    const voters = { incoming: [1n, 2n, 3n], outgoing: [] };
    const each = oracle();
    assertViolation(() => each.checkElected(1n, 2, [voters]), /no majority of votes/);
    each.checkDurableBeforeSend(vote, disk.durable);
    each.checkElected(1n, 2, [voters]);
    assertViolation(
      () => each.checkDurableBeforeSend({ ...vote, to: 3n }, disk.durable),
      /2 voted for 1 and for 3 in term 2/,
    );
  });

  it("detects a vote or acknowledgement that is sent before it was durable", () => {
    const disk = new CrashDisk();
    const hardState = newHardState({ term: 2, vote: 3n });
    const vote = newMessage({ type: MessageType.MsgVoteResp, from: 1n, to: 3n, term: 2 });
    const acknowledgement = newMessage({ type: MessageType.MsgAppResp, from: 1n, to: 3n, term: 2, index: 1 });
    disk.write({ hardState, snapshot: undefined, entries: [entry(2, 1)] });
    assertViolation(() => oracle().checkDurableBeforeSend(vote, disk.durable), /was sent before the term was durable/);
    assertViolation(
      () => oracle().checkDurableBeforeSend(acknowledgement, disk.durable),
      /was sent before the term was durable/,
    );
    disk.sync();
    oracle().checkDurableBeforeSend(vote, disk.durable);
    oracle().checkDurableBeforeSend(acknowledgement, disk.durable);
    assertViolation(
      () => oracle().checkDurableBeforeSend({ ...vote, to: 2n }, disk.durable),
      /was sent before the vote was durable/,
    );
    assertViolation(
      () => oracle().checkDurableBeforeSend({ ...acknowledgement, index: 2 }, disk.durable),
      /was sent before the entries were durable/,
    );
    oracle().checkDurableBeforeSend({ ...vote, to: 2n, reject: true }, disk.durable);
  });

  it("hashes different histories to different states", () => {
    const states = [
      entry(1, 1, "a"),
      entry(2, 1, "a"),
      entry(1, 2, "a"),
      entry(1, 1, "b"),
      newEntry({ term: 1, index: 1, type: 1 }),
    ];
    assert.equal(new Set(states.map((each) => nextState(0, each))).size, states.length);
    assert.notEqual(nextState(1, entry(1, 1)), nextState(2, entry(1, 1)));
  });
});
