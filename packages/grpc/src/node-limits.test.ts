import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttp1 } from "node:http";
import { connect as connectNet, type Socket } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { createCertificateAuthority, until } from "@quorate/testkit";
import { Flag, FrameType, PREFACE } from "./http2/frame.ts";
import { bytesMethod, type GrpcServerOptions, Router, type ServerCall } from "./index.ts";
import { Turn } from "./node-turn.ts";
import { connect, HOST, serve } from "./testing/node-loopback.ts";
import { frame, RawClient } from "./testing/raw-client.ts";

const ECHO = bytesMethod("/test.T/Echo", { isClientStreaming: false, isServerStreaming: false });
const FLOOD = bytesMethod("/test.T/Flood", { isClientStreaming: false, isServerStreaming: true });

const HELLO = [PREFACE, frame(FrameType.Settings, 0, 0), frame(FrameType.Settings, Flag.Ack, 0)];

async function start(t: TestContext, options: Partial<GrpcServerOptions>) {
  const floods: ServerCall<Uint8Array, Uint8Array>[] = [];
  const router = new Router()
    .handle(ECHO, (request, call) => call.respond(request))
    .handle(FLOOD, (_request, call) => void floods.push(call));
  const { server, port } = await serve(t, { router, tickMs: 5, ...options });
  const dial = async (): Promise<Socket> => {
    const socket = connectNet(port, HOST);
    socket.on("error", () => {});
    t.after(() => socket.destroy());
    await once(socket, "connect");
    return socket;
  };
  const echo = (client = connect(t, port)): Promise<number> =>
    new Promise((resolve) => client.unary(ECHO, new Uint8Array(10), {}, ({ code }) => resolve(code)));
  return { server, floods, dial, echo, port, isSecure: options.tls !== undefined };
}

function gone(socket: Socket): Promise<unknown> {
  socket.resume();
  return socket.closed ? Promise.resolve() : once(socket, "close");
}

describe("grpc/node-limits", () => {
  it("holds no output buffer for an idle TLS connection", async (t) => {
    const turn = new Turn();
    const [take, give] = [t.mock.method(turn.pool, "take").mock, t.mock.method(turn.pool, "give").mock];
    const authority = createCertificateAuthority("ca");
    const { echo, port } = await start(t, { turn, tls: authority.issue("leaf") });
    assert.equal(await echo(connect(t, port, { tls: { ca: authority.ca } })), 0);
    assert.ok(take.callCount() > 0);
    await until(() => give.callCount() === take.callCount(), "every buffer is back in the pool");
  });

  it("waits for a client that reads nothing, buffers little for it, serves the others, and delivers everything", async (t) => {
    const lab = await start(t, {});
    const socket = await lab.dial();
    socket.pause();
    const window = [0, 4, 0x7f, 0xff, 0xff, 0xff];
    const block = new RawClient().block(FLOOD.path);
    const parts = [
      ...HELLO,
      frame(FrameType.Settings, 0, 0, window),
      frame(FrameType.WindowUpdate, 0, 0, [0x7f, 0, 0, 0]),
      frame(FrameType.Headers, Flag.EndHeaders, 1, block),
      frame(FrameType.Data, Flag.EndStream, 1, [0, 0, 0, 0, 0]),
    ];
    socket.write(Buffer.concat(parts));
    await until(() => lab.floods.length === 1, "the call to arrive");
    const call = lab.floods[0]!;
    const total = 64 * 1024 * 1024;
    let written = 0;
    const write = (): void => {
      while (written < total) {
        written += 1024 * 1024;
        if (!call.write(new Uint8Array(1024 * 1024))) return;
      }
      call.end();
    };
    call.onDrain = write;
    write();
    // Time passes for the server: 5 ms a tick.
    for (let n = 0; n < 10; n++) assert.equal(await lab.echo(), 0);
    assert.ok(written < total, "what the client does not read is not made");
    assert.ok(call.queuedBytes <= 1024 * 1024 + 5);
    let read = 0;
    socket.on("data", (bytes) => {
      read += bytes.length;
    });
    socket.resume();
    await until(() => read > total, "everything to arrive");
    assert.equal(call.isCancelled, false);
  });

  it("closes connections that never send a preface, plain and TLS", async (t) => {
    const limits = { handshakeTimeoutMs: 50 };
    const plain = await start(t, { limits });
    await gone(await plain.dial());
    const shared = await start(t, { limits, http1: createHttp1() });
    const half = await shared.dial();
    half.write("PR");
    await gone(half);
    const authority = createCertificateAuthority("ca");
    const secure = await start(t, { limits, tls: authority.issue("leaf") });
    await gone(await secure.dial());
  });

  it("closes new connections above the limit if all others are proven", async (t) => {
    const lab = await start(t, { maxConnections: 2 });
    const first = await lab.dial();
    first.write(Buffer.concat(HELLO));
    const second = await lab.dial();
    second.write(Buffer.concat(HELLO));
    await until(() => lab.server.connectionCount === 2, "two connections");
    await gone(await lab.dial());
    assert.equal(lab.server.connectionCount, 2);
  });

  for (const [kind, bounds] of [
    ["in all", { maxConnections: 3 }],
    ["that say nothing", { maxHandshakes: 2 }],
  ] as const)
    it(`lets the oldest that has said nothing make room, above the limit of connections ${kind}`, async (t) => {
      const authority = createCertificateAuthority("ca");
      const tls = { ...authority.issue("leaf"), ca: authority.ca };
      for (const lab of [await start(t, bounds), await start(t, { ...bounds, tls })]) {
        const client = connect(t, lab.port, lab.isSecure ? { tls } : {});
        assert.equal(await lab.echo(client), 0);
        const idle: Socket[] = [];
        for (let n = 0; n < 6; n++) idle.push(await lab.dial());
        for (const socket of idle.slice(0, 4)) await gone(socket);
        assert.deepEqual(
          idle.slice(4).map(({ closed }) => closed),
          [false, false],
        );
        assert.equal(await lab.echo(client), 0);
      }
    });

  it("ends a connection with garbage instead of a preface, with a GOAWAY where it can be read", async (t) => {
    const lab = await start(t, {});
    const socket = await lab.dial();
    let text = "";
    socket.on("data", (bytes: Buffer) => {
      text += bytes.toString("latin1");
    });
    socket.write("GET / HTTP/1.1\r\n\r\n");
    await gone(socket);
    assert.match(text, /not an HTTP\/2 preface/);
    assert.equal(await lab.echo(), 0);
  });

  it("forgets a thousand connections that come and go", async (t) => {
    const lab = await start(t, {});
    for (let n = 0; n < 20; n++) {
      const sockets = await Promise.all(Array.from({ length: 50 }, () => lab.dial()));
      for (const socket of sockets) {
        socket.write(Buffer.concat([...HELLO, frame(0xb, 0, 1)]));
        socket.destroy();
      }
    }
    await until(() => lab.server.connectionCount === 0, "all connections to be forgotten");
    assert.equal(await lab.echo(), 0);
  });
});
