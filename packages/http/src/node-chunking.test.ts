/** The cost of HTTP/1.1 bodies and WebSocket messages follows the bytes, however they are split. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { describe, it } from "node:test";
import { checkChunking, listenOnLoopback, until } from "@quorate/testkit";
import { createHandlerServer } from "./node-client-handlers.ts";
import { FrameReader, frameOf } from "./request-stream.ts";

const FILE = "http/src/node-chunking";
const UPGRADE =
  "GET /stream HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n" +
  `Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${"A".repeat(22)}==\r\n\r\n`;
const [CONTINUATION, TEXT, FIN] = [0, 1, 0x80];

/** The head of a WebSocket frame, with a mask of zeros. */
const frameHead = (first, length) => String.fromCharCode(first, 0xfe, length >> 8, length & 0xff, 0, 0, 0, 0);

/** Connects to a server that collects all bodies and messages in `received`. */
async function open(t) {
  const received = [];
  const data = (chunk) => received.push(chunk);
  const serve = () => ({ data, end() {}, drained() {}, over() {} });
  const streams = { owns: (path) => path === "/stream", mayUpgrade: () => true, serve };
  const server = createHandlerServer(({ body }) => data(body), false, { streams, bodyTimeoutMs: 600_000 });
  const socket = connect(await listenOnLoopback(server), "127.0.0.1");
  const [accepted] = await once(server, "connection");
  t.after(() => socket.destroy() && accepted.destroy() && server.close());
  return { socket, accepted, received };
}

async function openWebSocket(t) {
  const opened = await open(t);
  opened.socket.write(UPGRADE);
  await once(opened.socket, "data");
  return opened;
}

describe("http/node-chunking", () => {
  it("a chunked body", (t) =>
    checkChunking(FILE, async (splitter, payload) => {
      const { socket, received } = await open(t);
      await splitter.sendChunked(socket, "POST / HTTP/1.1", payload);
      await until(() => received.length > 0, "the body");
      return received[0];
    }));

  it("a frame of a peer's request stream", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const frames = new FrameReader();
      let body: Uint8Array;
      await splitter.feed(frameOf(payload), (piece) => (body = frames.push(piece)));
      return body;
    }));

  it("WebSocket messages of up to a thousand fragments", (t) =>
    checkChunking(FILE, async (splitter, payload) => {
      const { socket, received } = await openWebSocket(t);
      const nextMessage = frameHead(FIN, 0) + frameHead(TEXT, 0);
      let count = 0;
      const fragment = (piece) =>
        (++count % 1_000 === 0 ? nextMessage : "") + frameHead(CONTINUATION, piece.length) + piece;
      socket.write(frameHead(TEXT, 0), "latin1");
      await splitter.send(socket, payload, fragment);
      socket.write(frameHead(FIN, 0), "latin1");
      await until(() => received.reduce((sum, { length }) => sum + length, 0) >= payload.length, "the messages");
      return Buffer.concat(received);
    }));

  for (const [pieces, head, piece] of [
    ["fragments", frameHead(TEXT, 0), `${frameHead(CONTINUATION, 1)}a`],
    ["socket reads", frameHead(FIN | TEXT, 17_000), "a"],
  ]) {
    it(`closes a WebSocket whose message comes in 17,000 ${pieces}`, async (t) => {
      const { socket, accepted, received } = await openWebSocket(t);
      for (const text of [head, ...Array(17_000).fill(piece)]) accepted.push(Buffer.from(text, "latin1"));
      assert.equal(received.length, 0);
      const [closeFrame] = await once(socket, "data");
      assert.equal(closeFrame.readUInt16BE(2), 1008);
    });
  }
});
