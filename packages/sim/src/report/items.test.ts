import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { TraceEvent, TraceKind } from "../trace/trace-event.ts";
import { cutItems } from "./cut-items.ts";
import { memberItems } from "./member-items.ts";
import { messageItems, messageKind } from "./message-items.ts";

const NAMES = ["m1", "m2", "m3", "m4"];
const END_MS = 100;

function event(ms: number, kind: TraceKind, text: string, more: Partial<TraceEvent> = {}): TraceEvent {
  return { ms, lane: "m1", kind, text, ...more };
}

describe("sim/message-items", () => {
  const send = event(1, "send", "MsgApp", { to: "m2", id: 7, term: 3, index: 9 });
  const described = (...events: TraceEvent[]) =>
    messageItems(NAMES, events, END_MS).map(({ fromMs, toMs, fate, text }) => `${fromMs}-${toMs} ${fate} ${text}`);

  it("pairs a send with its arrival or loss", () => {
    assert.deepEqual(described(send), ["1-100 underway MsgApp, term 3, index 9"]);
    assert.deepEqual(described(send, event(3, "arrive", "MsgApp", { id: 7 })), ["1-3 arrived MsgApp, term 3, index 9"]);
    const lost = event(3, "lose", "MsgApp: cut off", { id: 7 });
    assert.deepEqual(described(send, lost), ["1-3 lost MsgApp, term 3, index 9 (cut off)"]);
  });

  it("draws a second arrival as a message of its own, and drops a lost copy and an arrival without a send", () => {
    const [arrive, lose] = [event(3, "arrive", "MsgApp", { id: 7 }), event(9, "lose", "MsgApp: by chance", { id: 7 })];
    const again = described(send, arrive, { ...arrive, ms: 30 }, lose, { ...arrive, id: 8 });
    assert.deepEqual(again, ["1-3 arrived MsgApp, term 3, index 9", "1-30 again MsgApp, term 3, index 9"]);
  });

  it("tells raft's types apart", () => {
    const types = ["MsgApp", "MsgAppResp", "MsgPreVote", "MsgVoteResp", "MsgTimeoutNow", "MsgHeartbeatResp", "MsgSnap"];
    const kinds = ["append", "append", "vote", "vote", "vote", "heartbeat", "snap"];
    assert.deepEqual(types.map(messageKind), kinds);
    assert.deepEqual(["MsgReadIndexResp", "MsgProp"].map(messageKind), ["read", "other"]);
  });
});

describe("sim/cut-items", () => {
  const described = (...events: TraceEvent[]) =>
    cutItems(NAMES, events, END_MS).map(({ lane, fromMs, toMs, text }) => `${lane} ${fromMs}-${toMs} ${text}`);

  it("shades the smaller side, until its own cut ends", () => {
    const [cut, other] = ["m1,m2,m3 and m4", "m2 and m1,m3,m4"];
    const events = [event(10, "cut", cut), event(20, "cut", other), event(30, "join", cut), event(40, "join", other)];
    assert.deepEqual(described(...events), ["3 10-30 cut off from m1, m2, m3", "1 20-40 cut off from m1, m3, m4"]);
  });

  it("says which way is cut", () => {
    assert.deepEqual(described(event(1, "cut", "m1 to m2,m3")), ["0 1-100 what it sends to m2, m3 is lost"]);
    assert.deepEqual(described(event(1, "cut", "m1,m2,m3 to m4")), ["3 1-100 receives nothing from m1, m2, m3"]);
  });

  it("ends all but what is cut for good", () => {
    const events = [event(1, "cut", "m4 for good"), event(2, "cut", "m1 and m2"), event(9, "join", "all")];
    assert.deepEqual(described(...events), ["0 2-9 cut off from m2", "3 1-100 cut off for good"]);
  });
});

describe("sim/member-items", () => {
  const itemsOf = (...events: TraceEvent[]) =>
    memberItems("m1", 0, events, END_MS).items.map(({ kind, fromMs, toMs }) => `${kind} ${fromMs}-${toMs}`);
  const role = (ms: number, what: string) => event(ms, "role", what, { what, term: 2 });

  it("closes a role where the next one begins or the process ends, and the last one at the end", () => {
    const events = [role(0, "follower"), role(20, "leader"), event(30, "crash", "power"), event(50, "start", "")];
    assert.deepEqual(itemsOf(...events, role(60, "no leader")), [
      "follower 0-20",
      "leader 20-30",
      "down 30-50",
      "leaderless 60-100",
    ]);
  });

  it("ends a pause with the process, and shows the first of two reasons to be down", () => {
    const events = [event(60, "pause", ""), event(70, "stop", "cannot continue"), event(70, "crash", "is killed")];
    assert.deepEqual(itemsOf(...events), ["pause 60-70", "down 70-100"]);
    assert.equal(memberItems("m1", 0, events, END_MS).items[1]?.text, "down: cannot continue");
  });

  it("steps at changes of the index only", () => {
    const commits = [5, 5, 8].map((index, i) => event(i, "commit", "", { index }));
    assert.deepEqual(memberItems("m1", 0, commits, END_MS).lane.commits, { ms: [0, 2], index: [5, 8] });
  });
});
