import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { DiskPolicy } from "./policy.ts";

describe("control/disk/policy", () => {
  it("transfers leadership on a low disk and leaves on a full one, while a majority has space", () => {
    const { policy, actions } = setUp({ isLeader: true });
    policy.update("low");
    assert.deepEqual(actions.splice(0), ["low", "transfer"]);
    policy.update("low");
    assert.deepEqual(actions, []);
    policy.update("full");
    assert.deepEqual(actions.splice(0), ["suspend clients", "away"]);
    assert.equal(policy.refusesGrowth, false);
    for (const level of ["full", "low", "enough"] as const) policy.update(level);
    assert.deepEqual(actions, ["resume clients", "low", "enough"]);
  });

  it("stays and refuses growth if no majority has space", () => {
    const { policy, actions } = setUp({ majorityHasSpace: false, isLeader: true });
    for (const level of ["low", "full", "enough"] as const) {
      policy.update(level);
      assert.deepEqual([policy.refusesGrowth, actions.splice(0)], [level !== "enough", [level]]);
    }
  });

  it("returns if the majority runs out of space too", () => {
    const { policy, actions, cluster } = setUp({});
    policy.update("full");
    cluster.majorityHasSpace = false;
    actions.length = 0;
    policy.update("full");
    assert.deepEqual([policy.refusesGrowth, actions], [true, ["resume clients", "full"]]);
  });

  it("remains the leader and refuses growth if the transfer fails", () => {
    const { policy, actions, cluster } = setUp({ isLeader: true });
    cluster.acceptsTransfer = false;
    policy.update("full");
    assert.deepEqual([policy.refusesGrowth, actions], [true, ["low", "transfer", "full"]]);
  });
});

function setUp(initial: { majorityHasSpace?: boolean; isLeader?: boolean }) {
  const cluster = { majorityHasSpace: true, isLeader: false, acceptsTransfer: true, ...initial };
  const actions: string[] = [];
  const policy = new DiskPolicy({
    checkMajority: (done) => done(cluster.majorityHasSpace),
    isLeader: () => cluster.isLeader,
    transferLeadership(done) {
      actions.push("transfer");
      if (cluster.acceptsTransfer) cluster.isLeader = false;
      done();
    },
    suspendClients(done) {
      actions.push("suspend clients");
      done();
    },
    resumeClients: () => actions.push("resume clients"),
    onState: (state) => actions.push(state),
  });
  return { policy, actions, cluster };
}
