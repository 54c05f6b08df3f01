/** Batches of renewals between a real peer client and a real peer listener, with and without a stream. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { describe, it } from "node:test";
import { LEASE_BATCH_PATH } from "@quorate/api";
import { createPeerListener, FrameReader, frameOf, requestStreams } from "@quorate/http";
import { PeerClient } from "./node-peer-client.ts";

/** The peer echoes each body, except that it refuses "refuse" and holds "hold". */
async function start(t, { hasStreams = true } = {}) {
  const peer = { wasStreamed: false, streams: 0 };
  const handler = ({ target, body }, respond) => {
    peer.wasStreamed = target !== LEASE_BATCH_PATH;
    const text = Buffer.from(body).toString();
    if (text !== "hold") respond({ status: text === "refuse" ? 412 : 200, headers: [], body });
  };
  const streams = hasStreams ? requestStreams(LEASE_BATCH_PATH, handler) : undefined;
  const server = createServer(createPeerListener(handler, false, streams)).listen(0, "127.0.0.1");
  server.on("request", ({ url }) => url !== LEASE_BATCH_PATH && peer.streams++);
  await once(server, "listening");
  const client = new PeerClient(undefined);
  t.after(() => {
    client.close();
    server.close().closeAllConnections();
  });
  const request = { method: "POST", url: `http://127.0.0.1:${server.address().port}`, path: LEASE_BATCH_PATH };
  const ask = async (text) => {
    const reply = await client.ask({ ...request, body: Buffer.from(text), timeoutMs: 60_000 });
    return reply && `${reply.status} ${Buffer.from(reply.body)}`;
  };
  for (let n = 0; hasStreams ? !peer.wasStreamed : peer.streams === 0; n++) {
    assert.ok(n < 5_000, "no stream was opened");
    assert.equal(await ask(`${n}`), `200 ${n}`);
  }
  return { peer, server, ask };
}

describe("server/peers/request-stream", () => {
  it("sends frequent batches on one stream", async (t) => {
    const { peer, ask } = await start(t);
    for (const text of ["", "a", "b".repeat(65_536), "c"]) {
      assert.equal(await ask(text), `200 ${text}`);
      assert.deepEqual(peer, { wasStreamed: true, streams: 1 });
    }
  });

  it("passes a batch that hangs, and fails that one with its connection", async (t) => {
    const { server, ask } = await start(t);
    const held = ask("hold");
    assert.equal(await ask("next"), "200 next");
    server.closeAllConnections();
    assert.equal(await held, undefined);
  });

  it("ends the stream at a refusal, so that the next attempt gets the status", async (t) => {
    const { ask } = await start(t);
    assert.deepEqual([await ask("refuse"), await ask("refuse"), await ask("a")], [undefined, "412 refuse", "200 a"]);
  });

  it("keeps to ordinary requests where the peer waits for the end of a body, as some proxies do", async (t) => {
    const { peer, ask } = await start(t, { hasStreams: false });
    for (let n = 0; n < 10; n++) assert.equal(await ask("a"), "200 a");
    assert.deepEqual(peer, { wasStreamed: false, streams: 1 });
  });

  it("reads a frame in pieces, and refuses one that is too large or is followed by another", () => {
    const [reader, frame] = [new FrameReader(), frameOf(Uint8Array.of(7, 8))];
    const results = [...frame].map((byte) => reader.push(Uint8Array.of(byte)));
    assert.deepEqual(results, [...Array(5).fill("incomplete"), Uint8Array.of(7, 8)]);
    assert.equal(reader.push(Uint8Array.of(0, 1, 0, 1)), "invalid");
    assert.equal(reader.push(Uint8Array.of(...frame, 0)), "invalid");
  });
});
