import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { encodeUtf8 } from "@quorate/proto";
import { LEARNING, UNMARKED } from "../history/record.ts";
import { ServingPolicy } from "./policy.ts";

/** The first member leads. One entry is committed in each tick, and a member applies it unless it is stuck. */
function clusterOf(size, { history = UNMARKED, lead = 1n, name = "m" } = {}) {
  const voters = Array.from({ length: size }, (_, i) => BigInt(i + 1));
  const cluster = { committed: 0, requests: 0, responses: [] };
  const members = voters.map((memberId) => {
    const raft = { lead, isLeader: memberId === lead, commitIndex: 0, appliedIndex: 0, isPublished: true };
    const member = { memberId, raft: { ...raft, confState: { voters } }, reads: [], states: [], isStuck: false };
    member.position = { commitIndex: 0, snapshotIndex: 0 };
    member.status = () => ({ status: 200, body: encodeUtf8(JSON.stringify({ serving: member.policy.report })) });
    member.confirmRead = (done) => {
      cluster.requests++;
      member.reads.push(done);
    };
    member.policy = new ServingPolicy(
      { tickMs: 100, electionTicks: 10, history },
      {
        member,
        leaderPosition: member.position,
        ownListing: () => ({ name }),
        isAway: () => member.isAway === true,
        requestStatus: (id, done) => {
          cluster.requests++;
          const response = members[Number(id) - 1].status();
          cluster.responses.push(() => done(response));
        },
        onChange: (state) => member.states.push(state),
        logger: silentLogger,
      },
    );
    return member;
  });
  const tick = () => {
    cluster.committed++;
    for (const respond of cluster.responses.splice(0)) respond();
    for (const { raft, position, reads, policy, isStuck } of members) {
      position.commitIndex = cluster.committed;
      if (!isStuck) raft.appliedIndex = cluster.committed;
      if (!isStuck) for (const done of reads.splice(0)) done(undefined);
      policy.tick();
      policy.afterStep();
    }
  };
  const run = (seconds) => {
    for (let i = 0; i < 10 * seconds; i++) tick();
    return members.map(({ policy }) => policy.state).join(" ");
  };
  run(1);
  return Object.assign(cluster, { members, run });
}

describe("control/serving/policy", () => {
  it("asks for one read index at the start, and nothing while it keeps up", () => {
    const cluster = clusterOf(3);
    assert.equal(cluster.run(100), "serving serving serving");
    assert.equal(cluster.requests, 3);
  });

  for (const [what, history, name, state] of [
    ["a released or imported directory", UNMARKED, "", "leaderless"],
    ["a restored directory", { kind: "new", origin: "restore" }, "", "leaderless"],
    ["a member that has joined and caught up", LEARNING, "m", "leaderless"],
    ["a member that has only joined", LEARNING, "", "waiting"],
    ["a founder that has never had a leader", { kind: "new", origin: "bootstrap" }, "", "waiting"],
  ]) {
    it(`is ${state} after three election timeouts without a leader, for ${what}`, () => {
      const { run } = clusterOf(1, { history, name, lead: 0n });
      assert.deepEqual([run(1.9), run(0.1)], ["starting", state]);
    });
  }

  it("applies its own log before it serves without a leader", () => {
    const { members, run } = clusterOf(1, { lead: 0n });
    members[0].raft.commitIndex = 100;
    assert.deepEqual([run(8), run(1)], ["starting", "leaderless"]);
  });

  it("closes sooner for a snapshot than for entries, and opens when it has caught up", () => {
    const { members, run } = clusterOf(5);
    members[3].isStuck = members[4].isStuck = true;
    members[4].position.snapshotIndex = 11;
    assert.equal(run(2), "serving serving serving serving behind");
    assert.equal(run(2), "serving serving serving behind behind");
    members[3].isStuck = members[4].isStuck = false;
    assert.equal(run(2), "serving serving serving serving serving");
  });

  for (const [what, stuck] of [
    ["the leader lags", [0]],
    ["all followers lag", [1, 2]],
  ]) {
    it(`closes no member if ${what}`, () => {
      const { members, run } = clusterOf(3);
      for (const i of stuck) members[i].isStuck = true;
      run(100);
      for (const { states } of members) assert.deepEqual(states, ["serving"]);
    });
  }

  for (const [what, change] of [
    ["another voter is down", (members) => Object.assign(members[1], { status: () => undefined })],
    ["another voter falls behind", (members) => Object.assign(members[1], { isStuck: true })],
    ["it becomes the leader", (members) => Object.assign(members[2].raft, { isLeader: true })],
  ]) {
    it(`opens although it is behind if ${what}`, () => {
      const { members, run } = clusterOf(3);
      members[2].isStuck = true;
      run(10);
      change(members);
      run(100);
      assert.deepEqual(members[2].states, ["serving", "behind", "serving"]);
    });
  }

  it("counts on etcd and earlier releases", () => {
    const { members, run } = clusterOf(3);
    members[0].status = () => ({ status: 404, body: new Uint8Array() });
    members[1].status = () => ({ status: 200, body: encodeUtf8("{}") });
    members[2].isStuck = true;
    assert.equal(run(10), "serving serving behind");
  });

  it("changes ever more rarely if it keeps up only without clients", () => {
    const { members, run } = clusterOf(3);
    for (let second = 0; second < 600; second++) {
      members[2].isStuck = members[2].policy.isOpen;
      run(1);
    }
    assert.equal(members[2].states.filter((state) => state === "behind").length, 10);
  });

  it("catches up before it serves again after a full disk", () => {
    const { members, run } = clusterOf(3);
    members[2].isAway = members[2].isStuck = true;
    run(1);
    members[2].isAway = false;
    assert.equal(run(1), "serving serving behind");
    members[2].isStuck = false;
    assert.equal(run(1), "serving serving serving");
  });

  it("opens although each read takes long, if it applies what it learns of at once", () => {
    const { members, run } = clusterOf(3, { lead: 0n });
    const [, distant] = members;
    const reads = [];
    distant.confirmRead = (done) => reads.push(done);
    distant.raft.lead = 1n;
    run(2);
    reads[0](undefined);
    run(0.1);
    assert.equal(distant.policy.state, "serving");
  });

  it("forwards renewals while it is behind only if it has served, and so knows the users", () => {
    for (const lead of [1n, 0n]) {
      const { members, run } = clusterOf(3, { lead });
      members[1].isStuck = true;
      members[1].raft.lead = 1n;
      run(6);
      assert.deepEqual([members[1].policy.state, members[1].policy.forwardsRenewals], ["behind", lead === 1n]);
    }
  });
});
