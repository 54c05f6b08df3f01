/** Two transports whose link is slower than the socket's buffers suggest. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { silentLogger } from "@quorate/base";
import { MessageType, newEntry, newMessage, newSnapshot } from "@quorate/proto";
import { freePort, listenOnLoopback, SlowLink, until } from "@quorate/testkit";
import { createPeerServer } from "./node-peer-server.ts";
import { Transport } from "./node-transport.ts";

const LIMITS = { linkHeartbeatMs: 50, writeTimeoutMs: 1_000, streamQueue: 1_000 };
const WITHIN_MS = 30_000;

async function connected(t) {
  const link = new SlowLink({}, t);
  const ends = [];
  for (const id of [1n, 2n]) {
    const end = { port: await freePort(), received: [], reports: [], streams: 0 };
    const raft = {
      process: (m) => end.received.push(m),
      isIdRemoved: () => false,
      reportUnreachable: () => end.reports.push("unreachable"),
      reportSnapshot: (_id, outcome) => end.reports.push(outcome),
    };
    const identity = { id, clusterId: 9n, version: "3.5.30", urls: [] };
    end.transport = new Transport({ identity, limits: LIMITS }, { raft, logger: silentLogger, onRemoved() {} });
    const server = createPeerServer(undefined, (request, response) => {
      end.transport.handle(request, response);
      if (request.url.includes("/stream/")) end.streams++;
    });
    await listenOnLoopback(server, await link.intercept(end.port));
    t.after(() => {
      end.transport.stop();
      server.close().closeAllConnections();
    });
    ends.push(end);
  }
  const [from, to] = ends;
  from.transport.addPeer(2n, [`http://127.0.0.1:${to.port}`]);
  to.transport.addPeer(1n, [`http://127.0.0.1:${from.port}`]);
  const isUp = () => from.streams === 2 && to.streams === 2 && from.transport.stats(2n).receivedBytes > 0;
  await until(isUp, "all streams", WITHIN_MS);
  return { link, from, to };
}

const append = (index, entries) => newMessage({ type: MessageType.MsgApp, from: 1n, to: 2n, term: 1, index, entries });

describe("rafthttp: slow links", () => {
  it("keeps a stream that is blocked for longer than the write timeout while the peer is alive", async (t) => {
    const { link, from, to } = await connected(t);
    link.shape = { bytesPerSecond: 250_000 };
    const data = new Uint8Array(1_000_000);
    from.transport.send(Array.from({ length: 20 }, (_, i) => append(i, [newEntry({ index: i + 1, term: 1, data })])));
    await until(() => to.received.length > 0, "the first entry", WITHIN_MS);
    from.transport.send(Array.from({ length: 2 * LIMITS.streamQueue }, () => append(20, [])));
    assert.deepEqual(from.reports, []);
    link.shape = {};
    await until(() => to.received.length > 20, "all entries", WITHIN_MS);
  });

  it("lets the response to a heartbeat overtake a large proposal, and keeps proposals in order", async (t) => {
    const { link, from, to } = await connected(t);
    link.shape = { bytesPerSecond: 250_000 };
    const ends = { from: 1n, to: 2n };
    const proposal = (bytes) =>
      newMessage({ type: MessageType.MsgProp, ...ends, entries: [newEntry({ data: new Uint8Array(bytes) })] });
    const response = newMessage({ type: MessageType.MsgHeartbeatResp, ...ends, term: 1 });
    from.transport.send([proposal(1_500_000), proposal(1), response]);
    await until(() => to.received.length > 0, "the first message", WITHIN_MS);
    const bytesAtFirst = link.carriedBytes;
    link.shape = {};
    await until(() => to.received.length === 3, "all messages", WITHIN_MS);
    assert.deepEqual(
      to.received.map(({ type, entries }) => [type, entries[0]?.data.length]),
      [
        [MessageType.MsgHeartbeatResp, undefined],
        [MessageType.MsgProp, 1_500_000],
        [MessageType.MsgProp, 1],
      ],
    );
    // The receiver handles proposals last if they arrive together with other messages, so the order proves too little.
    assert.ok(bytesAtFirst < 1_500_000, `the response arrived after ${bytesAtFirst} bytes`);
  });

  it("finds a peer active again when it sends after a failed POST", async (t) => {
    const { from } = await connected(t);
    // The receiver has no store for a backend, and refuses it.
    const snapshot = newMessage({ type: MessageType.MsgSnap, from: 1n, to: 2n, snapshot: newSnapshot() });
    from.transport.sendSnapshot(snapshot, [Uint8Array.of(1)]);
    await until(() => from.reports.includes("failure"), "the refusal", WITHIN_MS);
    await until(() => from.transport.activeSince(2n) !== undefined, "the peer to be active", WITHIN_MS);
  });
});
