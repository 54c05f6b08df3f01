import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType } from "@quorate/proto";
import { Trio } from "./testing/trio.ts";

describe("member/repeated-acks", () => {
  it("lets a lone write cost each follower one response, and applies it everywhere without a timer", () => {
    const trio = new Trio();
    trio.pass(50);
    trio.isRecording = true;
    trio.put(10);
    const count = (type: MessageType) => trio.sent.filter((message) => message.type === type).length;
    assert.deepEqual([count(MessageType.MsgApp), count(MessageType.MsgAppResp)], [4, 2]);
    for (const id of [2n, 3n]) assert.equal(trio.get(id).member.appliedIndex, trio.get(1n).member.appliedIndex);
  });

  it("responds to a probe that advances nothing", () => {
    const trio = new Trio();
    trio.put(10);
    trio.run(1n, { kind: "unreachable", id: 3n });
    const state = () => trio.get(1n).member.status().progress.get(3n)?.state;
    const probing = state();
    trio.tick(2);
    assert.notEqual(state(), probing);
    assert.equal(state(), trio.get(1n).member.status().progress.get(2n)?.state);
  });
});
