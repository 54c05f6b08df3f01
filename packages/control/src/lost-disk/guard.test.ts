import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MemoryBackend } from "@quorate/base";
import { openMachine } from "@quorate/machine";
import { memberStart } from "@quorate/member";
import {
  ConfChangeType,
  type Entry,
  encodeUtf8,
  MessageType,
  newConfChange,
  newConfState,
  newEntry,
  newHardState,
  newMessage,
  newSnapshotMetadata,
} from "@quorate/proto";
import { encodeConfChange } from "@quorate/raft";
import { formatProgressReport, PeerAckTracker } from "@quorate/raftkit";
import { checkRestart, type LostDiskDeps } from "./guard.ts";

const [SELF, A, B] = [1n, 2n, 3n];
const TERM = 2;

describe("control/lost-disk/guard", () => {
  it("refuses a former leader of two voters whose log lacks an entry that it committed", () => {
    assert.match(restart(newEntry()) ?? "", /^\/data is older than .* committed entry 12, and its log ends at 11/);
  });

  it("asks a peer at its second URL if a proxy at the first cannot reach it", () => {
    assert.match(restart(newEntry(), ["proxy", "a"]) ?? "", /is older than/);
  });

  it("accepts it if a voter that only its log knows completed the quorum", () => {
    const change = newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: B });
    assert.equal(restart(newEntry(encodeConfChange({ kind: "v1", change }))), undefined);
  });
});

/** Restarts with a backend at index 10 and a log that ends with `last` at 11. A has seen it commit entry 12. */
function restart(last: Entry, peerUrls = ["a"]): string | undefined {
  const backend = new MemoryBackend();
  backend.commit({ index: 10, term: TERM });
  const lessor = { minTtlSeconds: 1, maxClockStepMs: 300, checkpointIntervalMs: undefined };
  const machine = openMachine(backend, { lessor, maxLearners: 1 });
  const log = {
    hardState: newHardState({ term: TERM, vote: SELF, commit: 11 }),
    snapshot: newSnapshotMetadata({ index: 10, term: TERM, confState: newConfState({ voters: [SELF, A] }) }),
    entries: [{ ...last, index: 11, term: TERM }],
  };
  const tracker = new PeerAckTracker({ firstIndex: () => 1, lastIndex: () => 12, term: () => TERM });
  tracker.note(newMessage({ type: MessageType.MsgApp, from: SELF, term: TERM, commit: 12 }));
  const deps: LostDiskDeps = {
    id: SELF,
    members: [{ id: A, peerUrls }],
    get: ({ url }, done) =>
      done({
        status: url === "proxy" ? 502 : 200,
        headers: {},
        body: encodeUtf8(formatProgressReport(tracker.reportOn(SELF))),
      }),
  };
  const verdicts: (string | undefined)[] = [];
  checkRestart(deps, memberStart(log, { backend, machine }, undefined), "/data", (refusal) =>
    verdicts.push(refusal?.message),
  );
  assert.equal(verdicts.length, 1);
  return verdicts[0];
}
