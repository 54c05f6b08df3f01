import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  Contact,
  newClusterReport,
  newHealthReport,
  newMemberReport,
  newPeerHealth,
  newRaftReport,
  newReportedMember,
  newStoreReport,
} from "@quorate/proto";
import { observationsOf } from "./from-report.ts";
import { recoveryAdvice, recoveryOf } from "./recovery.ts";

const WRONG_NAME = "Hostname/IP does not match certificate's altnames";

/** Returns the advice if only m1 responds. The others fail with `errors`. */
function adviceFor(errors, { peers = [], hasMemberList = true, repair } = {}) {
  const state = { commitIndex: 9, revision: 1, connected: [], repair, health: newHealthReport({ peers }) };
  const all = [undefined, ...errors].map((error, i) => ({
    ...{ id: BigInt(i + 1), name: `m${i + 1}`, isLearner: false, error },
    state: error === undefined ? state : undefined,
  }));
  const facts = { lastEntry: { index: 9, term: 2 }, connected: [], corruptIds: [], replicaIds: [] };
  const raft = new Map([[1n, { ...facts, memberIds: all.map(({ id }) => id) }]]);
  const cluster = { members: hasMemberList ? all : all.slice(0, 1), raft, hasMemberList, isOneHistory: true };
  return JSON.stringify(recoveryAdvice(recoveryOf(cluster), cluster));
}

/** Returns the plan that the dashboard shows for five voters, of which only the first ones respond. */
function planFrom(...responding) {
  const down = { contact: Contact.UNREACHABLE };
  const members = [1n, 2n, 3n, 4n, 5n].map((ID, i) => newReportedMember({ ID, ...(responding[i] ?? down) }));
  return recoveryOf(observationsOf(newClusterReport({ members })));
}

function reporting(raft, health = {}) {
  const parts = { raft: newRaftReport(raft), store: newStoreReport(), health: newHealthReport(health) };
  return { report: newMemberReport(parts) };
}

describe("diagnosis/recovery", () => {
  it("ranks the members' reports by their logs, also that of an older release", () => {
    const older = reporting({ storedIndex: 8, entries: [{ index: 8, term: 3 }] });
    const { best, isRankingExact } = planFrom(reporting({ storedIndex: 9, storedTerm: 2 }), older);
    assert.deepEqual([best, isRankingExact], [2n, true]);
  });

  it("neither ranks a member without a report, nor forces a member of a replaced history", () => {
    const connected = reporting({}, { peers: [newPeerHealth({ ID: 2n, isConnected: true })] });
    const { survivors, unseen } = planFrom(connected, { contact: Contact.ETCD });
    assert.deepEqual([survivors.map(({ id }) => id), unseen], [[1n], [2n]]);
    assert.equal(planFrom(reporting({}, { isSuperseded: true })).action, "choose-history");
  });

  it("counts a member that fails on a certificate as running", () => {
    assert.match(adviceFor(["refused", "refused"]), /are down \(m2, m3\).*--force-new-cluster/);
    assert.doesNotMatch(adviceFor([WRONG_NAME, WRONG_NAME]), /are down|--force-new-cluster/);
    assert.match(adviceFor([WRONG_NAME, "refused", "refused", "refused"]), /are down \(m3, m4, m5\).*Stop m1, m2,/);
  });

  it("advises a rebuild before a restore if the only survivor is repairing its data", () => {
    const advice = adviceFor(["refused", "refused"], { repair: { isInProgress: true } });
    assert.match(advice, /#rebuild-a-backend-without-a-peer.*restore a backup/);
  });

  it("believes a survivor that has seen a peer's certificate, even without a member list", () => {
    const peers = [newPeerHealth({ ID: 2n, dialFailure: "their_certificate" })];
    assert.match(adviceFor(["refused", "refused"], { peers, hasMemberList: false }), /A majority is running/);
  });
});
