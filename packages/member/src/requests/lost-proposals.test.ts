import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newEntry } from "@quorate/proto";
import { codesOf, LONE_ID, LoneMember, put, receive, TICK_MS } from "../testing/lone-member.ts";

/** Two leaders, one after the other, and a member that follows them. */
const OLD = 2n;
const NEW = 3n;
const PATIENCE_MS = 3 * 10 * TICK_MS;

describe("member/requests/lost-proposals", () => {
  function follower() {
    const lone = new LoneMember({}, [LONE_ID, OLD, NEW]);
    lone.settle();
    lone.settle(receive({ type: MessageType.MsgHeartbeat, from: OLD, term: 2 }));
    return lone;
  }

  /** The next leader has won, and its first entry is committed. */
  function follow(lone, entries = []) {
    const { last } = lone.member.logBounds;
    const first = newEntry({ index: last + 1, term: 3 });
    const all = [first, ...entries.map((data, i) => newEntry({ index: last + 2 + i, term: 3, data }))];
    const at = { from: NEW, term: 3, index: last, logTerm: 1 };
    lone.settle(receive({ type: MessageType.MsgApp, ...at, entries: all, commit: last + all.length }));
  }

  function pass(lone, ms) {
    for (let left = ms; left > 0; left -= TICK_MS) {
      lone.nowMs += TICK_MS;
      lone.settle({ kind: "tick" }, receive({ type: MessageType.MsgHeartbeat, from: NEW, term: 3, commit: 0 }));
    }
  }

  const codes = ({ answers }) => codesOf(answers);

  it("tells clients of what went down with a leader soon after the next one has begun", () => {
    const lone = follower();
    const sent = lone.request(put("sent"));
    lone.settle(sent.event);
    follow(lone);
    pass(lone, PATIENCE_MS - TICK_MS);
    assert.deepEqual(codes(sent), [], "the old leader may pass it on");
    pass(lone, TICK_MS);
    assert.deepEqual(codes(sent), ["TimeoutDueToLeaderFail"]);
  });

  it("tells them with the next leader's first entry where the old one's process has ended", () => {
    const lone = follower();
    const [sent, waiting] = [lone.request(put("sent")), lone.request(put("waiting"))];
    lone.settle(sent.event);
    lone.settle({ kind: "down", id: OLD });
    lone.settle(waiting.event);
    assert.deepEqual(codes(sent), [], "the next leader may have it");
    follow(lone);
    assert.deepEqual([codes(sent), codes(waiting)], [["TimeoutDueToLeaderFail"], []]);
  });

  it("lets what the old leader passed on, and what went to the new one, come to its end", () => {
    const lone = follower();
    const passed = lone.request(put("passed on"));
    lone.settle(passed.event);
    follow(lone, [passed.event.data]);
    assert.deepEqual(codes(passed), ["put"]);
    const later = lone.request(put("later"));
    lone.settle(later.event);
    pass(lone, PATIENCE_MS + TICK_MS);
    assert.deepEqual([codes(passed), codes(later)], [["put"], []]);
  });

  it("counts what waited for a leader among what the next one gets", () => {
    const lone = follower();
    lone.pass(30 * TICK_MS);
    assert.equal(lone.member.lead, 0n);
    const waiting = lone.request(put("waiting"));
    lone.settle(waiting.event);
    follow(lone);
    pass(lone, PATIENCE_MS + TICK_MS);
    assert.deepEqual(codes(waiting), []);
  });
});
