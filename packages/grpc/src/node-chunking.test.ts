/** The cost of HTTP/2 in both directions follows the bytes, however they are split. */
import assert from "node:assert/strict";
import { Duplex } from "node:stream";
import { describe, it } from "node:test";
import { concatBytes, EMPTY_BYTES } from "@quorate/base";
import { checkChunking, until } from "@quorate/testkit";
import { ClientConnection } from "./client-connection.ts";
import { HpackEncoder } from "./hpack/encoder.ts";
import { HeaderField } from "./hpack/header-field.ts";
import { Flag, FrameType, PREFACE, Setting } from "./http2/frame.ts";
import { DEFAULT_LIMITS } from "./http2/limits.ts";
import { SERVER_KEEPALIVE } from "./http2/ping-policy.ts";
import { MessageReader } from "./message-reader.ts";
import { Link } from "./node-link.ts";
import { GrpcServer } from "./node-server.ts";
import { Turn } from "./node-turn.ts";
import { RESPONSE_HEAD } from "./response-fields.ts";
import { Router } from "./router.ts";
import { BIDI, frame, RawClient, UNARY, uint32 } from "./testing/raw-client.ts";

const FILE = "grpc/src/node-chunking";
const SETTINGS = frame(FrameType.Settings, 0, 0);
const END = frame(FrameType.Data, Flag.EndStream, 1);

const slices = (bytes, size) =>
  Array.from({ length: Math.ceil(bytes.length / size) || 1 }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
const message = (bytes) => concatBytes([Uint8Array.of(0), uint32(bytes.length), bytes]);
const messages = (bytes) => concatBytes(slices(bytes, 100).map(message));
const dataFrames = (bytes) => concatBytes(slices(bytes, 16_384).map((part) => frame(FrameType.Data, 0, 1, part)));

function socketWith(methods) {
  return Object.assign(new Duplex({ read() {}, ...methods }), { setNoDelay() {}, setKeepAlive() {} });
}

describe("grpc/node-chunking", () => {
  for (const [name, pauses] of [
    ["a handler that pauses after each request", true],
    ["one long request", false],
  ]) {
    it(`DATA frames for ${name}`, () =>
      checkChunking(FILE, async (splitter, payload) => {
        const [client, received] = [new RawClient(), []];
        client.open(1, BIDI.path);
        const [call] = client.calls;
        let hasEnded = false;
        call.onMessage = (request) => received.push(request) && call.pause();
        call.onEnd = () => (hasEnded = true);
        await splitter.feed((pauses ? messages : message)(payload), (piece) => client.send(dataFrames(piece)));
        client.send(END);
        for (let i = 0; i < received.length; i++) call.resume();
        assert.deepEqual([hasEnded, client.core.connection.intake.heldBytes], [true, 0]);
        return concatBytes(received);
      }));
  }

  it("DATA frames for a client that pauses after each response", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const options = { limits: DEFAULT_LIMITS, keepalive: SERVER_KEEPALIVE, authority: "a", userAgent: "b" };
      const limits = { maxReceiveBytes: 100, maxWaitingCalls: 1 };
      const client = new ClientConnection({ ...options, ...limits }, { ...new Turn(), wake() {} });
      const [{ connection }, received] = [client, []];
      connection.receive(SETTINGS);
      const onMessage = (response) => {
        // A listener may resume while it is being called.
        call.pause();
        call.resume();
        call.pause();
        received.push(response);
      };
      const call = client.stream(BIDI, {}, { onMessage, onStatus() {} });
      connection.receive(frame(FrameType.Headers, Flag.EndHeaders, 1, new HpackEncoder().encode(RESPONSE_HEAD)));
      await splitter.feed(messages(payload), (piece) => connection.receive(dataFrames(piece)));
      for (let i = 0; i < received.length; i++) call.resume();
      return concatBytes(received);
    }));

  it("output for a peer that opens its window a few bytes at a time", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const [client, received] = [new RawClient(), []];
      client.send(frame(FrameType.Settings, 0, 0, [0, Setting.InitialWindowSize, ...uint32(0)]));
      client.open(1, BIDI.path);
      const { sender, streams } = client.core.connection;
      await splitter.feed(payload, (piece) => sender.data(streams.get(1), piece, false));
      for (let sent = 0; sent < payload.length; sent += 32) {
        client.send(frame(FrameType.WindowUpdate, 0, 1, uint32(32)));
        received.push(client.frames().at(-1).payload);
      }
      return concatBytes(received);
    }));

  it("output for a socket that is full", () =>
    checkChunking(FILE, async (splitter, payload) => {
      const written = [];
      const socket = socketWith({ write: (chunk, _, done) => written.push(new Uint8Array(chunk)) && done() });
      const [turn, { connection }] = [new Turn(), new RawClient().core];
      const link = new Link(socket, turn, { limits: DEFAULT_LIMITS, onClosed() {} });
      link.start(connection);
      turn.flush();
      socket.cork();
      await splitter.feed(payload, (piece) => {
        connection.sender.raw(piece);
        link.flush();
      });
      socket.uncork();
      await until(() => connection.sender.out.length + socket.writableLength === 0, "all output");
      return concatBytes(written);
    }));

  const plainHead = Object.entries({ ":method": "POST", ":scheme": "http", ":path": "/" });
  for (const kind of ["socket reads", "socket reads of a held connection", "DATA frames of a plain HTTP body"]) {
    it(kind, () =>
      checkChunking(FILE, async (splitter, payload) => {
        let received: Uint8Array;
        const server = new GrpcServer({
          router: new Router().handle(UNARY, (request) => (received = request)),
          http: ({ body }) => (received = body),
        });
        const socket = socketWith({ write: (_chunk, _, done) => done() });
        const push = (bytes) => socket.emit("data", Buffer.from(bytes));
        if (kind.includes("held")) server.hold();
        server.serve(socket);
        const isPlain = kind.includes("plain");
        const block = isPlain
          ? new HpackEncoder().encode(plainHead.map((pair) => new HeaderField(...pair)))
          : new RawClient().block(UNARY.path);
        push(concatBytes([PREFACE, SETTINGS, frame(FrameType.Headers, Flag.EndHeaders, 1, block)]));
        if (isPlain) await splitter.feed(payload, (piece) => push(dataFrames(piece)));
        else await splitter.feed(dataFrames(message(payload)), push);
        push(END);
        server.resume();
        await until(() => received !== undefined, "the request");
        await server.close(0);
        return received;
      }),
    );
  }

  it("allocates little for the first byte of a long message", () => {
    const options = { maxMessageBytes: 2 ** 20, encoding: undefined, acceptsGzip: false };
    const start = Uint8Array.of(0, ...uint32(2 ** 20), 1);
    const readers = Array.from({ length: 1_000 }, () => new MessageReader(options));
    const before = process.memoryUsage().arrayBuffers;
    for (const reader of readers) reader.next(start, 0, start.length);
    assert.ok(process.memoryUsage().arrayBuffers - before < 1_000 * readers.length);
  });

  it("keeps only the bytes of a compressed response", async () => {
    const compressed = await new Promise((done) => new Turn().gzip.deflate(Uint8Array.of(1), done));
    assert.equal(compressed.buffer.byteLength, compressed.length);
  });

  it("stops reading tiny requests while their responses wait for compression", async () => {
    const client = new RawClient();
    client.open(1, BIDI.path, [new HeaderField("grpc-encoding", "gzip")]);
    const [call] = client.calls;
    let count = 0;
    call.onMessage = () => call.write(Uint8Array.of(++count));
    client.send(dataFrames(concatBytes(Array(20_000).fill(message(EMPTY_BYTES)))));
    const atOnce = count;
    try {
      assert.ok(atOnce < 5_000, `${atOnce} responses are queued`);
      await until(() => client.frames() && count > atOnce, "the next request");
    } finally {
      client.send(frame(FrameType.RstStream, 0, 1, uint32(0)));
    }
  });
});
