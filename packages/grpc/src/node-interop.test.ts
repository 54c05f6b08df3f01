import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer as createHttp1 } from "node:http";
import * as http2 from "node:http2";
import { createConnection } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { Client, credentials, Metadata as JsMetadata, Server as JsServer, ServerCredentials } from "@grpc/grpc-js";
import { createCertificateAuthority, request as httpRequest, listenOnLoopback, until } from "@quorate/testkit";
import {
  bytesMethod,
  type GrpcClient,
  type GrpcServerOptions,
  Metadata,
  Router,
  type ServerCall,
  type Status,
} from "./index.ts";
import { connect, HOST, type Served, serve } from "./testing/node-loopback.ts";
import { BIDI, CLIENT, SERVER, UNARY, uint32 } from "./testing/raw-client.ts";

const HANG = bytesMethod("/test.T/Hang", { isClientStreaming: false, isServerStreaming: false });
const FAIL = bytesMethod("/test.T/Fail", { isClientStreaming: false, isServerStreaming: false });
const SLICED = bytesMethod("/test.T/Sliced", { isClientStreaming: false, isServerStreaming: false });
const same = (bytes: Buffer): Buffer => bytes;

type Call = ServerCall<Uint8Array, Uint8Array>;

class Service {
  readonly hanging: Call[] = [];
  cancels = 0;
  mostQueued = 0;
  readonly router: Router = new Router()
    .handle(UNARY, (request, call) => {
      const echo = call.metadata.getBytes("echo-bin");
      if (echo !== undefined) {
        call.sendHead(Metadata.of([["head-bin", echo]]));
        call.setTrailers(Metadata.of([["trail", "yes"]]));
      }
      call.respond(request);
    })
    .handleStream(CLIENT, (call) => {
      let total = 0;
      call.onMessage = (bytes) => {
        total += bytes.length;
      };
      call.onEnd = () => call.respond(new TextEncoder().encode(String(total)));
    })
    .handle(SERVER, (request, call) => {
      let left = new DataView(request.slice().buffer).getUint32(0);
      const pump = (): void => {
        while (left > 0) {
          left--;
          if (!call.write(new Uint8Array(1_000).fill(left & 0xff))) break;
        }
        if (left === 0) call.end();
      };
      call.onDrain = pump;
      call.onCancel = () => {
        this.cancels++;
      };
      pump();
    })
    .handleStream(BIDI, (call) => {
      call.onMessage = (bytes) => {
        if (call.write(bytes.slice())) return;
        call.pause();
        call.onDrain = () => call.resume();
      };
      call.onEnd = () => call.end();
      call.onCancel = () => {
        this.cancels++;
      };
    })
    .handle(HANG, (_request, call) => {
      this.hanging.push(call);
      call.onCancel = () => {
        this.cancels++;
      };
    })
    .handle(SLICED, (request, call) => {
      const [total, failsAt] = new Uint32Array(request.slice().buffer);
      let at = 0;
      const next = (): void => {
        while (!call.isFinished) {
          if (at === failsAt) return call.fail(14, "the rest is gone");
          const length = Math.min(100_000, total! - at);
          const slice = new Uint8Array(length).fill((at / 100_000) & 0xff);
          at += length;
          this.mostQueued = Math.max(this.mostQueued, call.queuedBytes);
          if (!call.writeSlice(slice)) return;
        }
      };
      call.onDrain = next;
      call.respondSliced(total!);
      next();
    })
    .handle(FAIL, (_request, call) => call.fail(11, "etcdserver: mvcc: 50% \u00e9"));
}

type Lab = Served & { readonly service: Service };

async function startLab(t: TestContext, options: Partial<GrpcServerOptions> = {}): Promise<Lab> {
  const service = new Service();
  return { service, ...(await serve(t, { router: service.router, ...options })) };
}

type Answer = { readonly status: Status; readonly response: Uint8Array | undefined; readonly trailers: Metadata };

function unary(client: GrpcClient, method: typeof UNARY, request: Uint8Array, options = {}): Promise<Answer> {
  return new Promise((resolve) => {
    client.unary(method, request, options, (status, response, trailers) =>
      resolve({ status, response: response?.slice(), trailers }),
    );
  });
}

describe("grpc/node-interop", () => {
  it("answers our own client: unary, errors, unknown methods, large messages", async (t) => {
    const { port } = await startLab(t);
    const client = connect(t, port);
    assert.deepEqual((await unary(client, UNARY, Uint8Array.of(1, 2))).response, Uint8Array.of(1, 2));
    assert.deepEqual((await unary(client, UNARY, new Uint8Array(0))).response, new Uint8Array(0));
    const large = new Uint8Array(2_000_000).fill(5);
    assert.deepEqual((await unary(client, UNARY, large)).response, large);
    assert.deepEqual((await unary(client, FAIL, large)).status, { code: 11, message: "etcdserver: mvcc: 50% \u00e9" });
    const tooLarge = await unary(client, UNARY, new Uint8Array(2_097_153));
    assert.deepEqual(tooLarge.status, {
      code: 8,
      message: "grpc: received message larger than max (2097153 vs. 2097152)",
    });
    const paths = { "/test.T/None": "unknown method None for service test.T", "/x.Y/Z": "unknown service x.Y" };
    for (const [path, message] of Object.entries(paths)) {
      const method = bytesMethod(path, { isClientStreaming: false, isServerStreaming: false });
      assert.deepEqual((await unary(client, method, uint32(1))).status, { code: 12, message });
    }
  });

  it("receives a sliced response, with only a few slices buffered", async (t) => {
    const { port, service } = await startLab(t);
    const client = connect(t, port);
    const ask = (total: number, failsAt: number) =>
      unary(client, SLICED, new Uint8Array(new Uint32Array([total, failsAt]).buffer));
    for (const total of [1, 100_000, 20_000_001]) {
      const { status, response } = await ask(total, total + 1);
      assert.deepEqual([status.code, response?.length], [0, total]);
      assert.ok(response?.every((byte, i) => byte === (Math.floor(i / 100_000) & 0xff)));
    }
    assert.ok(service.mostQueued < 500_000);
    assert.deepEqual((await ask(20_000_000, 1_000_000)).status, { code: 14, message: "the rest is gone" });
    const js = new Client(`${HOST}:${port}`, credentials.createInsecure(), { "grpc.max_receive_message_length": -1 });
    t.after(() => js.close());
    const request = Buffer.from(new Uint32Array([5_000_000, 1_000_000]).buffer);
    const error = await new Promise((resolve) => js.makeUnaryRequest(SLICED.path, same, same, request, resolve));
    assert.match(String(error), /14 UNAVAILABLE: the rest is gone/);
  });

  it("streams both ways with back-pressure", async (t) => {
    const { port } = await startLab(t);
    const client = connect(t, port);
    let bytes = 0;
    await new Promise<void>((resolve) => {
      const call = client.stream(
        SERVER,
        {},
        {
          onMessage: (message) => {
            bytes += message.length;
            if (bytes % 100_000 !== 0) return;
            call.pause();
            setImmediate(() => call.resume());
          },
          onStatus: () => resolve(),
        },
      );
      call.send(uint32(5_000));
    });
    assert.equal(bytes, 5_000_000);
    const sizes: number[] = [];
    const status = await new Promise<Status>((resolve) => {
      const call = client.stream(BIDI, {}, { onMessage: ({ length }) => sizes.push(length), onStatus: resolve });
      for (let i = 0; i < 200; i++) call.write(new Uint8Array(i * 100));
      call.end();
    });
    assert.equal(status.code, 0);
    assert.deepEqual(
      sizes,
      Array.from({ length: 200 }, (_, i) => i * 100),
    );
    const total = await new Promise<string>((resolve) => {
      const call = client.stream(
        CLIENT,
        {},
        {
          onMessage: (message) => resolve(new TextDecoder().decode(message)),
          onStatus: () => {},
        },
      );
      for (let i = 0; i < 100; i++) call.write(new Uint8Array(10_000));
      call.end();
    });
    assert.equal(total, "1000000");
  });

  it("ends calls by deadline and by cancellation, and tells the handler", async (t) => {
    const { port, service } = await startLab(t);
    const client = connect(t, port);
    // On a busy machine the time may be over before the call arrives: the next one gets more.
    for (let timeoutMs = 30; service.hanging.length === 0; timeoutMs *= 2) {
      const late = await unary(client, HANG, uint32(1), { timeoutMs });
      assert.deepEqual(late.status, { code: 4, message: "context deadline exceeded" });
    }
    await until(() => service.cancels === service.hanging.length, "the handler to hear of the deadline");
    const late = service.cancels;
    const status = new Promise<Status>((resolve) => {
      const call = client.unary(HANG, uint32(1), {}, resolve);
      void until(() => service.hanging.length > late, "the call to arrive").then(() => call.cancel());
    });
    assert.deepEqual(await status, { code: 1, message: "context canceled" });
    await until(() => service.cancels > late, "the handler to hear of the cancellation");
    service.hanging[0]?.respond(uint32(1));
    assert.equal((await unary(client, UNARY, uint32(1))).status.code, 0);
  });

  it("carries metadata both ways", async (t) => {
    const { port } = await startLab(t);
    const client = connect(t, port);
    const metadata = Metadata.of([
      ["echo-bin", Uint8Array.of(1, 0, 255)],
      ["token", "secret"],
    ]);
    let head: Metadata | undefined;
    const trailers = await new Promise<Metadata>((resolve) => {
      const call = client.stream(
        UNARY,
        { metadata },
        {
          onHead: (received) => {
            head = received;
          },
          onMessage: () => {},
          onStatus: (_status, received) => resolve(received),
        },
      );
      call.send(uint32(1));
    });
    assert.deepEqual(head?.getBytes("head-bin"), Uint8Array.of(1, 0, 255));
    assert.equal(trailers.get("trail"), "yes");
  });

  it("holds thousands of concurrent streams on one connection", async (t) => {
    const { port, service } = await startLab(t);
    const client = connect(t, port);
    const answers = Array.from({ length: 5_000 }, (_, i) => unary(client, HANG, uint32(i)));
    await until(() => service.hanging.length === 5_000, "all calls to arrive");
    for (const [i, call] of service.hanging.entries()) call.respond(uint32(i * 2));
    for (const [i, answer] of (await Promise.all(answers)).entries()) assert.deepEqual(answer.response, uint32(i * 2));
  });

  it("lets calls wait where the server allows few streams", async (t) => {
    const { port } = await startLab(t, { limits: { maxConcurrentStreams: 3 } });
    const client = connect(t, port);
    const answers = await Promise.all(Array.from({ length: 100 }, (_, i) => unary(client, UNARY, uint32(i))));
    assert.deepEqual(
      answers.map(({ status }) => status.code),
      new Array(100).fill(0),
    );
  });

  it("drains: open calls end, new ones are refused, the connection closes", async (t) => {
    const { port, service, server } = await startLab(t);
    const client = connect(t, port);
    const open = unary(client, HANG, uint32(1));
    await until(() => service.hanging.length === 1, "the call to arrive");
    const closed = server.close(10_000);
    await until(() => client.isClosing, "the client to hear of it");
    assert.equal((await unary(client, UNARY, uint32(1))).status.code, 14);
    service.hanging[0]?.respond(uint32(2));
    assert.deepEqual((await open).response, uint32(2));
    await closed;
    assert.equal(server.connectionCount, 0);
  });

  it("ends calls with Unavailable when nobody listens or the connection is lost", async (t) => {
    const { port, service, server } = await startLab(t);
    const client = connect(t, port);
    const open = unary(client, HANG, uint32(1));
    await until(() => service.hanging.length === 1, "the call to arrive");
    await server.close(0);
    assert.equal((await open).status.code, 14);
    const nobody = connect(t, port);
    assert.equal((await unary(nobody, UNARY, uint32(1))).status.code, 14);
    assert.equal(service.cancels, 1);
  });

  it("shares its port with HTTP/1.1, plain and over TLS, and asks for client certificates", async (t) => {
    const http1 = (): ReturnType<typeof createHttp1> => createHttp1((_request, response) => response.end("one"));
    const plain = await startLab(t, { http1: http1() });
    assert.equal((await httpRequest(plain.port, "GET", "/version")).body, "one");
    assert.equal((await unary(connect(t, plain.port), UNARY, uint32(1))).status.code, 0);

    const authority = createCertificateAuthority("ca");
    const tls = { ...authority.issue("leaf"), ca: authority.ca, requestCert: true };
    const secure = await startLab(t, { http1: http1(), tls });
    const client = connect(t, secure.port, { tls });
    const large = new Uint8Array(1_000_000).fill(3);
    assert.deepEqual((await unary(client, UNARY, large)).response, large);
    const https = await import("node:https");
    const outgoing = https.get({ host: HOST, port: secure.port, ...tls, agent: false });
    const [response] = (await once(outgoing, "response")) as [NodeJS.ReadableStream];
    response.resume();
    await once(response, "end");
    const stranger = connect(t, secure.port, { tls: { ca: "" } });
    assert.equal((await unary(stranger, UNARY, uint32(1))).status.code, 14);
  });

  it("closes an HTTP/1.1 connection as soon as the response that was open at the close has ended", async (t) => {
    const { promise: arrived, resolve } = Promise.withResolvers();
    const http1 = createHttp1({ keepAliveTimeout: 0 }, (_request, response) => resolve(response));
    const { server, port } = await startLab(t, { http1 });
    const socket = createConnection(port, HOST).setEncoding("utf8");
    t.after(() => socket.destroy());
    socket.write("GET / HTTP/1.1\r\nHost: a\r\n\r\n");
    const response = await arrived;
    const closed = server.close(3_600_000);
    response.end("last");
    assert.match((await socket.toArray({ signal: AbortSignal.timeout(20_000) })).join(""), /last$/);
    await closed;
  });

  it("answers node:http2 as a client, over HTTP where it is not gRPC", async (t) => {
    const http = (
      request: { body: Uint8Array },
      respond: (r: { status: number; headers: []; body: Uint8Array }) => void,
    ): void => respond({ status: 200, headers: [], body: request.body });
    const lab = await startLab(t, { http });
    const plainGrpc = await startLab(t);
    const fetchFrom = async (port: number, headers: http2.OutgoingHttpHeaders, body: Buffer) => {
      const session = http2.connect(`http://${HOST}:${port}`);
      const stream = session.request(headers, { endStream: false });
      stream.on("error", () => {});
      stream.end(body);
      const [head] = (await once(stream, "response")) as [http2.IncomingHttpHeaders];
      let trailers: http2.IncomingHttpHeaders = {};
      stream.on("trailers", (received: http2.IncomingHttpHeaders) => {
        trailers = received;
      });
      const parts: Buffer[] = [];
      for await (const part of stream) parts.push(part as Buffer);
      session.destroy();
      return { head, trailers, body: Buffer.concat(parts) };
    };
    const body = Buffer.alloc(300_000, 7);
    const echoed = await fetchFrom(lab.port, { ":method": "POST", ":path": "/x" }, body);
    assert.equal(echoed.head[":status"], 200);
    assert.ok(echoed.body.equals(body));
    const refused = await fetchFrom(plainGrpc.port, { ":method": "GET", ":path": "/x" }, Buffer.alloc(0));
    assert.equal(refused.head[":status"], 415);
    const grpc = { ":method": "POST", ":path": UNARY.path, "content-type": "application/grpc+proto", te: "trailers" };
    const message = Buffer.from([0, 0, 0, 0, 2, 8, 9]);
    const answer = await fetchFrom(plainGrpc.port, grpc, message);
    assert.deepEqual(answer.body, message);
    assert.equal(answer.trailers["grpc-status"], "0");
    const timeout = await fetchFrom(plainGrpc.port, { ...grpc, "grpc-timeout": "1x" }, message);
    assert.equal(timeout.head[":status"], 400);
    const { head } = await fetchFrom(plainGrpc.port, { ...grpc, "grpc-timeout": "0n" }, message);
    assert.deepEqual([head["grpc-status"], head["grpc-message"]], ["4", "context deadline exceeded"]);
  });

  it("calls a node:http2 server that pads, splits and omits optional headers", async (t) => {
    const server = http2.createServer({ paddingStrategy: http2.constants.PADDING_STRATEGY_MAX });
    server.on("stream", (stream, headers) => {
      const big = "x".repeat(20_000);
      const parts: Buffer[] = [];
      stream.on("data", (part: Buffer) => parts.push(part));
      stream.on("end", () => {
        if (headers[":path"] === FAIL.path) {
          stream.respond({ ":status": 200, "content-type": "application/grpc", "grpc-status": 5 }, { endStream: true });
          return;
        }
        if (headers[":path"] === HANG.path) {
          stream.respond({ ":status": 503 }, { endStream: true });
          return;
        }
        stream.respond(
          { ":status": 200, "content-type": "application/grpc", x: big.slice(0, 9_000) },
          { waitForTrailers: true },
        );
        stream.on("wantTrailers", () => stream.sendTrailers({ "grpc-status": 0 }));
        stream.end(Buffer.concat(parts));
      });
    });
    const port = await listenOnLoopback(server);
    t.after(() => server.close());
    const client = connect(t, port);
    const large = new Uint8Array(500_000).fill(1);
    const answer = await unary(client, UNARY, large);
    assert.deepEqual(answer.status, { code: 0, message: "" });
    assert.deepEqual(answer.response, large);
    assert.equal((await unary(client, FAIL, large)).status.code, 5);
    assert.equal((await unary(client, HANG, large)).status.code, 14);
    client.close();
  });

  it("serves @grpc/grpc-js: unary, streams, deadline, cancel, metadata", async (t) => {
    const { port, service } = await startLab(t);
    const client = new Client(`${HOST}:${port}`, credentials.createInsecure());
    t.after(() => client.close());
    const metadata = new JsMetadata();
    metadata.set("echo-bin", Buffer.from([9, 8]));
    const answer = await new Promise<Buffer | undefined>((resolve, reject) => {
      const call = client.makeUnaryRequest(UNARY.path, same, same, Buffer.from("hi"), metadata, (error, value) =>
        error === null ? resolve(value) : reject(error),
      );
      call.on("metadata", (head) => assert.deepEqual(head.get("head-bin"), [Buffer.from([9, 8])]));
    });
    assert.deepEqual(answer, Buffer.from("hi"));
    let bytes = 0;
    for await (const part of client.makeServerStreamRequest(SERVER.path, same, same, Buffer.from(uint32(2_000))))
      bytes += (part as Buffer).length;
    assert.equal(bytes, 2_000_000);
    const bidi = client.makeBidiStreamRequest(BIDI.path, same, same);
    for (let i = 0; i < 50; i++) bidi.write(Buffer.alloc(10_000));
    bidi.end();
    let echoed = 0;
    for await (const part of bidi) echoed += (part as Buffer).length;
    assert.equal(echoed, 500_000);
    for (let ms = 50; service.hanging.length === 0; ms *= 2) {
      const code = await new Promise<number>((resolve) => {
        const deadline = { deadline: Date.now() + ms };
        client.makeUnaryRequest(HANG.path, same, same, Buffer.alloc(1), deadline, (error) => resolve(error?.code ?? 0));
      });
      assert.equal(code, 4);
    }
    const late = service.hanging.length;
    const cancelled = await new Promise<number>((resolve) => {
      const call = client.makeUnaryRequest(HANG.path, same, same, Buffer.alloc(1), (error) =>
        resolve(error?.code ?? 0),
      );
      void until(() => service.hanging.length > late, "the call to arrive").then(() => call.cancel());
    });
    assert.equal(cancelled, 1);
    await until(() => service.cancels >= 2, "the handlers to hear");
  });

  it("calls @grpc/grpc-js as a server", async (t) => {
    const server = new JsServer();
    const definition = {
      requestStream: false,
      responseStream: false,
      requestSerialize: same,
      requestDeserialize: same,
      responseSerialize: same,
      responseDeserialize: same,
    };
    server.addService(
      { Unary: { path: UNARY.path, ...definition } },
      {
        Unary: (call: { request: Buffer }, callback: (error: Error | null, value: Buffer) => void) =>
          callback(null, call.request),
      },
    );
    const port = await new Promise<number>((resolve, reject) => {
      server.bindAsync(`${HOST}:0`, ServerCredentials.createInsecure(), (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      );
    });
    t.after(() => server.forceShutdown());
    const client = connect(t, port);
    const large = new Uint8Array(400_000).fill(4);
    assert.deepEqual((await unary(client, UNARY, large, { timeoutMs: 10_000 })).response, large);
    client.close();
  });
});
