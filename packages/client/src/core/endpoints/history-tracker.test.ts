import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  newMember,
  newPutRequest,
  newWatchCreateRequest,
  newWatchResponse,
} from "@quorate/proto";
import { ScriptedMembers } from "../../testing/scripted-members.ts";
import { operationOf } from "../task.ts";

const key = encodeUtf8("k");
const identity = (historyId) => ({ header: { clusterId: 1n }, historyId });
const put = (members) => members.start(members.core.call(KVService.put, newPutRequest({ key })));

/** Members that have responded to a probe with these history IDs. */
function membersOf(ids, options) {
  const members = new ScriptedMembers(Object.fromEntries(Object.keys(ids).map((url) => [url, "up"])), options);
  for (const [url, id] of Object.entries(ids)) members.identities.set(url, identity(id));
  members.advance(6_000);
  return members;
}

function watching(members, startRevision = 0) {
  const errors = [];
  members.core.watch(newWatchCreateRequest({ key, startRevision }), {
    onEvents: () => {},
    onError: ({ code }) => errors.push(code),
  });
  const create = (revision, historyId = 0n) =>
    members.last.respond(newWatchResponse({ header: { clusterId: 1n, revision }, created: true, historyId }));
  const resume = (revision, historyId) => {
    members.last.fail(14, "connection lost");
    create(revision, historyId);
  };
  return { errors, create, resume };
}

describe("client/history: a watch", () => {
  it("asks a quorum before it takes a lower revision for a restore", () => {
    const members = membersOf({ a: 0n });
    const { errors, create, resume } = watching(members);
    create(50);
    resume(40);
    assert.deepEqual([members.last.method, members.last.requests[0].serializable], ["Range", false]);
    members.last.respond({ header: { revision: 50 } });
    members.advance(100);
    assert.deepEqual([members.last.method, errors], ["Watch", []]);
    create(49);
    members.last.respond({ header: { revision: 49 } });
    assert.deepEqual(errors, ["ClusterChanged"]);
  });

  it("may start at a future revision", () => {
    const members = membersOf({ a: 0n });
    const { errors, create, resume } = watching(members, 1_000);
    create(50);
    resume(50);
    assert.deepEqual([members.last.method, members.last.isOpen, errors], ["Watch", true, []]);
  });

  it("continues when an ID appears or disappears, and remembers it", () => {
    const members = membersOf({ a: 0n });
    const { errors, create, resume } = watching(members);
    create(50);
    for (const id of [7n, 0n]) resume(50, id);
    assert.deepEqual([errors, members.last.requests[0].requestUnion.value.history], [[], { knownId: 7n }]);
    resume(50, 8n);
    assert.deepEqual(errors, ["ClusterChanged"]);
  });

  it("knows an ID that the cluster got while its stream was open", () => {
    const members = membersOf({ a: 0n });
    const { errors, create, resume } = watching(members);
    create(50);
    members.identities.set("a", identity(7n));
    members.advance(6_000);
    resume(50, 8n);
    assert.deepEqual(errors, ["ClusterChanged"]);
  });

  it("waits for a member whose ID is pending", () => {
    const members = membersOf({ a: 7n });
    const { errors } = watching(members);
    const cancelReason = "rpc error: code = Unavailable desc = quorate: the member does not know its history ID yet";
    members.last.respond(newWatchResponse({ created: true, canceled: true, cancelReason }));
    assert.deepEqual([members.received.length, errors], [2, []]);
  });

  for (const [what, ids, header, expected] of [
    ["continues at", [7n], { revision: 50, raftTerm: 5 }, []],
    ["notices a lower revision at", [7n], { revision: 40, raftTerm: 5 }, ["ClusterChanged"]],
    ["notices a lower term at", [7n], { revision: 60, raftTerm: 2 }, ["ClusterChanged"]],
    ["notices the return to", [8n, 7n], { revision: 50, raftTerm: 5 }, ["ClusterChanged"]],
  ])
    it(`${what} an ID that an upgrade has drawn`, () => {
      const members = membersOf({ a: 0n });
      for (const historyId of ids) members.core.history.learn({ clusterId: 1n, historyId });
      const { errors } = watching(members);
      const create = (fields, more) =>
        members.last.respond(newWatchResponse({ header: { clusterId: 1n, ...fields }, created: true, ...more }));
      create({ revision: 50, raftTerm: 5 }, { historyId: 7n });
      members.last.fail(14, "connection lost");
      create(header, { historyId: 8n, isHistoryContinued: true });
      if (members.last.method === "Range") members.last.respond({ header });
      assert.deepEqual(errors, expected);
    });
});

describe("client/history: endpoints", () => {
  it("refuses two histories, and accepts a member without an ID", () => {
    assert.match(put(membersOf({ a: 7n, b: 8n }))[0].error.message, /a is of cluster 1, history 7; b is of .* 8/);
    assert.deepEqual(put(membersOf({ a: 7n, b: 0n })), []);
  });

  it("follows a restore of all members, although it learns of them one by one", () => {
    const members = membersOf({ a: 7n, b: 7n });
    const results = [];
    for (const url of ["a", "b"]) members.identities.set(url, identity(8n));
    members.core.history.doubted(() => results.push(members.core.history.mismatch));
    members.advance(6_000);
    assert.deepEqual([results, members.core.history.current.historyId], [[undefined], 8n]);
  });

  it("connects without waiting for an endpoint that is down or frozen", () => {
    const members = new ScriptedMembers({ a: "up", b: "down", c: "frozen" });
    assert.deepEqual(members.start(operationOf(members.core.connected(5_000))), [{ value: undefined }]);
  });

  it("logs in again after it has lost all connections, if its token has a raft index", () => {
    for (const [token, next] of [
      ["secret.12", "Authenticate"],
      ["a.signed.token", "Put"],
    ]) {
      const members = membersOf({ a: 0n }, { credentials: { kind: "password", user: "u", password: "p", token } });
      for (const condition of ["down", "up"]) {
        members.conditions.set("a", condition);
        members.advance(6_000);
      }
      put(members);
      assert.equal(members.last.method, next);
    }
  });

  it("drops synced endpoints that are of another history than the configured one", () => {
    const [a, b] = ["http://a:1", "http://b:1"];
    const members = membersOf({ [a]: 7n }, { sync: { intervalMs: 30_000, mode: "extend" } });
    members.identities.set(b, identity(8n));
    members.last.respond({ members: [a, b].map((url) => newMember({ name: url, clientURLs: [url] })) });
    members.advance(1_000);
    put(members);
    assert.deepEqual([members.last.method, members.core.pool.statuses.map(({ url }) => url)], ["Put", [a]]);
  });
});
