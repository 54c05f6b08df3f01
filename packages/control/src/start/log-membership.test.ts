import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  ConfChangeType,
  newConfChange,
  newConfState,
  newEntry,
  newSnapshot,
  newSnapshotMetadata,
} from "@quorate/proto";
import { encodeConfChange } from "@quorate/raft";
import { votersInLog } from "./log-membership.ts";

const { ConfChangeAddNode, ConfChangeAddLearnerNode, ConfChangeRemoveNode, ConfChangeUpdateNode } = ConfChangeType;

describe("control/start/log-membership", () => {
  const entry = (index, type, nodeId) =>
    newEntry({ index, ...encodeConfChange({ kind: "v1", change: newConfChange({ type, nodeId }) }) });
  const entries = [
    entry(11, ConfChangeAddLearnerNode, 4n),
    newEntry({ index: 12 }),
    entry(13, ConfChangeAddNode, 4n),
    entry(14, ConfChangeRemoveNode, 1n),
    entry(15, ConfChangeUpdateNode, 2n),
  ];
  const confState = newConfState({ voters: [1n, 2n], learners: [3n] });
  const snapshot = newSnapshot({ metadata: newSnapshotMetadata({ index: 10, confState }) });

  it("returns the voters at any index since the snapshot", () => {
    const at = (index) => [...votersInLog({ snapshot, entries }, index)];
    assert.deepEqual(at(10), [1n, 2n]);
    assert.deepEqual(at(12), [1n, 2n]);
    assert.deepEqual(at(13), [1n, 2n, 4n]);
    assert.deepEqual(at(15), [2n, 4n]);
  });

  it("starts empty if there is no snapshot", () => {
    assert.deepEqual([...votersInLog({ snapshot: undefined, entries }, 20)], [4n]);
  });
});
