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

type Given = { readonly replaces?: boolean; readonly up?: readonly number[]; readonly silentMs?: number };

function step(members: readonly ClusterMember[], { replaces = true, up = [1, 2], silentMs = 0 }: Given = {}): string {
  const view = { members, responding: new Set(up.map(BigInt)), silentMs: () => silentMs };
  const next = nextStep({ name: "c", peerUrls: [OWN_URL], replaces }, view);
  if (next.kind === "add") return "add";
  return next.kind === "remove" ? `remove ${next.member.id}` : `${next.kind}: ${next.reason}`;
}

describe("control/join/next-step", () => {
  it("adds a member that the cluster does not know, with or without --replace", () => {
    assert.equal(step([A, B]), "add");
    assert.equal(step([A], { replaces: false }), "add");
  });

  it("removes a dead member of the same name only with --replace", () => {
    assert.equal(step([A, B, C]), "remove 3");
    assert.match(step([A, B, C], { replaces: false }), /^refuse: member 3 \(c at http:\/\/c:2380\) .* add --replace/);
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
