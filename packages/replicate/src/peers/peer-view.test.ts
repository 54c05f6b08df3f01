import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { EntryType, newEntry, newHardState } from "@quorate/proto";
import { formatProgressReport, PeerAckTracker } from "@quorate/raftkit";
import { replayLog } from "../loop/start-raft.ts";
import { newMembers } from "../members.ts";
import { memoryStorage } from "../memory.ts";
import { PeerView } from "./peer-view.ts";
import { statusMessage } from "./status.ts";

/**
 * Replica 1 knows the voters 1 and 2 and has applied one of its two entries. As the leader, it had committed a third.
 */
async function failuresAtRestart(typeOfUnapplied: EntryType): Promise<unknown[]> {
  const open = memoryStorage();
  const entries = [newEntry({ index: 1, term: 2 }), newEntry({ index: 2, term: 2, type: typeOfUnapplied })];
  await (await open(undefined as never)).save(newHardState({ term: 2, commit: 1 }), entries, true);
  const storage = await open(undefined as never);
  const log = replayLog(storage.restored);
  const runId = new Uint8Array(8);
  const members = { ...newMembers(), urls: new Map([1n, 2n].map((id) => [id, `http://a:${id}`])) };
  const failures: unknown[] = [];
  const view = new PeerView({
    ...{ id: 1n, runId, version: 0, acceptsStreams: false, isFounding: false, storage, log, logger: silentLogger },
    lineage: {},
    members: () => members,
    leader: () => 0n,
    appliedIndex: () => 1,
    host: { now: () => 0, nextTurn: () => {} },
    send: () => {},
    onFailed: (error) => void failures.push((error as { code: string }).code),
  });
  const report = formatProgressReport({ ...new PeerAckTracker(log).reportOn(1n), ledCommit: 3, lastIndex: 3 });
  const sender = { run: "b", disk: "b", startedEmpty: true, isDurable: true, isFounding: false, acceptsStreams: false };
  const progress = { version: 0, applied: 3, records: [], silentMs: [], compared: 0 };
  view.receive(statusMessage(2n, 1n, { ...sender, ...progress, startCheck: { run: runId.toHex(), report } }));
  return failures;
}

describe("replicate/peer-view", () => {
  it("refuses a former leader that lacks an entry whose quorum needed its disk", async () => {
    assert.deepEqual(await failuresAtRestart(EntryType.EntryNormal), ["LostData"]);
  });

  it("accepts it if an unapplied membership change may have made a quorum without it", async () => {
    assert.deepEqual(await failuresAtRestart(EntryType.EntryConfChange), []);
  });
});
