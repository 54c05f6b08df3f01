import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, MessageType, newEntry } from "@quorate/proto";
import type { MemberEvent } from "../events.ts";
import { type Answers, codesOf, LONE_ID, LoneMember, PEER, put, receive, TICK_MS } from "../testing/lone-member.ts";

describe("member/replication/leader-transfer", () => {
  it("passes proposals that meet a leader on its way out on to the next one, its own and those of others", () => {
    const { lone, term, last } = leading();
    const before = lone.request(put("before"));
    const moved: Answers = [];
    lone.step(before.event, { kind: "moveLeader", target: PEER, waiter: moved });
    const own = lone.request(put("own"));
    const fromOther = receive({ type: MessageType.MsgProp, entries: [newEntry({ data: encodeUtf8("other") })] });
    const held = lone.step(own.event, fromOther);
    assert.equal(entriesOf(held.appends).length, 0, "nothing more gets into its log");
    // The next leader is elected, and contacts this member.
    lone.settle(receive({ type: MessageType.MsgVote, term: term + 1, index: last + 1, logTerm: term }));
    const next = lone.step(receive({ type: MessageType.MsgApp, term: term + 1, index: last + 1, logTerm: term }));
    assert.deepEqual(codesOf(moved), ["confirmed"]);
    const passedOn = next.messages.filter(({ type }) => type === MessageType.MsgProp);
    assert.deepEqual(
      passedOn.map(({ to }) => to),
      [PEER, PEER],
    );
    assert.equal(entriesOf(passedOn).length, 2);
    assert.deepEqual([before.answers, own.answers], [[], []]);
  });

  it("takes them itself where the transfer comes to nothing", () => {
    const { lone } = leading();
    const moved: Answers = [];
    lone.settle({ kind: "moveLeader", target: PEER, waiter: moved });
    const { event } = lone.request(put("v"));
    assert.equal(entriesOf(lone.step(event).appends).length, 0);
    const appended: number[] = [];
    for (let ticks = 0; ticks <= 10; ticks++) {
      lone.nowMs += TICK_MS;
      appended.push(entriesOf(lone.step({ kind: "tick" }, heard(lone)).appends).length);
    }
    assert.deepEqual(codesOf(moved), ["TimeoutLeaderTransfer"]);
    assert.equal(Math.max(...appended), 1);
    assert.ok(lone.member.isLeader);
  });

  it("lets a read go on that had asked a leader that is gone", () => {
    const lone = new LoneMember({}, [LONE_ID, PEER, 3n]);
    lone.settle();
    lone.settle(receive({ type: MessageType.MsgHeartbeat, term: 2 }));
    const read: Answers = [];
    const asked = lone.step({ kind: "read", waiter: read }).messages;
    assert.deepEqual(
      asked.map(({ type, to }) => [type, to]),
      [[MessageType.MsgReadIndex, PEER]],
    );
    const again = lone.step(receive({ type: MessageType.MsgHeartbeat, from: 3n, term: 3 })).messages;
    const [question] = again.filter(({ type }) => type === MessageType.MsgReadIndex);
    assert.equal(question?.to, 3n);
    const { entries } = question;
    lone.settle(receive({ type: MessageType.MsgReadIndexResp, from: 3n, term: 3, index: 3, entries }));
    assert.deepEqual(codesOf(read), ["confirmed"]);
  });
});

function heard(lone: LoneMember): MemberEvent<Answers> {
  return receive({ type: MessageType.MsgHeartbeatResp, term: lone.member.term });
}

function entriesOf(carriers: readonly { readonly entries: readonly unknown[] }[]): unknown[] {
  return carriers.flatMap(({ entries }) => entries);
}

/** A leader of two, whose follower has everything. */
function leading(): { lone: LoneMember; term: number; last: number } {
  const lone = new LoneMember({ preVote: false }, [LONE_ID, PEER]);
  lone.settle();
  lone.settle({ kind: "campaign" });
  const { term } = lone.member;
  lone.settle(receive({ type: MessageType.MsgVoteResp, term }));
  const { last } = lone.member.logBounds;
  lone.settle(receive({ type: MessageType.MsgAppResp, term, index: last }));
  assert.ok(lone.member.isLeader);
  return { lone, term, last };
}
