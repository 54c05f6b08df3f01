import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  encodeUtf8,
  KVService,
  LeaseService,
  newEvent,
  newKeyValue,
  newMember,
  newPutRequest,
  newRangeRequest,
  newResponseHeader,
  newWatchCreateRequest,
  newWatchResponse,
  type WatchRequest,
} from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { JobQueue } from "./queue/job-queue.ts";
import { ignore, type Operation, operationOf } from "./task.ts";

const key = encodeUtf8("k");
const REPLICA = { header: undefined, isReplica: true };
/** Within this time an idle endpoint is probed, and the result has its effect. */
const PROBED_MS = 8_000;

function voterAndReplica(preferReplicas: boolean): ScriptedMembers {
  const members = new ScriptedMembers({ voter: "up", replica: "up" }, { preferReplicas });
  members.identities.set("replica", REPLICA);
  members.advance(PROBED_MS);
  return members;
}

/** Returns the members that receive four such calls. */
function targets(members: ScriptedMembers, call: () => Operation<unknown>): string {
  const urls = Array.from({ length: 4 }, () => {
    members.start(call());
    members.last.respond({});
    return members.last.url;
  });
  return [...new Set(urls)].sort().join();
}

function readers(members: ScriptedMembers): string {
  return targets(members, () => members.core.call(KVService.range, newRangeRequest({ key, serializable: true })));
}

describe("client/replicas", () => {
  for (const prefers of [true, false]) {
    it(`sends writes and leases to a replica only without a voter, with preferReplicas ${prefers}`, () => {
      const members = voterAndReplica(prefers);
      const put = () => members.core.call(KVService.put, newPutRequest({ key }));
      assert.equal(readers(members), prefers ? "replica" : "replica,voter");
      assert.equal(targets(members, put), "voter");
      assert.equal(
        targets(members, () => members.core.call(LeaseService.leaseKeepAlive, { ID: 1n })),
        "voter",
      );
      members.conditions.set("voter", "down");
      members.advance(PROBED_MS);
      assert.equal(targets(members, put), "replica");
    });
  }

  for (const fault of ["down", "frozen", "stale"] as const) {
    it(`reads from a voter for as long as the replica is ${fault}`, () => {
      const members = voterAndReplica(true);
      if (fault === "stale") members.identities.set("replica", { ...REPLICA, isStale: true });
      else members.conditions.set("replica", fault);
      members.advance(PROBED_MS);
      for (let second = 0; second < 30; second++) {
        assert.equal(readers(members), "voter");
        members.advance(1_000);
      }
      members.conditions.set("replica", "up");
      members.identities.set("replica", REPLICA);
      members.advance(PROBED_MS);
      assert.equal(readers(members), "replica");
    });
  }

  it("returns a watch to the replica after an event, even if the replica is a little behind", () => {
    const members = voterAndReplica(true);
    const at = (revision: number) => ({ header: newResponseHeader({ clusterId: 1n, revision }) });
    members.core.watch(newWatchCreateRequest({ key }), { onEvents: ignore, onError: assert.fail });
    members.last.fail(14, "etcdserver: no leader");
    members.last.respond(newWatchResponse({ ...at(5), created: true }));
    members.advance(PROBED_MS);
    members.last.respond(
      newWatchResponse({ ...at(6), events: [newEvent({ kv: newKeyValue({ key, modRevision: 6 }) })] }),
    );
    members.last.respond(newWatchResponse({ ...at(5), created: true }));
    members.last.respond(at(6));
    const calls = members.received.map(({ method, url }) => `${method} ${url}`);
    assert.deepEqual(calls, ["Watch replica", "Watch voter", "Watch replica", "Range replica", "Watch replica"]);
    const { requestUnion } = members.last.requests[0] as WatchRequest;
    assert.equal(requestUnion?.kind === "createRequest" && requestUnion.value.startRevision, 7);
  });

  const urlOf = (name: string): string => `http://${name}:1`;
  const list = ["v1", "v2", "r1", "r2"].map((name) => {
    const isReplica = name.startsWith("r");
    return newMember({ name, clientURLs: [urlOf(name)], isLearner: isReplica, isReplica });
  });
  for (const [given, preferReplicas, expected] of [
    ["v1", false, "v1 v2"],
    ["r1", false, "r1"],
    ["r1 v1", false, "r1 v1 v2"],
    ["v1", true, "r1 r2 v1 v2"],
    ["r1", true, "r1 v1 v2"],
  ] as const) {
    it(`syncs from ${given} to ${expected}, with preferReplicas ${preferReplicas}`, () => {
      for (const mode of ["extend", "replace"] as const) {
        const conditions = Object.fromEntries(given.split(" ").map((name) => [urlOf(name), "up" as const]));
        const members = new ScriptedMembers(conditions, { preferReplicas, sync: { mode, intervalMs: 1_000 } });
        members.last.respond({ members: list });
        assert.deepEqual(members.core.pool.statuses.map(({ url }) => url).sort(), expected.split(" ").map(urlOf), mode);
      }
    });
  }

  it("reads the position of a push where it writes", () => {
    const members = voterAndReplica(true);
    members.start(operationOf(new JobQueue(members.core, "q").newNames(1)));
    assert.deepEqual([members.last.method, members.last.url], ["Range", "voter"]);
  });

  for (const [condition, waitMs, reader] of [
    ["up", 1, "http://replica:1"],
    ["down", 1, "http://voter:1"],
    ["frozen", 1_000, "http://voter:1"],
  ])
    it(`has connected ${waitMs} ms after it learns of a replica that is ${condition}`, () => {
      const sync = { intervalMs: 30_000, mode: "extend" };
      const members = new ScriptedMembers({ "http://voter:1": "up" }, { preferReplicas: true, sync });
      members.conditions.set("http://replica:1", condition);
      members.identities.set("http://replica:1", REPLICA);
      const connected = members.start(operationOf(members.core.connected(5_000)));
      const replica = newMember({ name: "r", clientURLs: ["http://replica:1"], isLearner: true, isReplica: true });
      members.last.respond({ members: [newMember({ name: "v", clientURLs: ["http://voter:1"] }), replica] });
      assert.equal(connected.length, 0);
      members.advance(waitMs);
      assert.deepEqual([connected.length, readers(members)], [1, reader]);
    });
});
