import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newMemberTrace, RaftRole, type RoleChange, TracePoint } from "@quorate/proto";
import { electionsOf } from "./elections.ts";
import { axisOf } from "./log-axis.ts";
import { stepsOf, ticksUpTo } from "./trace-steps.ts";

const { FOLLOWER, CANDIDATE, PRE_CANDIDATE, LEADER } = RaftRole;

function change(ageMs: number, term: number, role: RaftRole, { leader = 0n, vote = 0n } = {}): RoleChange {
  return { ageMs, term, role, leader, vote };
}

describe("dashboard/raft", () => {
  it("chooses the finest axis that shows every mark", () => {
    const log = (appliedIndex: number, storedIndex: number) => ({
      appliedIndex,
      commitIndex: storedIndex,
      storedIndex,
    });
    assert.deepEqual(axisOf([]), { start: 0, step: 1 });
    assert.deepEqual(axisOf([log(3, 8)]), { start: 0, step: 1 });
    assert.deepEqual(axisOf([log(100, 100), log(85, 90)]), { start: 84, step: 1 });
    assert.deepEqual(axisOf([log(100, 100), log(84, 90)]), { start: 68, step: 2 });
    assert.deepEqual(axisOf([log(0, 0), log(1e9, 1e9)]), { start: 0, step: 1e8 });
  });

  it("finds a split vote, and times the election after it from the first loss of the leader", () => {
    const before = change(9_000, 2, FOLLOWER, { leader: 1n });
    const second = [before, change(900, 2, PRE_CANDIDATE), change(890, 3, CANDIDATE, { vote: 2n })];
    const third = [before, change(895, 3, CANDIDATE, { vote: 3n }), change(120, 4, FOLLOWER, { vote: 2n })];
    const elections = electionsOf([
      { id: 2n, changes: [...second, change(100, 4, LEADER, { leader: 2n, vote: 2n })] },
      { id: 3n, changes: [...third, change(95, 4, FOLLOWER, { leader: 2n, vote: 2n })] },
      // It has restarted, and found the leader later.
      { id: 1n, changes: [change(10, 4, FOLLOWER, { leader: 2n })] },
    ]);
    assert.deepEqual(elections, [
      { term: 4, leader: 2n, candidates: [2n], voters: [2n, 3n], ageMs: 100, tookMs: 800 },
      { term: 3, leader: undefined, candidates: [2n, 3n], voters: [], ageMs: 895, tookMs: undefined },
      { term: 2, leader: 1n, candidates: [], voters: [1n], ageMs: 9_000, tookMs: undefined },
    ]);
  });

  it("pairs the ends of a message, and keeps one whose other end was not measured", () => {
    const sent = [2n, 3n].map((peer) => ({ point: TracePoint.APPEND_SENT, atUs: 10, peer }));
    const members = [
      newMemberTrace({ ID: 1n, events: [...sent, { point: TracePoint.ACK_RECEIVED, atUs: 90, peer: 3n }] }),
      newMemberTrace({ ID: 2n, events: [{ point: TracePoint.APPEND_RECEIVED, atUs: 30, peer: 1n }] }),
      newMemberTrace({ ID: 3n, error: "it runs etcd" }),
    ];
    assert.deepEqual(stepsOf({ members }), [
      { kind: "append", lane: 0, toLane: 1, atUs: 10, endUs: 30 },
      { kind: "append", lane: 0, toLane: 2, atUs: 10, endUs: undefined },
      { kind: "ack", lane: 2, toLane: 0, atUs: 90, endUs: undefined },
    ]);
  });

  it("puts round ticks on a time axis", () => {
    assert.deepEqual(ticksUpTo(1), [0]);
    assert.deepEqual(ticksUpTo(3_400), [0, 1_000, 2_000, 3_000]);
    assert.deepEqual(ticksUpTo(6_000), [0, 2_000, 4_000, 6_000]);
  });
});
