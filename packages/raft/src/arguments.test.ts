import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runInNewContext } from "node:vm";
import { type Message, MessageType, newEntry, newMessage } from "@quorate/proto";
import { electedLeader, TurnHost } from "@quorate/testkit";
import type { RawNode } from "./raw-node.ts";

/** Bypasses the type checker, as a JavaScript caller would. */
const untyped = (value: unknown): never => value as never;

describe("raft/arguments", () => {
  const wrong: readonly (readonly [(node: RawNode) => void, string])[] = [
    [(node) => node.propose(untyped("deposit 5")), 'data must be a Uint8Array, not the string "deposit 5"'],
    [(node) => node.propose(untyped({ deposit: 5 })), "data must be a Uint8Array, not an object of class Object"],
    [(node) => node.readIndex(untyped(7)), "requestCtx must be a Uint8Array, not the number 7"],
    [(node) => node.transferLeader(untyped(2)), "transferee must be a bigint, not the number 2"],
    [(node) => node.reportUnreachable(untyped("2")), 'id must be a bigint, not the string "2"'],
    [(node) => node.reportSnapshot(untyped(undefined), "finish"), "id must be a bigint, not undefined"],
    [(node) => node.bootstrap([{ id: untyped(1) }]), "id of a peer must be a bigint, not the number 1"],
    [
      (node) => node.proposeConfChange(untyped({ type: 0, nodeId: 2n })),
      'a change must be { kind: "v1" or "v2", change }, not an object of class Object',
    ],
    [
      (node) => node.proposeConfChange(untyped({ kind: "v1", change: { type: 0, nodeId: 2 } })),
      "nodeId of a change must be a bigint, not the number 2",
    ],
    [
      (node) => node.applyConfChange(untyped({ type: 0, nodeId: 2n })),
      "a change must be a ConfChangeV2 (see confChangeAsV2), not an object of class Object",
    ],
  ];
  for (const [call, message] of wrong) {
    it(`refuses: ${message}`, () => {
      const { node } = electedLeader({ voters: [1n] });
      assert.throws(() => call(node), { name: "TypeError", message });
      assert.equal(node.hasReady(), false, "nothing has changed");
    });
  }

  it("checks the arguments of Node before it queues anything", () => {
    const { node } = new TurnHost();
    assert.throws(() => node.propose(untyped("deposit 5")), { name: "TypeError" });
    assert.throws(() => node.proposeConfChange(untyped({})), { name: "TypeError" });
  });

  it("accepts a Uint8Array from another realm", () => {
    const peer = electedLeader({ voters: [1n] });
    peer.node.propose(runInNewContext("Uint8Array.of(104, 105)") as Uint8Array);
    peer.work();
    assert.equal(peer.applied.at(-1), "2:hi");
  });

  it("refuses a message with a field of a wrong type, as any other invalid message", () => {
    const { node } = electedLeader({ voters: [1n] });
    const valid = newMessage({ type: MessageType.MsgApp, from: 2n, to: 1n, term: 1 });
    const entries = [{ ...newEntry(), data: untyped("text") }];
    const changes: readonly object[] = [
      { from: "2" },
      { to: 1 },
      { term: undefined },
      { index: "1" },
      { entries: {} },
      { entries },
    ];
    for (const message of [undefined, ...changes.map((change) => ({ ...valid, ...change }))]) {
      assert.throws(() => node.step(message as Message), { code: "InvalidMessage" });
    }
  });
});
