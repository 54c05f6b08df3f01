import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Message, MessageType, newEntry, newMessage } from "@quorate/proto";
import { RawMember } from "@quorate/testkit";
import { splitReady } from "./split-ready.ts";

const T = MessageType;

/** A follower of 2 with nothing to do. */
function follower(): RawMember {
  const member = new RawMember({ asyncStorageWrites: true, voters: [1n, 2n] });
  member.raw.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 1 }));
  member.settle();
  return member;
}

function append(index: number, commit: number, indexes: readonly number[]): Message {
  const entries = indexes.map((each) => newEntry({ term: 1, index: each }));
  return newMessage({
    type: T.MsgApp,
    from: 2n,
    to: 1n,
    term: 1,
    index,
    logTerm: index === 0 ? 0 : 1,
    commit,
    entries,
  });
}

const types = (messages: readonly Message[] = []): MessageType[] => messages.map(({ type }) => type);

describe("raft/split-ready", () => {
  it("puts the entries and the responses that depend on them into the append", () => {
    const { raw } = follower();
    raw.step(append(0, 0, [1, 2]));
    const parts = splitReady(raw.ready());
    assert.deepEqual([parts.messages, parts.apply], [[], undefined]);
    assert.deepEqual([parts.append?.mustSync, parts.append?.hardState], [true, undefined]);
    assert.deepEqual(
      parts.append?.entries.map(({ index }) => index),
      [1, 2],
    );
    assert.deepEqual(types(parts.append?.responses), [T.MsgAppResp, T.MsgStorageAppendResp]);
  });

  it("needs no sync for a commit index, and acknowledges unstable entries only once", () => {
    const { raw } = follower();
    raw.step(append(0, 0, [1, 2]));
    raw.ready();
    raw.step(append(2, 1, []));
    const parts = splitReady(raw.ready());
    assert.deepEqual([parts.append?.mustSync, parts.append?.hardState?.commit], [false, 1]);
    assert.deepEqual(types(parts.append?.responses), [T.MsgAppResp]);
  });

  it("acknowledges unstable entries again in a new term, where the first response is stale", () => {
    const { raw } = follower();
    raw.step(append(0, 0, [1, 2]));
    raw.ready();
    raw.step(newMessage({ type: T.MsgHeartbeat, from: 2n, to: 1n, term: 2 }));
    const { append: work, messages } = splitReady(raw.ready());
    assert.equal(work?.mustSync, true);
    assert.deepEqual(types(work.responses), [T.MsgStorageAppendResp]);
    assert.deepEqual(types(messages), [T.MsgHeartbeatResp]);
  });

  it("puts the entries that are committed and durable locally into the apply part", () => {
    const member = follower();
    member.raw.step(append(0, 0, [1, 2]));
    member.settle();
    member.raw.step(append(2, 2, []));
    const { apply } = splitReady(member.raw.ready());
    assert.deepEqual(
      apply?.entries.map(({ index }) => index),
      [1, 2],
    );
    assert.deepEqual(types(apply?.responses), [T.MsgStorageApplyResp]);
  });
});
