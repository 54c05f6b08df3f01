import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newMember } from "@quorate/machine";
import { nextShrinkStep, surplusOf } from "./shrink.ts";

const FIVE = [0, 1, 2, 3, 4].map((n) => newMember({ id: BigInt(n), name: `db-${n}` }));

describe("control/join/shrink", () => {
  it("keeps a quorum and its leader at every step, or removes nobody, whoever is down and whoever leads", () => {
    for (let down = 0; down < 32; down++) {
      const healthy = new Set(FIVE.flatMap(({ id }, n) => (down & (1 << n) ? [] : id)));
      if (healthy.size < 3) continue;
      for (const first of healthy) {
        for (const size of [0, 1, 2, 3, 4]) {
          const view = { members: FIVE, healthy, leader: first };
          const next = () => nextShrinkStep({ name: "db", size }, view);
          for (let step = next(); step.kind === "transfer" || step.kind === "remove"; step = next()) {
            if (step.kind === "transfer") view.leader = step.to.id;
            else view.members = view.members.toSpliced(view.members.indexOf(step.member), 1);
            const working = view.members.filter(({ id }) => healthy.has(id));
            assert.ok(working.length > view.members.length / 2 && working.some(({ id }) => id === view.leader));
          }
          const isSafe = size > 0 && down % (1 << size) === 0;
          assert.deepEqual([next().kind, view.members], isSafe ? ["done", FIVE.slice(0, size)] : ["refuse", FIVE]);
        }
      }
    }
  });

  it("refuses if the quorum was lost after the list was read", () => {
    const view = { members: FIVE.slice(0, 3), healthy: new Set([0n]), leader: 0n };
    assert.equal(nextShrinkStep({ name: "db", size: 1 }, view).kind, "refuse");
  });

  it("refuses if a member that stays is missing or a learner", () => {
    const healthy = new Set(FIVE.map(({ id }) => id));
    for (const members of [FIVE.slice(1), FIVE.with(0, { ...FIVE[0]!, isLearner: true })])
      assert.equal(nextShrinkStep({ name: "db", size: 3 }, { members, healthy, leader: 1n }).kind, "refuse");
  });

  it("removes read replicas through the leader even if all are down, and no other member of their name", () => {
    const members = FIVE.map((member, n) => ({ ...member, isLearner: n < 3, isReplica: n < 2 }));
    const next = (size: number) =>
      nextShrinkStep({ name: "db", size, ofReplicas: true }, { members, healthy: new Set([3n, 4n]), leader: 4n });
    for (const size of [0, 1])
      assert.deepEqual(next(size), { kind: "remove", member: members[size], through: members[4] });
    assert.deepEqual(next(2), { kind: "done" });
  });

  it("finds an unstarted member by its host, and leaves other names alone", () => {
    const unstarted = newMember({ id: 9n, peerUrls: ["https://db-10.db.shop.svc:2380"] });
    const others = ["db-replica-4", "mydb-4", "db-04", "db", ""].map((name) => newMember({ id: 8n, name }));
    assert.deepEqual(surplusOf({ name: "db", size: 3 }, [...others, unstarted]), [unstarted]);
  });
});
