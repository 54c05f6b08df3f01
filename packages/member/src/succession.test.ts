import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { LONE_ID, LoneMember, receive, TICK_MS } from "./testing/lone-member.ts";

/** One with a smaller id than the member under test, and one with a larger. */
const SMALL = 2n;
const LARGE = 0xffffn;
const HEARTBEAT = MessageType.MsgHeartbeat;

describe("member/succession", () => {
  function follower(lead, options = {}) {
    const lone = new LoneMember(options, [LONE_ID, SMALL, LARGE]);
    lone.settle();
    hear(lone, lead);
    return lone;
  }

  const hear = (lone, lead) => lone.settle(receive({ type: HEARTBEAT, from: lead, term: 2 }));

  /** Ticks until it asks for votes, within half of an election timeout. */
  function ticksToCampaign(lone) {
    for (let ticks = 1; ticks <= 5; ticks++) {
      lone.nowMs += TICK_MS;
      if (lone.step({ kind: "tick" }).messages.some(({ type }) => type === MessageType.MsgPreVote)) return ticks;
    }
    return undefined;
  }

  it("campaigns in turn when the leader's process has ended", () => {
    for (const [lead, ticks] of [
      [SMALL, 1],
      [LARGE, 4],
    ]) {
      const lone = follower(lead);
      lone.settle({ kind: "down", id: lead });
      assert.equal(lone.member.lead, 0n);
      assert.equal(ticksToCampaign(lone), ticks);
    }
  });

  it("forgets a silent leader even if it is no voter and cannot campaign", () => {
    const lone = new LoneMember({}, [SMALL, LARGE]);
    const leadAfter = (ticks) => {
      for (let i = 0; i < ticks; i++) lone.settle({ kind: "tick" });
      return lone.member.lead;
    };
    for (let round = 0; round < 2; round++) {
      hear(lone, SMALL);
      assert.equal(leadAfter(19), SMALL);
      hear(lone, SMALL);
      assert.deepEqual([leadAfter(19), leadAfter(1)], [SMALL, 0n]);
    }
  });

  it("stays with a leader that is heard again, and with one who is not the one that ended", () => {
    const back = follower(SMALL);
    back.settle({ kind: "down", id: SMALL });
    hear(back, SMALL);
    assert.deepEqual([back.member.lead, ticksToCampaign(back)], [SMALL, undefined]);
    const other = follower(SMALL);
    other.settle({ kind: "down", id: LARGE });
    assert.deepEqual([other.member.lead, ticksToCampaign(other)], [SMALL, undefined]);
  });

  it("waits where a campaign could disturb a leader that lives", () => {
    const lone = follower(SMALL, { preVote: false });
    lone.settle({ kind: "down", id: SMALL });
    assert.deepEqual([lone.member.lead, ticksToCampaign(lone)], [SMALL, undefined]);
  });
});
