import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { catalogWith } from "../testing/samples.ts";
import { judgeSuccession, type ObservedCluster } from "./succession.ts";

const SAVED = { ...catalogWith("s50 c50-90"), historyId: 7n, peerUrls: ["http://a:2380", "http://b:2380"] };
const OTHER = {
  clusterId: 2n,
  revision: 60,
  peerUrls: ["http://c:2380"],
  history: undefined,
  isAtSameEndpoints: false,
};
const [RESTORED, EMPTY] = [false, true].map((hasStartedEmpty) => ({ id: 8n, hasStartedEmpty }));

describe("backup/succession", () => {
  const cases: [string, Partial<ObservedCluster>, string][] = [
    ["another cluster, even a restored one", { history: RESTORED }, "stranger"],
    ["a restore with the same cluster ID", { clusterId: 1n, history: RESTORED }, "successor"],
    ["a restore on one of the same machines", { peerUrls: ["http://b:2380"], history: RESTORED }, "successor"],
    ["a restore of an older snapshot", { isAtSameEndpoints: true, revision: 5, history: RESTORED }, "successor"],
    ["a bootstrap with the same flags", { clusterId: 1n, revision: 500, history: EMPTY }, "empty"],
    ["old volumes that have come back", { history: { id: 7n, hasStartedEmpty: true } }, "successor"],
    ["an etcd that has gone back", { clusterId: 1n }, "successor"],
    ["an etcd that is before the whole backup", { clusterId: 1n, revision: 49 }, "empty"],
  ];
  for (const [title, cluster, verdict] of cases)
    it(`${verdict}: ${title}`, () => assert.equal(judgeSuccession({ ...OTHER, ...cluster }, [SAVED]), verdict));

  it("accepts an empty cluster if the backup has nothing to restore", () => {
    assert.equal(judgeSuccession({ ...OTHER, clusterId: 1n, history: EMPTY }, [catalogWith("c1-5")]), "successor");
  });
});
