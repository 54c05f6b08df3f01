import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  ConfChangeType,
  EntryType,
  encodeConfChange,
  encodeUtf8,
  type Message,
  MessageType,
  newConfChange,
  newEntry,
  newPutRequest,
} from "@quorate/proto";
import type { MemberEvent } from "./events.ts";
import { type Answers, codesOf, LONE_ID, LoneMember, PEER, receive, TICK_MS } from "./testing/lone-member.ts";
import { Trio } from "./testing/trio.ts";

describe("member/raft-driver", () => {
  it("acknowledges entries to raft once, however many commit indexes are saved while they are under way", () => {
    const lines: string[] = [];
    const write = (line: string): void => void lines.push(line);
    const lone = new LoneMember({ logger: { debug: write, info: write, warn: write, error: write } }, [LONE_ID, PEER]);
    lone.settle();
    const append = (init: Partial<Message>) =>
      receive({ type: MessageType.MsgApp, term: 2, logTerm: 1, index: 2, ...init });
    const entries = [newEntry({ index: 3, term: 2 }), newEntry({ index: 4, term: 2 })];
    lone.step(append({ entries, commit: 2 }));
    lines.length = 0;
    lone.step(append({ logTerm: 2, index: 4, commit: 3 }));
    lone.step(append({ logTerm: 2, index: 4, commit: 4 }));
    const acks = lone.pending.flatMap(({ responses }) => responses).filter(({ to }) => to === LONE_ID);
    assert.deepEqual(
      acks.map(({ type, index }) => [type, index]),
      [[MessageType.MsgStorageAppendResp, 4]],
    );
    lone.settle();
    assert.deepEqual(lines, []);
    assert.equal(lone.member.appliedIndex, 4);
    // It must be sent again in a new term: the old term's message does not count there.
    lone.step(append({ logTerm: 2, index: 4, entries: [newEntry({ index: 5, term: 2 })], commit: 4 }));
    lone.step(append({ from: PEER, term: 3, logTerm: 2, index: 5, commit: 4 }));
    lone.settle();
    assert.equal(lone.member.logBounds.last, 5);
  });

  it("syncs the commit index that removes a member at once, but no other", () => {
    const lone = new LoneMember({}, [LONE_ID, PEER]);
    lone.settle();
    const append = (init) => receive({ type: MessageType.MsgApp, term: 2, logTerm: 2, index: 4, ...init });
    const data = encodeConfChange(newConfChange({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: PEER }));
    const removal = newEntry({ index: 4, term: 2, type: EntryType.EntryConfChange, data });
    lone.settle(append({ logTerm: 1, index: 2, entries: [newEntry({ index: 3, term: 2 }), removal], commit: 2 }));
    const synced = ({ appends }) => appends.filter(({ mustSync }) => mustSync).map(({ hardState }) => hardState.commit);
    assert.deepEqual(synced(lone.step(append({ commit: 3 }))), []);
    assert.deepEqual(synced(lone.step(append({ commit: 4 }))), [4]);
  });

  it("tells the only other voter of its removal only what is durable", () => {
    const lone = leaderOfTwo();
    const { member } = lone;
    lone.settle(ack(lone));
    assert.deepEqual(lone.step(removalOf(PEER)).messages, []);
    lone.settle();
    const { messages, appends } = lone.step(ack(lone), { kind: "tick" });
    assert.deepEqual([member.confState.voters.length, messages, member.reportsRemovalOf(PEER)], [2, [], false]);
    assert.deepEqual([appends[0].mustSync, appends[0].hardState.commit], [true, member.logBounds.last]);
    const synced = lone.step(...lone.pending.splice(0).map((append) => ({ kind: "appended", append })));
    assert.equal(synced.messages.at(-1).commit, member.logBounds.last);
    assert.deepEqual([member.confState.voters, member.reportsRemovalOf(PEER)], [[LONE_ID], true]);
  });

  it("hands over before it is removed as one of two voters, and proposes that once its successor has committed", () => {
    const lone = leaderOfTwo();
    const { member } = lone;
    lone.settle(ack(lone));
    const [index, logTerm, term] = [member.logBounds.last, member.term, member.term + 1];
    const sends = (type, event) => lone.step(event).messages.some((m) => m.type === type);
    assert.ok(sends(MessageType.MsgTimeoutNow, removalOf(LONE_ID)));
    const append = { type: MessageType.MsgApp, term, index, logTerm, entries: [newEntry({ term, index: index + 1 })] };
    assert.ok(!sends(MessageType.MsgProp, receive(append)));
    assert.ok(sends(MessageType.MsgProp, receive({ ...append, commit: index + 1 })));
  });

  it("votes for the leaving one of two voters only if that has the longer log", () => {
    for (const longerBy of [0, 1]) {
      const lone = leaderOfTwo();
      lone.settle(ack(lone));
      lone.settle(removalOf(PEER));
      const { term, logBounds } = lone.member;
      const request = { term: term + 1, logTerm: term, index: logBounds.last + longerBy };
      lone.step(receive({ type: MessageType.MsgVote, ...request, context: encodeUtf8("CampaignTransfer") }));
      const vote = lone.pending.flatMap(({ responses }) => responses).find((m) => m.type === MessageType.MsgVoteResp);
      assert.equal(vote.reject, longerBy === 0);
    }
  });

  it("sends a large entry once, however many heartbeats a probe takes", () => {
    const trio = new Trio({ maxRequestBytes: 200_000 });
    trio.down.add(3n);
    trio.run(1n, { kind: "unreachable", id: 3n });
    trio.isRecording = true;
    trio.put(100_000);
    const { term } = trio.get(1n).member;
    for (let i = 0; i < 10; i++) trio.run(1n, receive({ type: MessageType.MsgHeartbeatResp, from: 3n, to: 1n, term }));
    trio.down.clear();
    trio.tick(3);
    assert.equal(trio.get(3n).member.appliedIndex, trio.get(1n).member.appliedIndex);
    assert.equal(trio.sent.filter(({ to, entries }) => to === 3n && entries[0]?.data?.length > 100_000).length, 1);
  });

  it("falls silent and leads no more while its disk does nothing, and comes back with it", () => {
    const lone = leaderOfTwo();
    lone.step(lone.request(put("a")).event);
    // The other member only responds to what it receives.
    let sent = 1;
    const beat = (): number => {
      lone.nowMs += TICK_MS;
      sent = lone.step({ kind: "tick" }, ...(sent > 0 ? [heard(lone)] : [])).messages.length;
      return sent;
    };
    for (let ticks = 1; ticks < 30; ticks++) assert.ok(beat() > 0, "a slow disk is no reason yet");
    for (let ticks = 0; ticks < 25; ticks++) beat();
    assert.equal(sent, 0);
    assert.equal(lone.member.isLeader, false);
    const { term } = lone.member;
    for (let ticks = 0; ticks < 25; ticks++) lone.pass(TICK_MS);
    assert.ok(lone.member.term > term, "its disk works: it campaigns again");
  });

  it("reads on while the disk of a member that is alone does nothing", () => {
    const lone = new LoneMember().elect();
    lone.step(lone.request(put("a")).event);
    for (let ticks = 0; ticks < 45; ticks++) {
      lone.nowMs += TICK_MS;
      lone.step({ kind: "tick" });
    }
    const answers: Answers = [];
    lone.step({ kind: "read", waiter: answers });
    assert.deepEqual(codesOf(answers), ["confirmed"]);
    assert.equal(lone.member.isLeader, true);
  });
});

const put = (key: string) => ({ kind: "put", value: newPutRequest({ key: encodeUtf8(key) }) }) as const;

const ack = ({ member }) => receive({ type: MessageType.MsgAppResp, term: member.term, index: member.logBounds.last });

function removalOf(nodeId) {
  const data = encodeConfChange(newConfChange({ type: ConfChangeType.ConfChangeRemoveNode, nodeId }));
  return receive({
    type: MessageType.MsgProp,
    term: 0,
    entries: [newEntry({ type: EntryType.EntryConfChange, data })],
  });
}

/** It leads, and what it writes from now on waits. */
function leaderOfTwo(): LoneMember {
  const lone = new LoneMember({ preVote: false }, [LONE_ID, PEER]);
  lone.settle();
  lone.settle({ kind: "campaign" });
  const { term } = lone.member;
  lone.settle(receive({ type: MessageType.MsgVoteResp, term }));
  assert.equal(lone.member.isLeader, true);
  return lone;
}

/** The other member responds to a heartbeat. */
function heard({ member: { term } }: LoneMember): MemberEvent<Answers> {
  return receive({ type: MessageType.MsgHeartbeatResp, term });
}
