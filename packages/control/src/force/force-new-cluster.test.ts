import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { encodeContext, newMember, openMachine } from "@quorate/machine";
import {
  ConfChangeType,
  encodeInternalRaftRequest,
  encodeUtf8,
  newConfChange,
  newEntry,
  newHardState,
  newInternalRaftRequest,
  newPutRequest,
} from "@quorate/proto";
import { confChangeOfEntry, encodeConfChange } from "@quorate/raft";
import { forceNewCluster } from "./force-new-cluster.ts";
import { startRevisionOf } from "./start-revision.ts";

const SELF = 1n;
const TERM = 4;
const WALL_MS = Date.parse("2027-01-01");
const { ConfChangeAddNode: ADD, ConfChangeAddLearnerNode: ADD_LEARNER, ConfChangeRemoveNode: REMOVE } = ConfChangeType;

const PUT = {
  data: encodeInternalRaftRequest(
    newInternalRaftRequest({ body: { kind: "put", value: newPutRequest({ key: encodeUtf8("k") }) } }),
  ),
};

function change(type, nodeId) {
  const member = newMember({ id: nodeId, peerUrls: [`http://m${nodeId}:2380`], isLearner: type === ADD_LEARNER });
  const context = encodeContext({ member, isPromote: false });
  return encodeConfChange({ kind: "v1", change: newConfChange({ type, nodeId, context }) });
}

function logOf(...parts) {
  const entries = parts.map((part, i) => newEntry({ ...part, index: i + 1, term: TERM }));
  return { entries, hardState: newHardState({ term: TERM, commit: 1 }), snapshot: undefined };
}

/** Carries out the writes, and returns the log and the backend after them. */
function force({ log, backend = new MemoryBackend() }, options = {}) {
  const state = { backend, machine: openMachine(backend) };
  const member = { id: SELF, log, state, keepsRevisions: false, wasForced: false, wallMs: WALL_MS, ...options };
  let [after, changes] = [log, []];
  for (const write of forceNewCluster(member)) {
    if (write.kind === "commitBackend") backend.commit(write.applied);
    else if (write.kind === "snapshot") after = { ...after, entries: [], snapshot: write.snapshot.metadata };
    else {
      after = { ...after, hardState: write.hardState, entries: [...after.entries, ...write.entries] };
      changes = [...changes, ...write.entries.map((entry) => confChangeOfEntry(entry).change)];
    }
  }
  const { currentRev, compactRev } = openMachine(backend).parts.store;
  const names = changes.map(({ type, nodeId }) => `${type === ADD ? "add" : "remove"} ${nodeId}`);
  return { log: after, backend, changes: names, currentRev, compactRev };
}

describe("control/force/force-new-cluster", () => {
  const founders = [SELF, 2n, 3n].map((id) => change(ADD, id));

  it("keeps what may have been acknowledged, removes everybody else, and discards the log", () => {
    const { log, changes, currentRev } = force({ log: logOf(...founders, PUT, PUT) }, { keepsRevisions: true });
    assert.deepEqual(changes, ["remove 2", "remove 3"]);
    assert.equal(currentRev, 3);
    assert.deepEqual([log.snapshot.index, log.hardState.commit, log.snapshot.confState.voters], [7, 7, [SELF]]);
  });

  it("counts changes that are not yet applied, but not those that are rejected", () => {
    const later = [change(REMOVE, 2n), change(ADD_LEARNER, 9n), PUT, change(ADD_LEARNER, 7n), change(ADD, 8n)];
    assert.deepEqual(force({ log: logOf(...founders, ...later) }).changes, ["remove 3", "remove 8", "remove 9"]);
  });

  it("promotes a learner before it removes the others", () => {
    assert.deepEqual(force({ log: logOf(change(ADD, 2n), change(ADD_LEARNER, SELF)) }).changes, ["add 1", "remove 2"]);
  });

  it("refuses a member that its own log removes", () => {
    assert.throws(() => force({ log: logOf(...founders, change(REMOVE, SELF)) }), /does not list it/);
  });

  it("raises and compacts the revision, unless the member is still alone from a forced start", () => {
    const first = force({ log: logOf(...founders, PUT) }, { wasForced: true });
    const raised = startRevisionOf(2, WALL_MS);
    assert.deepEqual([first.currentRev, first.compactRev], [raised, raised]);
    const later = { wasForced: true, wallMs: WALL_MS + 1_000 };
    assert.equal(force(first, later).currentRev, raised);
    const entries = [newEntry({ ...change(ADD, 4n), index: first.log.snapshot.index + 1, term: TERM })];
    const grown = force({ ...first, log: { ...first.log, entries } }, later);
    assert.equal(grown.currentRev, startRevisionOf(raised, later.wallMs));
  });
});
