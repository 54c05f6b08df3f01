/** The library's messages name a member as its API does, in decimal. The peer protocol stays hexadecimal. */
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { newHardState } from "@quorate/proto";
import { formatProgressReport, PeerAckTracker } from "@quorate/raftkit";
import { freePort, listenOnLoopback, waitUntil } from "@quorate/testkit";
import { httpTransport, memoryStorage, type Replica, startReplica } from "../library.ts";
import { replayLog } from "../loop/start-raft.ts";
import { newMembers } from "../members.ts";
import { missingFromLog } from "../peers/admission/lost-data.ts";

function start(id: number, members: Record<number, string>, lines: string[] = []): Promise<Replica<void>> {
  const machine = { apply: () => {}, snapshot: () => new Uint8Array(), restore: () => {} };
  const logger = { ...silentLogger, info: (line: string) => void lines.push(line) };
  return startReplica({ id, members, machine, logger, storage: memoryStorage(), transport: httpTransport() });
}

const freeUrl = async (): Promise<string> => `http://127.0.0.1:${await freePort()}`;

describe("replicate/logged-ids", () => {
  it("logs a connected peer in decimal", async (t) => {
    const members = { 26: await freeUrl(), 27: await freeUrl() };
    const lines: string[] = [];
    const replicas = [await start(26, members, lines), await start(27, members)];
    t.after(() => Promise.all(replicas.map((replica) => replica.stop())));
    await waitUntil(
      "the peer is connected",
      60_000,
      () => lines.some((line) => line.endsWith("became active")) || undefined,
    );
    assert.ok(lines.includes("peer 27 became active"));
  });

  it("still addresses a probe in hexadecimal", async (t) => {
    const probed: unknown[] = [];
    const peer = createServer(({ url, headers }, response) => {
      if (url === "/raft/probing") probed.push(headers["x-raft-to"]);
      response.writeHead(503, { connection: "close" }).end();
    });
    const members = { 26: await freeUrl(), 27: `http://127.0.0.1:${await listenOnLoopback(peer)}` };
    const replica = await start(26, members);
    t.after(() => replica.stop().then(() => peer.close()));
    await waitUntil("the peer is probed", 60_000, () => probed.length > 0 || undefined);
    assert.equal(probed[0], "1b");
  });

  it("names the witness of lost data in decimal", () => {
    const log = replayLog({ isNew: false, snapshot: undefined, hardState: newHardState(), entries: [] });
    const report = formatProgressReport({ ...new PeerAckTracker(log).reportOn(26n), voteTerm: 2 });
    const self = { id: 26n, log, members: newMembers, appliedIndex: () => 0 };
    assert.equal(missingFromLog(self, 27n, report), "member 27 knows its vote in term 2, its log does not");
  });
});
