import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type ClusterMember, newMember } from "@quorate/machine";
import { nextStep } from "./next-step.ts";

const OWN_URL = "http://c:2380";

function member(id: number, name: string, rest: Partial<ClusterMember> = {}): ClusterMember {
  return newMember({ id: BigInt(id), name, peerUrls: [`http://${name}:2380`], ...rest });
}

const [A, B, C] = [member(1, "a"), member(2, "b"), member(3, "c")];
const MOVED = member(3, "c", { peerUrls: ["http://old:2380"] });
const UNSTARTED = member(3, "", { peerUrls: [OWN_URL] });

const LEARNER = member(4, "d", { isLearner: true });

/** `idleMs` is that of member 4, if a --join has added it. */
type Given = {
  replaces?: boolean;
  up?: readonly number[];
  silentMs?: number;
  idleMs?: number;
  maxLearners?: number;
  isReplica?: boolean;
};

function step(members: readonly ClusterMember[], given: Given = {}): string {
  const { replaces = true, up = [1, 2], silentMs = 0, maxLearners = 1, isReplica } = given;
  const idleMs = new Map(given.idleMs === undefined ? [] : [[4n, given.idleMs]]);
  const view = { members, responding: new Set(up.map(BigInt)), silentMs: () => silentMs, idleMs };
  const next = nextStep(
    { name: "c", peerUrls: [OWN_URL], replaces, isReplica, maxLearners, learnerTimeoutMs: 60_000 },
    view,
  );
  if (next.kind === "add") return "add";
  return next.kind === "remove" ? `remove ${next.member.id}` : `${next.kind}: ${next.reason}`;
}

describe("control/join/next-step", () => {
  it("adds a member that the cluster does not know, with or without --replace", () => {
    assert.equal(step([A, B]), "add");
    assert.equal(step([A], { replaces: false }), "add");
  });

  it("recognises its own peer URL in another spelling", () => {
    assert.equal(step([A, B, { ...UNSTARTED, peerUrls: ["http://C:02380"] }]), "remove 3");
  });

  it("removes a dead member of the same name only with --replace", () => {
    assert.equal(step([A, B, C]), "remove 3");
    assert.match(step([A, B, C], { replaces: false }), /^refuse: member 3 \(c at http:\/\/c:2380\) .* add --replace/);
  });

  it("never swaps a voter and a replica, and needs no learner's place for a replica", () => {
    const replica = { isLearner: true, isReplica: true };
    assert.equal(step([A, B, { ...C, ...replica }, LEARNER], { isReplica: true }), "remove 3");
    assert.match(step([A, B, C], { isReplica: true }), /^refuse: .* is a voter/);
    assert.match(step([A, B, { ...C, ...replica }]), /^refuse: .* is a read replica: add --replica/);
    assert.equal(step([A, B, C, member(4, "d", replica)]), "remove 3");
  });

  it("never removes a member that responds", () => {
    assert.match(step([A, B, MOVED], { up: [1, 2, 3], silentMs: 9_000 }), /^refuse: .* is running/);
  });

  it("gives a member at another address time to restart", () => {
    assert.match(step([A, B, MOVED], { silentMs: 4_999 }), /^wait: making sure/);
    assert.equal(step([A, B, MOVED], { silentMs: 5_000 }), "remove 3");
  });

  it("discards the learner of an interrupted join, but a voter that never published may have voted", () => {
    assert.equal(step([A, B, { ...UNSTARTED, isLearner: true }], { replaces: false }), "remove 3");
    assert.match(step([A, B, UNSTARTED], { replaces: false }), /^refuse: .* add --replace/);
    assert.equal(step([A, B, UNSTARTED]), "remove 3");
  });

  it("keeps the old member until there is room for a learner", () => {
    assert.match(step([A, B, C, LEARNER], { silentMs: 1e9 }), /^wait: too many .* member 4 .* promote or remove it/);
    assert.match(step([A, B, C], { maxLearners: 0 }), /^wait: too many learner members for --max-learners=0/);
    assert.equal(step([A, B, C, LEARNER], { maxLearners: 2 }), "remove 3");
  });

  it("first removes the learner of a join that has been dead for long, and no other", () => {
    const dead = { silentMs: 5_000, idleMs: 60_000 };
    assert.equal(step([A, B, C, LEARNER], dead), "remove 4");
    assert.equal(step([A, B, { ...LEARNER, name: "c" }], { ...dead, replaces: false }), "remove 4");
    assert.match(step([A, B, C, LEARNER], { ...dead, idleMs: 59_000 }), /^wait: .* member 4 .* is joining/);
    assert.match(step([A, B, C, LEARNER], { ...dead, up: [1, 2, 4] }), /^wait: .* member 4 .* is joining/);
    assert.match(step([A, B, C, LEARNER], { ...dead, silentMs: 0 }), /^wait: making sure that member 4/);
    assert.match(step([A, B, C, LEARNER], { ...dead, replaces: false }), /^refuse: .* add --replace/);
    assert.equal(step([A, B, { ...LEARNER, isLearner: false }], dead), "add");
  });

  it("refuses if it cannot tell which member it replaces", () => {
    assert.match(step([A, B, { ...C, name: "d" }]), /^refuse: .* another name/);
    assert.match(step([A, B, MOVED, { ...C, id: 4n }]), /^refuse: several members are named c/);
  });

  it("changes nothing unless a majority of the voters responds", () => {
    assert.match(step([A, B, C], { up: [1] }), /^wait: a change could cost the quorum: .* member 2 .* member 3 /);
    assert.match(step([A, C], { up: [1] }), /^wait: a change could cost the quorum/);
    assert.match(step([A, B, member(4, "d", { isLearner: true })], { up: [1, 4] }), /^wait: a change could cost/);
  });
});
