import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type LeaderlessCluster, planRecovery, rankSurvivors, type Survivor } from "./lost-quorum.ts";

function survivor(id: number, commitIndex: number, last?: [number, number], rest: Partial<Survivor> = {}): Survivor {
  const lastEntry = last && { term: last[0], index: last[1] };
  return { id: BigInt(id), isLearner: false, commitIndex, lastEntry, data: "sound", connected: [], ...rest };
}

const plain = (id: number, rest: Partial<Survivor> = {}): Survivor => survivor(id, 9, [2, 9], rest);

function plan(voters: number, survivors: Survivor[], rest: Partial<LeaderlessCluster> = {}) {
  const ids = Array.from({ length: voters }, (_, i) => BigInt(i + 1));
  return planRecovery({ voters: ids, survivors, isOneHistory: true, ...rest });
}

const RANKINGS: readonly (readonly [title: string, survivors: Survivor[], ranked: number[]])[] = [
  ["a longer log before a higher commit index", [survivor(1, 9, [2, 9]), survivor(2, 7, [2, 10])], [2, 1]],
  ["a later term before a deposed leader's tail", [survivor(1, 5, [2, 90]), survivor(2, 5, [3, 7])], [2, 1]],
  ["committed entries before a later term", [survivor(1, 5, [3, 6]), survivor(2, 8, [2, 8])], [2, 1]],
  ["a voter before a learner with the same log", [plain(1, { isLearner: true }), plain(2)], [2, 1]],
  ["a learner before a voter with less", [plain(1), survivor(2, 9, [2, 10], { isLearner: true })], [2, 1]],
  ["equal members by id", [plain(2), plain(1)], [1, 2]],
  ["no damaged member", [plain(1, { data: "corrupt" }), plain(2, { data: "repairing" }), survivor(3, 1, [1, 1])], [3]],
  ["by commit index if a log is unknown", [survivor(1, 5, [2, 90]), survivor(2, 6)], [2, 1]],
  ["a known log before an unknown one", [survivor(1, 9), plain(2)], [2, 1]],
];

describe("diagnosis/lost-quorum", () => {
  for (const [title, survivors, expected] of RANKINGS) {
    it(`ranks ${title}`, () => {
      for (const order of [survivors, survivors.toReversed()]) {
        assert.deepEqual(
          rankSurvivors(order).map(({ id }) => Number(id)),
          expected,
        );
      }
    });
  }

  it("waits while a quorum runs, also if only a survivor sees it", () => {
    assert.deepEqual(plan(3, [plain(1), plain(2, { data: "corrupt" })]), { action: "wait", unseen: [] });
    assert.deepEqual(plan(3, [plain(1, { connected: [3n] })]), { action: "wait", unseen: [3n] });
  });

  it("counts neither learners nor repairing members for the quorum", () => {
    const survivors = [plain(1, { connected: [2n, 7n, 8n] }), plain(2, { data: "repairing" }), plain(7)];
    const expected = { action: "force-new-cluster", best: 1n, isRankingExact: true, mayLoseWrites: true };
    assert.deepEqual(plan(3, survivors), { ...expected, unseen: [8n] });
  });

  it("rules out a loss only if the compared logs meet every quorum", () => {
    const mayLose = (voters: number, ...survivors: Survivor[]): unknown => {
      const recovery = plan(voters, survivors);
      return recovery.action === "force-new-cluster" ? recovery.mayLoseWrites : recovery.action;
    };
    assert.equal(mayLose(2, plain(1)), false);
    assert.equal(mayLose(4, plain(1), plain(2)), false);
    assert.equal(mayLose(5, plain(1), plain(2)), true);
    assert.equal(mayLose(4, plain(1), plain(2, { data: "corrupt" })), true);
    assert.equal(mayLose(4, plain(1), survivor(2, 9)), true);
    assert.equal(mayLose(0, plain(1)), true);
  });

  it("says when it could not compare the logs", () => {
    const expected = { action: "force-new-cluster", best: 1n, unseen: [], mayLoseWrites: true };
    assert.deepEqual(plan(5, [plain(1), survivor(2, 9)]), { ...expected, isRankingExact: false });
  });

  it("names no survivor among damaged members, or across histories", () => {
    assert.equal(plan(3, [plain(1, { data: "corrupt" })]).action, "restore");
    assert.equal(plan(3, [plain(1), plain(2)], { isOneHistory: false }).action, "choose-history");
  });
});
