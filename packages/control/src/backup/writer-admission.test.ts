/** Covers what the simulator's drills lack: etcd, restores from snapshots, and histories without a record. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { currentHistories, type SavedHistory } from "./lineage.ts";
import { type ObservedCluster, WriterAdmission } from "./writer-admission.ts";

const NOW_MS = 1_000_000;
const SAVED: SavedHistory = {
  history: "a",
  clusterId: 1n,
  historyId: 7n,
  peerUrls: ["http://a:2380", "http://b:2380"],
  firstRevision: 50,
  lastRevision: 90,
  answeredMs: 900_000,
};
const OTHER = { clusterId: 2n, revision: 60, peerUrls: ["http://c:2380"] };
const OWN = { ...OTHER, clusterId: 1n, historyId: 7n, revision: 90, hasStartedEmpty: true };
const [RESTORED, EMPTY] = [false, true].map((hasStartedEmpty) => ({ historyId: 8n, hasStartedEmpty }));

const writer = (takeOver?: string): WriterAdmission => new WriterAdmission({ writeIntervalMs: 4_000, takeOver });
const from = (answeredMs: number, seenMs: number) => ({ ...RESTORED, source: { history: "a", answeredMs, seenMs } });

/** Returns the verdict, or if a history `new` begins, the histories that are current then. */
function outcome(cluster: Partial<ObservedCluster>, histories = [SAVED], admission = writer()): string {
  const verdict = admission.judge({ ...OTHER, ...cluster }, histories, NOW_MS);
  if (verdict.kind !== "begin") return verdict.kind;
  const current = currentHistories([{ ...SAVED, history: "new", lineage: verdict.lineage }, ...histories]);
  return current.map(({ history }) => history).join();
}

describe("control/backup/writer-admission", () => {
  const cases: [string, Partial<ObservedCluster>, string][] = [
    ["the saved cluster", OWN, "continue"],
    ["another cluster, even a restored one", { ...RESTORED }, "unrelated"],
    ["a restore with the same cluster ID", { clusterId: 1n, ...RESTORED }, "new"],
    ["a restore on one of the same machines", { peerUrls: ["http://b:2380"], ...RESTORED }, "new"],
    ["a snapshot that was restored beside production", { clusterId: 1n, ...RESTORED, copiedMs: 899_000 }, "fork"],
    ["a bootstrap with the same flags", { clusterId: 1n, revision: 500, ...EMPTY }, "empty"],
    ["old volumes that have come back", { ...OWN, revision: 60 }, "new"],
    ["an etcd that has gone back", { clusterId: 1n }, "new"],
    ["an etcd that is before the whole backup", { clusterId: 1n, revision: 49 }, "empty"],
    ["a restore on new peer URLs", from(900_000, 950_000), "new"],
    ["a restore before the last upload", from(895_000, 901_000), "new"],
    ["a restore before the last upload, with a slow clock", from(895_000, 1_000), "new"],
    ["a drill just before the last answer", from(895_000, 899_000), "fork"],
    ["a drill with a fast clock", from(800_000, 5_000_000), "fork"],
  ];
  for (const [title, cluster, expected] of cases)
    it(`${expected}: ${title}`, () => assert.equal(outcome(cluster), expected));

  it("accepts an empty cluster if the backup has nothing to restore", () => {
    assert.equal(outcome({ clusterId: 1n, ...EMPTY }, [{ ...SAVED, firstRevision: undefined }]), "new");
  });

  it("still refuses an empty etcd after it has overtaken the backup", () => {
    const admission = writer();
    const clusters = [{ revision: 1 }, { revision: 60 }, { revision: 500 }, from(900_000, 950_000)];
    const outcomes = clusters.map((cluster) => outcome({ clusterId: 1n, ...cluster }, [SAVED], admission));
    assert.deepEqual(outcomes, ["empty", "empty", "empty", "new"]);
  });

  /** Returns the outcomes of one writer for successive states of an etcd with the saved cluster ID. */
  function outcomesOfEtcd(states: Partial<ObservedCluster>[], saved = SAVED): string[] {
    const admission = writer();
    return states.map((state) => outcome({ clusterId: 1n, ...state }, [saved], admission));
  }

  it("accepts an empty etcd once it has been restored, but not once it has been emptied again", () => {
    const empty = [1, 500, 60].map((revision) => ({ revision, minStartRevision: 0 }));
    for (const evidence of [{ minStartRevision: 3 }, { matches: "a" }]) {
      const states = [...empty, { revision: 90, ...evidence }, { revision: 95 }, ...empty];
      assert.equal(outcomesOfEtcd(states).join(), "empty,empty,empty,new,new,empty,empty,empty");
    }
  });

  it("refuses an etcd that was restored to before the whole backup, until it is restored again", () => {
    const states = [
      { revision: 40, minStartRevision: 30 },
      { revision: 500, minStartRevision: 35 },
      { revision: 90, minStartRevision: 85 },
    ];
    assert.deepEqual(outcomesOfEtcd(states), ["empty", "empty", "new"]);
  });

  it("refuses an empty etcd although the first snapshot is empty too", () => {
    const states = [{ revision: 1 }, { revision: 500 }];
    assert.deepEqual(outcomesOfEtcd(states, { ...SAVED, firstRevision: 1 }), ["empty", "empty"]);
  });

  it("compares no clocks for a restore at the endpoints that it has followed", () => {
    for (const cluster of [{ ...RESTORED, revision: 5, copiedMs: 1 }, from(895_000, 899_000)]) {
      const admission = writer();
      admission.followed("a");
      assert.equal(outcome(cluster, [SAVED], admission), "new");
    }
  });

  it("recognizes a fork of etcd or of the volumes when the original answers meanwhile", () => {
    for (const cluster of [{ clusterId: 1n }, { ...OWN, revision: 60 }]) {
      const admission = writer();
      assert.equal(outcome(cluster, [SAVED], admission), "new");
      assert.equal(outcome({ ...cluster, revision: 500 }, [{ ...SAVED, answeredMs: NOW_MS + 1 }], admission), "fork");
    }
  });

  it("contests a history that a drill began under 0.2.0", () => {
    assert.equal(outcome(OWN, [{ ...SAVED, history: "drill", historyId: 9n }, SAVED]), "new,drill");
  });

  it("stays in doubt if a history that another has outlived loses its record", () => {
    const current = (firstSavedMs) =>
      currentHistories([{ ...SAVED, history: "b", isAnonymous: true, firstSavedMs }, SAVED]).map(
        ({ history }) => history,
      );
    assert.deepEqual([current(899_000), current(901_000)], [["b", "a"], ["b"]]);
  });

  it("replaces an anonymous history only with a cluster that has its last change", () => {
    const histories = [{ ...SAVED, clusterId: 0n, historyId: undefined, peerUrls: undefined, isAnonymous: true }];
    const outcomes = [{ ...OWN, matches: "a" }, OWN, OTHER].map((cluster) => outcome(cluster, histories));
    assert.deepEqual(outcomes, ["new", "new,a", "unrelated"]);
  });

  it("obeys --take-over only while it names the newest history", () => {
    assert.deepEqual(
      ["a", "earlier"].map((name) => outcome({}, [SAVED], writer(name))),
      ["new", "unrelated"],
    );
  });
});
