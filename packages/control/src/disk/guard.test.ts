import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { newMember } from "@quorate/machine";
import { DiskGuard } from "./guard.ts";

describe("control/disk/guard", () => {
  it("reports the version of a silent voter as unknown, and leaves a silent replica out", () => {
    const members = [1n, 2n, 3n, 4n].map((id) => newMember({ id, isLearner: id > 2n, isReplica: id > 2n }));
    const requestVersion = ({ id }, done) => done(id === 3n ? { server: "3.5.0", isDiskLow: true } : undefined);
    const deps = { memberId: 1n, version: "3.6.0", dirs: [], isLeader: () => true };
    const guard = new DiskGuard({ ...deps, members: () => members, requestVersion });
    const polls = [];
    guard.poll((versions) => polls.push(versions));
    assert.deepEqual(polls, [["3.6.0", undefined, "3.5.0"]]);
    assert.equal(guard.refusesGrowth, false);
  });
});
