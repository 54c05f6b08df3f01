import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type Message, MessageType, newMessage, newPutRequest } from "@quorate/proto";
import { LoneMember } from "./testing/lone-member.ts";
import { Trio } from "./testing/trio.ts";

/** A put whose append is not durable yet. */
function propose(lone: LoneMember) {
  lone.step(lone.request({ kind: "put", value: newPutRequest({ key: Uint8Array.of(1) }) }).event);
  const append = lone.pending.pop()!;
  return { appended: { kind: "appended", append } as const, index: append.entries[0]!.index };
}

function from(lone: LoneMember, id: bigint, fields: Partial<Message>) {
  const message = newMessage({ type: MessageType.MsgAppResp, from: id, to: 1n, term: lone.member.term, ...fields });
  return { kind: "receive", message } as const;
}

describe("member/lazy-events", () => {
  it("steps for a write's first acknowledgement, but not for the leader's sync before it or the one after it", () => {
    const lone = new Trio().get(1n);
    const { appended, index } = propose(lone);
    const [first, second] = [from(lone, 2n, { index }), from(lone, 3n, { index })];
    assert.deepEqual(
      [appended, first].map((event) => lone.member.mayWait(event)),
      [true, false],
    );
    assert.equal(lone.step(appended, first).waiters.length, 1);
    assert.ok(lone.member.mayWait(second));
    for (const other of [{ reject: true }, { index: index - 1 }, { term: 99 }])
      assert.ok(!lone.member.mayWait(from(lone, 3n, { index, ...other })));
    assert.deepEqual(lone.step(second).messages, []);
  });

  it("steps for the leader's sync if it completes the quorum", () => {
    const lone = new Trio().get(1n);
    const { appended, index } = propose(lone);
    lone.step(from(lone, 2n, { index }));
    assert.ok(!lone.member.mayWait(appended));
    const alone = new LoneMember().elect();
    assert.ok(!alone.member.mayWait(propose(alone).appended));
  });

  it("steps for the acknowledgement that a transfer of the leadership waits for", () => {
    const lone = new Trio().get(1n);
    const { appended, index } = propose(lone);
    lone.step(appended, from(lone, 2n, { index }), { kind: "moveLeader", target: 3n, waiter: [] });
    assert.ok(!lone.member.mayWait(from(lone, 3n, { index })));
  });

  it("steps for a heartbeat's response only if it confirms a read, or the follower lacks something", () => {
    const lone = new Trio().get(1n);
    const type = MessageType.MsgHeartbeatResp;
    assert.ok(lone.member.mayWait(from(lone, 2n, { type })));
    assert.ok(!lone.member.mayWait(from(lone, 2n, { type, context: Uint8Array.of(1) })));
    lone.step({ kind: "unreachable", id: 2n });
    assert.ok(!lone.member.mayWait(from(lone, 2n, { type })));
    const { appended, index } = propose(lone);
    lone.step(appended, from(lone, 2n, { index }));
    assert.ok(!lone.member.mayWait(from(lone, 3n, { type })));
  });
});
