import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newConfState, newSnapshotMetadata } from "@quorate/proto";
import { SnapshotPolicy } from "./snapshots.ts";

const CONF_STATE = newConfState({ voters: [1n] });
const DATA = new Uint8Array(0);

function newPolicy(lastIndex = 0): SnapshotPolicy {
  return new SnapshotPolicy({ snapshotCount: 100, snapshotBytes: 5_000 }, lastIndex);
}

describe("member/upkeep/snapshots", () => {
  it("is due after so many entries, once at a time", () => {
    const policy = newPolicy(50);
    assert.ok(!policy.isDue(149, 0));
    assert.ok(policy.isDue(150, 0));
    policy.capture({ index: 150, term: 2 }, CONF_STATE, DATA);
    assert.ok(!policy.isDue(400, 0));
    assert.ok(policy.takeSavable({ index: 150, term: 2 }) !== undefined);
    assert.ok(!policy.isDue(400, 0), "while it is being saved");
    policy.saved(newSnapshotMetadata({ index: 150, term: 2 }));
    assert.ok(!policy.isDue(249, 0));
    assert.ok(policy.isDue(250, 0));
  });

  it("is saved when the backend has committed what it speaks of, and not twice", () => {
    const policy = newPolicy();
    policy.capture({ index: 100, term: 3 }, CONF_STATE, DATA);
    assert.equal(policy.takeSavable({ index: 99, term: 3 }), undefined);
    const { metadata } = policy.takeSavable({ index: 120, term: 3 }) ?? assert.fail("it can be saved");
    assert.deepEqual([metadata.index, metadata.term, metadata.confState], [100, 3, CONF_STATE]);
    assert.equal(policy.takeSavable({ index: 120, term: 3 }), undefined);
  });

  it("drops what it captured when a newer one is received", () => {
    const policy = newPolicy();
    policy.capture({ index: 100, term: 1 }, CONF_STATE, DATA);
    policy.received(500);
    assert.equal(policy.takeSavable({ index: 600, term: 1 }), undefined);
    assert.ok(!policy.isDue(599, 0));
    assert.ok(policy.isDue(600, 0));
  });

  it("is due after so many bytes, if an entry was applied", () => {
    const policy = newPolicy(20);
    assert.ok(!policy.isDue(21, 4_999));
    assert.ok(policy.isDue(21, 5_000));
    assert.ok(!policy.isDue(20, 5_000));
  });
});
