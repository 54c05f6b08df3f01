import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { rankSuccessors } from "@quorate/raftkit";
import { type HandOverDeps, handOver, type StoppingMember } from "./hand-over.ts";

/** Member 1 leads, 5 is a learner, and 6 is not connected. */
const STATUS = {
  id: 1n,
  progress: new Map([9, 7, 9, 8, 9, 9].map((match, i) => [BigInt(i + 1), { match, isLearner: i === 4 }])),
};

describe("control/leadership/hand-over", () => {
  it("chooses the connected voter with the longest log", () => {
    assert.equal(rankSuccessors(STATUS, (id) => id !== 6n)[0], 3n);
    assert.equal(rankSuccessors(STATUS, (id) => id === 5n)[0], undefined);
  });

  it("tries every connected voter, those with free disk space first", () => {
    assert.deepEqual(run(undefined, {}), ["3", "4", "2", "done"]);
    assert.deepEqual(run(undefined, { hasDiskSpace: (id) => id !== 3n }), ["4", "2", "3", "done"]);
  });

  it("prefers a member only if its log is as long as any", () => {
    const preferring = (preferred: bigint) => (id: bigint) => Number(id === preferred);
    assert.deepEqual(run(undefined, { preferenceFor: preferring(4n) }), ["3", "4", "2", "done"]);
    assert.deepEqual(
      rankSuccessors(STATUS, () => true, preferring(6n)),
      [6n, 3n, 4n, 2n],
    );
  });

  it("stays after the transfer while peers forward proposals, for ten heartbeats at most", () => {
    assert.deepEqual(run(4n, {}), ["3", "4", "wait", "done"]);
    assert.deepEqual(run(3n, { lastForwardedMs: () => 0 }), ["3", ...Array<string>(10).fill("wait"), "done"]);
  });
});

/** Returns the transfers and waits of a hand-over in which only `taker` accepts. */
function run(taker: bigint | undefined, overrides: Partial<HandOverDeps>): string[] {
  const events: string[] = [];
  const member: StoppingMember = {
    raft: { isLeader: true, status: () => STATUS },
    now: () => 0,
    activeSince: (id) => (id === 6n ? undefined : 0),
    moveLeader: (target, done) => {
      events.push(`${target}`);
      done(target === taker ? undefined : "TimeoutLeaderTransfer");
    },
  };
  const after = (_ms: number, wake: () => void): (() => void) => {
    events.push("wait");
    wake();
    return () => {};
  };
  const deps = { heartbeatMs: 100, hasDiskSpace: () => true, lastForwardedMs: () => -1, logger: silentLogger };
  handOver(member, { ...deps, timers: { after }, ...overrides }, () => events.push("done"));
  return events;
}
