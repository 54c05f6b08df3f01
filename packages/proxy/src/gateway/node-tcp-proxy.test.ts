import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { afterEach, describe, it } from "node:test";
import { createLogger } from "@quorate/telemetry";
import { freePort, until } from "@quorate/testkit";
import { TcpProxy, type TcpProxyOptions } from "./node-tcp-proxy.ts";

const HOUR_MS = 3_600_000;
const LISTEN = { text: "http://127.0.0.1:0", secure: false, host: "127.0.0.1", port: 0 };

const undo: (() => unknown)[] = [];

/** An endpoint. */
async function serve(onSocket: (socket: Socket) => void, port = 0): Promise<{ server: Server; port: number }> {
  const sockets = new Set<Socket>();
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket);
    socket.on("error", () => {});
    onSocket(socket);
  });
  server.listen(port, "127.0.0.1");
  await once(server, "listening");
  undo.push(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return { server, port: (server.address() as AddressInfo).port };
}

type Gateway = { readonly proxy: TcpProxy; readonly port: number; readonly lines: readonly string[] };

async function start(ports: readonly number[], options: Partial<TcpProxyOptions> = {}): Promise<Gateway> {
  const lines: string[] = [];
  const sink = { write: (line: string): void => void lines.push(line) };
  const logger = createLogger({ level: "info", format: "json" }, { sink, wallMs: Date.now });
  const endpoints = ports.map((port) => ({ host: "127.0.0.1", port, priority: 0, weight: 0 }));
  const proxy = new TcpProxy({ endpoints, retryDelayMs: HOUR_MS, logger, ...options });
  undo.push(() => proxy.close());
  return { proxy, port: await proxy.listen(LISTEN), lines };
}

function open(port: number): Socket {
  const socket = connect({ port, host: "127.0.0.1" });
  undo.push(() => socket.destroy());
  return socket;
}

/** Everything received on a new connection, or its error code. */
async function heard(port: number, says = ""): Promise<string> {
  const socket = open(port);
  let text = "";
  socket.on("data", (chunk) => {
    text += chunk.toString();
  });
  socket.end(says);
  return new Promise((done) => {
    socket.on("error", (error: NodeJS.ErrnoException) => done(error.code ?? ""));
    socket.on("close", () => done(text));
  });
}

function saying(text: string): (socket: Socket) => void {
  return (socket) => socket.end(text);
}

describe("proxy/gateway/node-tcp-proxy", () => {
  afterEach(async () => {
    for (const step of undo.splice(0).reverse()) await step();
  });

  it("supports half-closed connections", async () => {
    const { port } = await serve((socket) => {
      let question = "";
      socket.on("data", (chunk) => {
        question += chunk.toString();
      });
      socket.on("end", () => socket.end(`you said ${question}`));
    });
    const gateway = await start([port]);
    assert.equal(await heard(gateway.port, "hello"), "you said hello");
  });

  it("uses the endpoints round-robin", async () => {
    const [a, b] = [await serve(saying("a")), await serve(saying("b"))];
    const gateway = await start([a.port, b.port]);
    const answers: string[] = [];
    for (let i = 0; i < 4; i++) answers.push(await heard(gateway.port));
    assert.deepEqual(answers, ["a", "b", "a", "b"]);
  });

  it("skips an endpoint that is down, and retries it after the delay", async () => {
    const downPort = await freePort();
    const { port } = await serve(saying("up"));
    const gateway = await start([downPort, port], { retryDelayMs: 100 });
    for (let i = 0; i < 3; i++) assert.equal(await heard(gateway.port), "up");
    await until(() => gateway.lines.some((line) => line.includes("failed to activate endpoint")), "it is asked again");
    assert.equal(gateway.lines.filter((line) => line.includes("deactivated endpoint")).length, 1);
    await serve(saying("back"), downPort);
    await until(() => gateway.lines.some((line) => line.includes('"activated"')), "it is used again");
    const answers = [await heard(gateway.port), await heard(gateway.port)];
    assert.deepEqual(answers.sort(), ["back", "up"]);
  });

  it("closes a connection if all endpoints are down, and still tries them for the next one", async () => {
    const port = await freePort();
    const gateway = await start([port]);
    assert.equal(await heard(gateway.port), "");
    await serve(saying("up"), port);
    assert.equal(await heard(gateway.port), "up");
  });

  it("applies backpressure to an endpoint whose client does not read", async () => {
    const total = 64 * 1024 * 1024;
    let isFinished = false;
    const { port } = await serve((socket) => {
      socket.once("data", (first) => {
        if (first.toString() === "much") {
          socket.end(Buffer.alloc(total), () => {
            isFinished = true;
          });
          return;
        }
        socket.write(first);
        socket.on("data", (chunk) => socket.write(chunk));
      });
    });
    const gateway = await start([port]);
    const reader = open(gateway.port);
    reader.write("much");
    await once(reader, "readable");
    // Others are served meanwhile; in as many turns all of it could have gone through.
    const other = open(gateway.port);
    other.write("begin");
    for (let i = 0; i < 1_000; i++) {
      other.write("x");
      await once(other, "data");
    }
    assert.equal(isFinished, false);
    let received = 0;
    reader.on("data", (chunk) => {
      received += chunk.length;
    });
    await once(reader, "end");
    assert.equal(received, total);
  });

  it("closes a connection that its endpoint resets", async () => {
    const { port } = await serve((socket) => {
      // Closing with unread data sends a reset.
      socket.pause();
      socket.write("half");
      socket.once("readable", () => socket.destroy());
    });
    const gateway = await start([port]);
    const client = open(gateway.port);
    client.on("error", () => {});
    client.write("hello");
    client.resume();
    await once(client, "close");
  });

  it("closes connections beyond its limit", async () => {
    const { port } = await serve((socket) => socket.write("hello"));
    const gateway = await start([port], { maxConnections: 1 });
    const first = open(gateway.port);
    await once(first, "data");
    const second = open(gateway.port);
    second.on("error", () => {});
    await once(second, "close");
    assert.equal(gateway.lines.filter((line) => line.includes("too many connections")).length, 1);
    assert.equal(first.destroyed, false);
  });

  it("ends all connections when it closes, those to endpoints too", async () => {
    let ended = 0;
    const { port } = await serve((socket) => {
      socket.write("hello");
      socket.resume().on("end", () => ended++);
    });
    const gateway = await start([port]);
    const client = open(gateway.port);
    client.on("error", () => {});
    await once(client, "data");
    await gateway.proxy.close();
    await until(() => ended === 1, "the endpoint sees the end");
  });
});
