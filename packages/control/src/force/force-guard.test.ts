import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type ClusterMember, encodeMember, formatMember, newMember } from "@quorate/machine";
import { ConfChangeType, encodeUtf8, newConfChange, newEntry } from "@quorate/proto";
import { encodeConfChange } from "@quorate/raft";
import { UNMARKED } from "../history/record.ts";
import type { PeerGet } from "../ports.ts";
import { checkForcedStart } from "./force-guard.ts";

/** Members are letters, and their own URLs; capitals are learners. The forced member is a. */
function membersOf(letters: string): ClusterMember[] {
  return [...letters].map((letter) => {
    const name = letter.toLowerCase();
    return newMember({ id: BigInt(name.charCodeAt(0)), name, peerUrls: [name], isLearner: letter !== name });
  });
}

type Given = {
  responder?: string;
  lists?: string;
  status?: number;
  cluster?: string;
  forcedIndex?: number;
  otherUrls?: string[];
};

/** Returns the members that the refusal names, "left" or "proceeds". */
function verdict(inLog: string, up: string, given: Given = {}): string {
  const { lists = inLog, status = 200, cluster = "c1", forcedIndex, otherUrls } = given;
  const entries = membersOf(inLog).map((member, i) => {
    const type = member.isLearner ? ConfChangeType.ConfChangeAddLearnerNode : ConfChangeType.ConfChangeAddNode;
    const context = encodeMember(otherUrls === undefined ? member : { ...member, peerUrls: [] });
    const change = newConfChange({ type, nodeId: member.id, context });
    return newEntry({ ...encodeConfChange({ kind: "v1", change }), term: 1, index: i + 1 });
  });
  const body = encodeUtf8(`[${membersOf(lists).map((member) => formatMember(member))}]`);
  const get: PeerGet = ({ url }, done) =>
    done(
      up.includes(url)
        ? { status, body, headers: { "x-etcd-cluster-id": cluster, "x-quorate-responder": given.responder } }
        : undefined,
    );
  const label = { clusterId: 0xc1n, memberId: 97n, history: UNMARKED };
  let result = "";
  checkForcedStart(
    { label, log: { snapshot: undefined, entries }, otherUrls: otherUrls ?? [], forcedIndex },
    get,
    (no) => {
      const named = [...(no?.message.matchAll(/ at (\w)\)/g) ?? [])].map(([, url]) => url).join("");
      result = no === undefined ? "proceeds" : named || "left";
    },
  );
  return result;
}

describe("control/force/force-guard", () => {
  const cases: readonly (readonly [string, Parameters<typeof verdict>, string])[] = [
    ["nobody responds", ["abc", ""], "proceeds"],
    ["this member and one of three respond", ["abc", "c"], "c"],
    ["two of five are no quorum", ["abcde", "b"], "proceeds"],
    ["one member responds at two URLs", ["abcde", "bc", { responder: "62" }], "proceeds"],
    ["a member responds at the URL of another", ["abc", "c", { responder: "62" }], "b"],
    ["half of the voters are no quorum", ["abcd", "b"], "proceeds"],
    ["a learner does not count", ["abcD", "d"], "proceeds"],
    ["this member does not count as a learner", ["Abcd", "b"], "proceeds"],
    ["the only voter would evict a running learner", ["aB", "b"], "b"],
    ["the original of a copied single member responds", ["a", "a"], "proceeds"],
    ["the peers belong to another cluster", ["abc", "bc", { cluster: "c2" }], "proceeds"],
    ["the peers hold another history", ["abc", "bc", { status: 412 }], "proceeds"],
    ["the quorum has members that the log does not know", ["abcde", "bf", { lists: "bfg" }], "bf"],
    ["the log has no URLs", ["abc", "b", { otherUrls: ["b", "c"] }], "b"],
    ["a voter was added since the flag took effect", ["ab", "", { forcedIndex: 1 }], "left"],
    ["only a learner was added since", ["aB", "", { forcedIndex: 1 }], "proceeds"],
    ["an addition before that was rejected", ["ab", "", { forcedIndex: 2 }], "proceeds"],
  ];
  for (const [name, input, expected] of cases)
    it(`${name}: ${expected}`, () => assert.equal(verdict(...input), expected));
});
