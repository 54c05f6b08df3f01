import assert from "node:assert/strict";
import { once } from "node:events";
import type { Server } from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import { connect, type Socket } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { gunzipSync } from "node:zlib";
import { GrpcServer, Router } from "@quorate/grpc";
import { createCertificateAuthority, listenOnLoopback, request, until } from "@quorate/testkit";
import { type Handler, MAX_BODY_BYTES, textLine } from "./handler.ts";
import {
  createHandlerPort,
  createHandlerServer,
  createHttpHandler,
  type HandlerOptions,
} from "./node-client-handlers.ts";

const HOST = "127.0.0.1";
const LARGE = "etcd_mvcc_put_total 1\n".repeat(2_000);

/** Echoes the request; /large returns long text. */
const echo: Handler = ({ method, path, query, header, host, isSecure, body }, respond) => {
  if (path === "/large") {
    return respond({ status: 200, headers: [["Content-Type", "text/plain"]], body: LARGE, isCompressible: true });
  }
  const asked = { method, path, query: query.toString(), mark: header("x-mark"), host, isSecure, body: body.length };
  respond(textLine(200, JSON.stringify(asked)));
};

async function serve(t: TestContext, handler: Handler, bounds: HandlerOptions = {}): Promise<number> {
  return listen(t, createHandlerServer(handler, false, bounds));
}

async function listen(t: TestContext, server: Server): Promise<number> {
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  return listenOnLoopback(server);
}

/** Sends raw bytes, and returns everything received until the connection closes. */
async function raw(t: TestContext, port: number, bytes: string): Promise<string> {
  const socket = connect(port, HOST);
  t.after(() => socket.destroy());
  let text = "";
  socket.setEncoding("latin1").on("data", (chunk: string) => (text += chunk));
  socket.on("error", () => socket.destroy());
  socket.write(bytes, "latin1");
  await once(socket, "close");
  return text;
}

type Http2Reply = {
  readonly headers: http2.IncomingHttpHeaders & http2.IncomingHttpStatusHeader;
  readonly body: Buffer;
};

async function ask2(
  session: http2.ClientHttp2Session,
  headers: http2.OutgoingHttpHeaders,
  body = "",
): Promise<Http2Reply> {
  const stream = session.request(headers, { endStream: body === "" });
  if (body !== "") stream.end(body);
  const chunks: Buffer[] = [];
  stream.on("data", (chunk: Buffer) => chunks.push(chunk));
  const [responseHeaders] = (await once(stream, "response")) as [Http2Reply["headers"]];
  await once(stream, "end");
  return { headers: responseHeaders, body: Buffer.concat(chunks) };
}

describe("http/node-client-handlers", () => {
  it("serves the same handlers over HTTP/1.1 and HTTP/2 beside gRPC on one port", async (t) => {
    const server = new GrpcServer({
      router: new Router(),
      http: createHttpHandler(echo, false),
      http1: createHandlerServer(echo, false),
    });
    t.after(() => server.close(0));
    const { port } = await server.listen(0, HOST);
    const first = await request(port, "GET", "/a%20b?x=1&x=2", { headers: { "X-Mark": "m" } });
    const asked = {
      method: "GET",
      path: "/a b",
      query: "x=1&x=2",
      mark: "m",
      host: `${HOST}:${port}`,
      isSecure: false,
      body: 0,
    };
    assert.deepEqual(JSON.parse(first.body), asked);
    assert.equal(first.headers["x-content-type-options"], "nosniff");

    const session = http2.connect(`http://${HOST}:${port}`);
    t.after(() => session.destroy());
    const second = await ask2(session, { ":path": "/a%20b?x=1&x=2", "x-mark": "m" });
    assert.equal(second.headers[":status"], 200);
    assert.equal(second.headers["x-content-type-options"], "nosniff");
    assert.deepEqual(JSON.parse(second.body.toString()), asked);
    const packed = await ask2(session, { ":path": "/large", "accept-encoding": "deflate, gzip;q=0.5" });
    assert.equal(packed.headers["content-encoding"], "gzip");
    assert.equal(gunzipSync(packed.body).toString(), LARGE);
    const posted = await ask2(session, { ":method": "POST", ":path": "/b" }, "12345");
    assert.equal(JSON.parse(posted.body.toString()).body, 5);
    assert.equal((await ask2(session, { ":path": "/%zz" })).headers[":status"], 400);
    const withHost = await ask2(session, { ":path": "/", host: "b", "x-mark": ["1", "2"] });
    assert.match(withHost.body.toString(), /"mark":"1, 2","host":"b"/);
    assert.match(withHost.headers.date ?? "", / GMT$/);
  });

  it("compresses long text only for clients that accept gzip", async (t) => {
    const port = await serve(t, echo);
    for (const [accept, isPacked] of [
      ["gzip", true],
      ["br, GZIP ; q=1.0", true],
      ["gzip;q=0", false],
      ["gzip;q=0.0", false],
      ["br", false],
      ["", false],
    ] as const) {
      const { headers, body } = await request(port, "GET", "/large", { headers: { "Accept-Encoding": accept } });
      assert.equal(headers["content-encoding"], isPacked ? "gzip" : undefined, accept);
      assert.equal(headers.vary, "Accept-Encoding");
      if (!isPacked) assert.equal(body, LARGE);
    }
    const short = await request(port, "GET", "/short", { headers: { "Accept-Encoding": "gzip" } });
    assert.equal(short.headers["content-encoding"], undefined);
  });

  it("sends only the headers in response to HEAD", async (t) => {
    const { status, headers, body } = await request(await serve(t, echo), "HEAD", "/large");
    assert.deepEqual([status, headers["content-length"], body], [200, String(LARGE.length), ""]);
  });

  it("accepts a body up to the limit, and responds with 413 above it", async (t) => {
    const port = await serve(t, echo);
    const fits = await request(port, "POST", "/", { body: new Uint8Array(MAX_BODY_BYTES) });
    assert.equal(JSON.parse(fits.body).body, MAX_BODY_BYTES);
    const over = await request(port, "POST", "/", { body: new Uint8Array(MAX_BODY_BYTES + 1) });
    assert.deepEqual(
      [over.status, over.body, over.headers.connection],
      [413, "http: request body too large\n", "close"],
    );
  });

  it("closes a connection whose body does not arrive", async (t) => {
    const port = await serve(t, echo, { bodyTimeoutMs: 30 });
    assert.equal(await raw(t, port, "POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 10\r\n\r\nabc"), "");
  });

  it("rejects malformed requests, invalid targets and oversized headers", async (t) => {
    const port = await serve(t, echo);
    const close = "Host: a\r\nConnection: close\r\n";
    assert.match(await raw(t, port, "hello\r\n\r\n"), /^HTTP\/1\.1 400 /);
    assert.match(await raw(t, port, `GET /%zz HTTP/1.1\r\n${close}\r\n`), /^HTTP\/1\.1 400 /);
    assert.match(await raw(t, port, `GET / HTTP/1.1\r\n${close}X: ${"x".repeat(20_000)}\r\n\r\n`), /^HTTP\/1\.1 431 /);
    assert.match(await raw(t, port, `OPTIONS * HTTP/1.1\r\n${close}\r\n`), /"path":"\*"/);
  });

  it("takes path and host from an absolute-form target", async (t) => {
    const port = await serve(t, echo);
    const get = (target: string): Promise<string> =>
      raw(t, port, `GET ${target} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`);
    assert.match(await get("http://b:1/c?d=1"), /"path":"\/c","query":"d=1","host":"b:1"/);
    assert.match(await get("HTTP://b?d=1"), /"path":"\/","query":"d=1","host":"b"/);
    for (const target of ["http://user@b/", "http:///c", "ftp://b/"]) {
      assert.match(await get(target), /^HTTP\/1\.1 400 /, target);
    }
  });

  it("refuses the heads that RFC 9112 calls invalid, and closes their connection", async (t) => {
    const port = await serve(t, () => assert.fail("the handler was called"));
    const chunks = "\r\n\r\n1\r\nx\r\n0";
    for (const [head, status] of [
      ["GET / HTTP/1.1", 400],
      ["GET / HTTP/1.1\r\nHost: a\r\nhost: b", 400],
      ["GET / HTTP/1.1\r\nHost: a b", 400],
      ["GET / HTTP/1.1\r\nHost: a/b", 400],
      ["GET / HTTP/2.0\r\nHost: a", 505],
      ["CONNECT a:1 HTTP/1.1\r\nHost: a:1", 501],
      [`PUT / HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: gzip, chunked${chunks}`, 501],
      [`PUT / HTTP/1.0\r\nTransfer-Encoding: chunked${chunks}`, 400],
      ["PUT / HTTP/1.1\r\nHost: a\r\nExpect: more\r\nConnection: close", 417],
    ] as const) {
      assert.match(await raw(t, port, `${head}\r\n\r\n`), new RegExp(`^HTTP/1\\.1 ${status} `), head);
    }
  });

  it("serves HTTP/1.0 without Host, sends 100 Continue, and drops no header", async (t) => {
    const port = await serve(t, echo);
    assert.match(await raw(t, port, "GET / HTTP/1.0\r\n\r\n"), /^HTTP\/1\.1 200 /);
    const put = "PUT / HTTP/1.1\r\nHost: a\r\nConnection: close\r\nContent-Length: 1\r\n";
    const continued = await raw(t, port, `${put}Expect: 100-continue\r\n\r\nx`);
    assert.match(continued, /^HTTP\/1\.1 100 Continue\r\n\r\nHTTP\/1\.1 200 /);
    assert.match(await raw(t, port, `${put}${"a:b\r\n".repeat(2_100)}X-Mark: last\r\n\r\nx`), /"mark":"last"/);
  });

  it("closes connections over the limit, and accepts new ones once there is capacity", async (t) => {
    const port = await serve(t, echo, { maxConnections: 2 });
    const get = "GET / HTTP/1.1\r\nHost: a\r\n\r\n";
    const open = async (): Promise<{ socket: Socket; answered: boolean }> => {
      const entry = { socket: connect(port, HOST), answered: false };
      t.after(() => entry.socket.destroy());
      entry.socket.on("error", () => {});
      entry.socket.on("data", () => (entry.answered = true));
      entry.socket.write(get);
      await until(() => entry.answered || entry.socket.destroyed, "an answer or the end");
      return entry;
    };
    const kept = [await open(), await open()];
    assert.deepEqual(
      kept.map(({ answered }) => answered),
      [true, true],
    );
    assert.equal((await open()).answered, false);
    kept[0]!.socket.destroy();
    await until(() => kept[0]!.socket.destroyed, "the end of the first");
    let last = await open();
    // The server may see the next connection before it sees the first one close.
    while (!last.answered) last = await open();
  });

  it("marks requests that came over TLS", async (t) => {
    const authority = createCertificateAuthority("handlers");
    const { cert, key } = authority.issue("server");
    const port = await listen(t, createHandlerPort(echo, { cert, key }));
    const outgoing = https.get({ host: HOST, port, path: "/", ca: authority.ca, agent: false });
    const [response] = await once(outgoing, "response");
    assert.equal(JSON.parse((await response.toArray()).join("")).isSecure, true);
  });

  it("drops a response whose client has disconnected, and serves the next request", async (t) => {
    let respondLate: (() => void) | undefined;
    const handler: Handler = ({ path }, respond) => {
      if (path === "/late") respondLate = () => respond(textLine(200, "late"));
      else respond(textLine(200, "next"));
    };
    const server = createHandlerServer(handler, false);
    const disconnected = new Promise((resolve) => server.once("connection", (peer) => peer.once("close", resolve)));
    const port = await listen(t, server);
    const socket = connect(port, HOST);
    socket.write("GET /late HTTP/1.1\r\nHost: a\r\n\r\n");
    await until(() => respondLate !== undefined, "the handler is called");
    socket.destroy();
    await disconnected;
    respondLate?.();
    respondLate?.();
    const { status, body } = await request(port, "GET", "/next");
    assert.deepEqual([status, body], [200, "next\n"]);
  });
});
