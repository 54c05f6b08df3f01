import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newMessage, newSnapshot, newSnapshotMetadata } from "@quorate/proto";
import { text, textOf } from "../testing/cluster.ts";
import { encodeReplicaSnapshot } from "./replica-snapshot.ts";
import { StateClaims } from "./state-claims.ts";

const INDEX = 9;
const data = encodeReplicaSnapshot({ members: text("{}"), sessions: [], version: 0, commandVersion: 0, idLists: [] });
const MESSAGE = newMessage({
  type: MessageType.MsgSnap,
  snapshot: newSnapshot({ data, metadata: newSnapshotMetadata({ index: INDEX }) }),
});

function follower() {
  const seen = { nowMs: 0, committed: 0, state: "", turns: [] as (() => void)[] };
  const create = async () => {
    let written = "";
    return {
      write: async (chunk: Uint8Array) => {
        written += textOf(chunk);
      },
      commit: async () => {
        seen.state = written;
      },
      abort: async () => undefined,
    };
  };
  const host = { now: () => seen.nowMs, nextTurn: (turn: () => void) => seen.turns.push(turn) };
  const receiver = new StateClaims({ store: { create }, host, committed: () => seen.committed }).extend({
    process: () => undefined,
  });
  const transfer = async (state: string) => {
    const sink = await receiver.createState(INDEX);
    await sink.write(text(state));
    await sink.commit();
  };
  return { seen, transfer, deliver: () => receiver.process(MESSAGE) };
}

describe("replicate/state-claims", () => {
  for (const [committed, state] of [
    [INDEX, "first"],
    [0, "second"],
  ] as const)
    it(`keeps the ${state} of two states if raft ${committed ? "accepts" : "ignores"} the first`, async () => {
      const { seen, transfer, deliver } = follower();
      await transfer("first");
      await assert.rejects(transfer("second"), { code: "Busy" });
      deliver();
      await assert.rejects(transfer("second"), { code: "Busy" });
      seen.committed = committed;
      seen.turns.pop()!();
      await transfer("second");
      deliver();
      assert.equal(seen.state, state);
    });

  it("refuses a message without its state, and survives a state without its message", async () => {
    const { seen, transfer, deliver } = follower();
    assert.throws(deliver, { code: "Refused" });
    await transfer("first");
    seen.nowMs += 6_000;
    await transfer("second");
    assert.equal(seen.state, "second");
  });
});
