import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageType, newHardState, newMessage } from "@quorate/proto";
import { snapshotAt } from "@quorate/testkit";
import { MemoryStorage } from "./memory-storage.ts";
import { RawNode, setRandomizedElectionTimeout } from "./raw-node.ts";
import { type Status, statusToJson } from "./status.ts";
import { Progress, ProgressState } from "./tracker/progress.ts";
import { emptyConfig } from "./tracker/tracker.ts";
import { StateType } from "./types.ts";

const follower: Status = {
  id: 10n,
  hardState: newHardState({ term: 3, vote: 255n, commit: 7 }),
  lead: 2n ** 63n,
  raftState: StateType.Follower,
  applied: 6,
  leadTransferee: 0n,
  config: emptyConfig,
  progress: new Map(),
};

describe("raft/status", () => {
  it("has etcd's JSON form, with ids in hex", () => {
    assert.equal(
      statusToJson(follower),
      '{"id":"a","term":3,"vote":"ff","commit":7,"lead":"8000000000000000","raftState":"StateFollower","applied":6,' +
        '"progress":{},"leadtransferee":"0"}',
    );
  });

  it("has the progress of each peer under its id", () => {
    const peer = new Progress({
      id: 31n,
      match: 4,
      next: 5,
      isLearner: false,
      recentActive: true,
      maxInflight: 1,
      maxInflightBytes: 0,
    });
    peer.state = ProgressState.Replicate;
    const leader = { ...follower, raftState: StateType.Leader, leadTransferee: 31n, progress: new Map([[31n, peer]]) };
    assert.match(
      statusToJson(leader),
      /"progress":\{"1f":\{"match":4,"next":5,"state":"StateReplicate"\}\},"leadtransferee":"1f"\}$/,
    );
  });

  it("shows the election timer, unstored entries and both outboxes, and leaves them for the next Ready", () => {
    const storage = new MemoryStorage();
    storage.applySnapshot(snapshotAt(4, 1, { voters: [1n, 2n] }));
    storage.setHardState(newHardState({ term: 1, commit: 4 }));
    const node = new RawNode({ id: 1n, electionTick: 10, heartbeatTick: 1, maxInflightMsgs: 8, storage });
    setRandomizedElectionTimeout(node, 13);
    node.tick();
    const idle = { firstIndex: 5, entries: [], messages: [], messagesAfterAppend: [] };
    assert.deepEqual(node.inspect(), { electionElapsed: 1, electionTimeout: 13, ...idle });

    node.campaign();
    storage.save(node.ready());
    node.advance();
    node.step(newMessage({ type: MessageType.MsgVoteResp, from: 2n, to: 1n, term: 2 }));
    const { entries, messages, messagesAfterAppend } = node.inspect();
    assert.deepEqual(
      entries.map(({ index, term }) => [index, term]),
      [[5, 2]],
    );
    assert.deepEqual(
      messages.map(({ type, to }) => [type, to]),
      [[MessageType.MsgApp, 2n]],
    );
    assert.deepEqual(
      messagesAfterAppend.map(({ type, to }) => [type, to]),
      [[MessageType.MsgAppResp, 1n]],
    );
    const ready = node.ready();
    assert.deepEqual([ready.entries, ready.messages], [entries, messages]);
  });
});
