import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Message, MessageType, newEntry } from "@quorate/proto";
import type { DiskSpace, MemberEvent } from "./events.ts";
import { type Answers, codesOf, LONE_ID, LoneMember, PEER, put, receive, TICK_MS } from "./testing/lone-member.ts";

const ELECTION_TICKS = 10;

describe("member/disk-space", () => {
  it("refuses proposals while its disk is full, serves reads, and takes them again once there is room", () => {
    const lone = new LoneMember().elect();
    lone.settle({ kind: "disk", space: "full" });
    const before = lone.member.logBounds.last;
    assert.deepEqual(codesOf(lone.ask(put("v"))), ["NoSpace"]);
    const read: Answers = [];
    lone.settle({ kind: "read", waiter: read });
    assert.deepEqual(codesOf(read), ["confirmed"]);
    lone.pass(10_000);
    assert.equal(lone.member.logBounds.last, before, "nor does it propose anything of its own");
    lone.settle({ kind: "disk", space: "enough" });
    assert.deepEqual(codesOf(lone.ask(put("v"))), ["put"]);
  });

  it("promises nothing and disturbs nobody while it is away, and is brought up afterwards", () => {
    const lone = follower("away");
    const before = lone.member.term;
    const vote = receive({ type: MessageType.MsgVote, from: 3n, term: 9, index: 99, logTerm: 8 });
    const silent = [vote, append(2, 3), heartbeat(2)].flatMap((event) => spoken(lone, event));
    for (let i = 0; i < 5 * ELECTION_TICKS; i++) silent.push(...spoken(lone, { kind: "tick" }));
    assert.deepEqual([silent, lone.pending, lone.member.term], [[], [], before]);
    lone.settle({ kind: "disk", space: "enough" });
    lone.settle(append(2, 3));
    assert.equal(lone.member.appliedIndex, 4);
  });

  it("follows with little room, takes no office, and campaigns later than those who have some", () => {
    const lone = follower("low");
    lone.settle(append(2, 3));
    assert.equal(lone.member.appliedIndex, 4);
    const offered = receive({ type: MessageType.MsgTimeoutNow, term: 2 });
    assert.deepEqual(spoken(lone, offered), []);
    // No member with free space waits for more than two election timeouts.
    let ticks = 0;
    while (ticks <= 6 * ELECTION_TICKS && spoken(lone, { kind: "tick" }).length === 0) {
      ticks++;
      // A member whose disk completes nothing holds back its messages.
      lone.settle();
    }
    assert.ok(ticks > 2 * ELECTION_TICKS && ticks <= 6 * ELECTION_TICKS, `after ${ticks} ticks`);
  });
});

/** What a member sends in a step. */
function spoken(lone: LoneMember, event: MemberEvent<Answers>): Message[] {
  lone.nowMs += TICK_MS;
  return [...lone.step(event).messages];
}

function heartbeat(term: number): MemberEvent<Answers> {
  return receive({ type: MessageType.MsgHeartbeat, term, commit: 3 });
}

/** One entry, which is committed. */
function append(term: number, after: number): MemberEvent<Answers> {
  const entries = [newEntry({ index: after + 1, term })];
  return receive({ type: MessageType.MsgApp, term, logTerm: 1, index: after, entries, commit: after + 1 });
}

/** One of three members, a follower in term 2. */
function follower(space: DiskSpace): LoneMember {
  const lone = new LoneMember({ electionTicks: ELECTION_TICKS }, [LONE_ID, PEER, 3n]);
  lone.settle();
  lone.settle(heartbeat(2));
  lone.settle({ kind: "disk", space });
  return lone;
}
