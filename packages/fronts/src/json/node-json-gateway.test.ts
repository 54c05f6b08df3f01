import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import * as http from "node:http";
import * as http2 from "node:http2";
import * as https from "node:https";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { text as readText } from "node:stream/consumers";
import { describe, it, type TestContext } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { LabImage } from "@quorate/api/testing";
import { startEtcd } from "@quorate/harness";
import { JSON_PATHS } from "@quorate/protojson";
import { newSha256 } from "@quorate/storage";
import { createCertificateAuthority, endWithTest, type Reply, request, skipWithoutEtcd, until } from "@quorate/testkit";
import { HOST, MAX_REQUEST_BYTES, openHttpLab } from "../testing/node-http-lab.ts";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** A POST whose body stays open while its response arrives. */
class Stream {
  readonly request: http.ClientRequest;
  response: http.IncomingMessage | undefined = undefined;
  text = "";
  isOver = false;

  constructor(t: TestContext, port: number, path: string) {
    this.request = http.request({ host: HOST, port, path, method: "POST", agent: false });
    this.request.on("error", () => {});
    this.request.on("response", (response) => {
      this.response = response;
      response.setEncoding("utf8").on("data", (chunk: string) => (this.text += chunk));
      response.on("error", () => {});
      response.on("close", () => (this.isOver = true));
    });
    this.request.flushHeaders();
    t.after(() => this.close());
  }

  send(json: string): void {
    this.request.write(json);
  }

  /** The lines so far, once there are `count`. */
  async lines(count: number): Promise<Record<string, Record<string, unknown>>[]> {
    await until(
      () => this.text.split("\n").length > count,
      () => `line ${count} of ${this.text}`,
    );
    return this.text
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as Record<string, Record<string, unknown>>);
  }

  close(): void {
    this.request.destroy();
  }
}

async function readLines(response: Readable): Promise<string[]> {
  return (await readText(response)).trimEnd().split("\n");
}

/** Waits until a counter stops growing because of backpressure. */
async function halt(count: () => number): Promise<void> {
  let before = -1;
  while (before !== count()) {
    before = count();
    for (let turn = 0; turn < 200; turn++) await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Runs Node's own WebSocket client in a child process, since this one may lack it. It prints one message per line. */
function webSocket(
  t: TestContext,
  port: number,
  path: string,
  message: string,
): { lines: string[]; leave: () => void } {
  const script = `
    const socket = new WebSocket("ws://${HOST}:${port}${path}");
    socket.onopen = () => socket.send(${JSON.stringify(message)});
    socket.onmessage = ({ data }) => console.log(data);
    socket.onclose = ({ code }) => console.log("closed " + code);
    process.stdin.on("data", () => socket.close()).unref?.();
  `;
  const flag = "--experimental-websocket";
  const flags = process.allowedNodeEnvironmentFlags.has(flag) ? [flag, "--no-warnings"] : [];
  const child = spawn(process.execPath, [...flags, "-e", script], { stdio: ["pipe", "pipe", "inherit"] });
  endWithTest(child);
  t.after(() => child.kill("SIGKILL"));
  const lines: string[] = [];
  createInterface({ input: child.stdout }).on("line", (line) => lines.push(line));
  return { lines, leave: () => void child.stdin.write("x") };
}

describe("fronts/node-json-gateway", () => {
  it("serves the put that Kubernetes' scripts use as a health check, over every protocol of the port", async (t) => {
    const authority = createCertificateAuthority("gateway");
    const { cert, key } = authority.issue("server");
    const body = '{"key": "X3Rlc3Q=", "value": ""}';
    const form = { "content-type": "application/x-www-form-urlencoded" };
    for (const tls of [undefined, { cert, key }]) {
      const { port } = await openHttpLab(t, tls === undefined ? {} : { tls });
      const client = tls === undefined ? http : https;
      const outgoing = client.request({
        host: HOST,
        port,
        path: "/v3/kv/put",
        method: "POST",
        ca: authority.ca,
        headers: form,
      });
      outgoing.end(body);
      const [response] = (await once(outgoing, "response")) as [http.IncomingMessage];
      assert.equal(response.statusCode, 200);
      assert.match((await response.toArray()).join(""), /^\{"header":\{.*"revision":"2"/);

      const session = http2.connect(`${tls === undefined ? "http" : "https"}://${HOST}:${port}`, { ca: authority.ca });
      t.after(() => session.destroy());
      const stream = session.request({ ":path": "/v3/kv/put", ":method": "POST", ...form });
      stream.end(body);
      const [headers] = (await once(stream, "response")) as [http2.IncomingHttpHeaders & { ":status": number }];
      assert.deepEqual([headers[":status"], headers["content-type"]], [200, "application/json"]);
      assert.match((await stream.toArray()).join(""), /"revision":"3"/);
    }
  });

  it("puts, reads, compares and deletes", async (t) => {
    const lab = await openHttpLab(t);
    const key = base64("k");
    await lab.ok("/v3/kv/put", { key, value: base64("\u0000\u00ff") });
    const kv = { key, create_revision: "2", mod_revision: "2", version: "1", value: base64("\u0000\u00ff") };
    const { header, ...read } = await lab.ok("/v3beta/kv/range", { key });
    assert.deepEqual(read, { kvs: [kv], count: "1" });
    assert.deepEqual(Object.keys(header as object), ["cluster_id", "member_id", "revision", "raft_term"]);
    const { succeeded, responses } = await lab.ok("/v3/kv/txn", {
      compare: [{ target: "VERSION", result: "EQUAL", key, version: "1" }],
      success: [{ request_delete_range: { key, prev_kv: true } }],
    });
    const deleted = { header: { revision: "3" }, deleted: "1", prev_kvs: [kv] };
    assert.deepEqual([succeeded, responses], [true, [{ response_delete_range: deleted }]]);
  });

  it("serves every method of the registry, by POST only", async (t) => {
    const lab = await openHttpLab(t);
    for (const [path, method] of JSON_PATHS) {
      const { status, headers, body } = await request(lab.port, "GET", path);
      assert.deepEqual(
        [status, headers["content-type"], body],
        [501, "application/json", '{"code":12,"message":"Method Not Allowed"}'],
        path,
      );
      // An election is observed for as long as the client stays connected.
      if (method.isClientStreaming || path === "/v3/election/observe") continue;
      const name = Buffer.from(path).toString("base64");
      const reply = await lab.post(path, path.startsWith("/v3/election/") ? JSON.stringify({ name }) : "");
      assert.notEqual(JSON.parse(reply.body.split("\n")[0]!).message, "Not Found", path);
    }
  });

  it("reports errors as etcd does", async (t) => {
    const lab = await openHttpLab(t);
    for (const { path, body, status, code, message } of [
      { path: "/v3/kv/put", body: "{}", status: 400, code: 3, message: "etcdserver: key is not provided" },
      { path: "/v3/kv/put", body: "", status: 400, code: 3, message: "etcdserver: key is not provided" },
      { path: "/v3/nowhere", body: "{}", status: 404, code: 5, message: "Not Found" },
      { path: "/v3/", body: "{}", status: 404, code: 5, message: "Not Found" },
      {
        path: "/v3/lease/revoke",
        body: '{"ID":"77"}',
        status: 404,
        code: 5,
        message: "etcdserver: requested lease not found",
      },
      { path: "/v3/kv/put", body: "x", status: 400, code: 3, message: /unexpected token x/ },
      { path: "/v3/kv/put", body: '{"key":"*"}', status: 400, code: 3, message: /invalid value for bytes field key/ },
      {
        path: "/v3/kv/put",
        body: `{"key":"eA==","value":"${"A".repeat(MAX_REQUEST_BYTES * 1.5)}"}`,
        status: 429,
        code: 8,
        message: /^grpc: received message larger than max \(\d+ vs\. 2097152\)$/,
      },
      {
        path: "/v3/kv/put",
        body: `{"x":"${"A".repeat(MAX_REQUEST_BYTES * 2.5)}"}`,
        status: 429,
        code: 8,
        message: /larger than max/,
      },
    ]) {
      const reply = await lab.post(path, body);
      const error = JSON.parse(reply.body) as { readonly code: number; readonly message: string };
      assert.deepEqual([reply.status, error.code, Object.keys(error)], [status, code, ["code", "message"]], path);
      if (typeof message === "string") assert.equal(error.message, message);
      else assert.match(error.message, message);
    }
  });

  it("passes the same gates as gRPC", async (t) => {
    const learner = await openHttpLab(t, { isLearner: true });
    assert.deepEqual(await learner.post("/v3/kv/put", '{"key":"eA=="}').then(({ status }) => status), 503);
    const lab = await openHttpLab(t);
    lab.member.follow(0n);
    for (let i = 0; i < 3; i++) lab.services.pollLeader();
    const refused = await lab.post("/v3/lease/leases", "{}", { "Grpc-Metadata-HasLeader": "true" });
    assert.deepEqual([refused.status, refused.body], [503, '{"code":14,"message":"etcdserver: no leader"}']);
    assert.equal((await lab.post("/v3/lease/leases", "{}")).status, 200);
  });

  it("honors the client's timeout", async (t) => {
    const lab = await openHttpLab(t);
    lab.member.isHeld = true;
    const late = await lab.post("/v3/kv/put", '{"key":"eA=="}', { "Grpc-Timeout": "5m" });
    assert.deepEqual([late.status, late.body], [504, '{"code":4,"message":"context deadline exceeded"}']);
    assert.equal((await lab.post("/v3/kv/put", '{"key":"eA=="}', { "Grpc-Timeout": "5" })).status, 400);
    lab.member.release();
    assert.equal((await lab.post("/v3/kv/put", '{"key":"eA=="}', { "Grpc-Timeout": "99999999H" })).status, 200);
  });

  it("starts no request that has expired, and takes a timeout of 0 for none, as etcd does", async (t) => {
    const lab = await openHttpLab(t);
    const put = (timeout) => lab.post("/v3/kv/put", '{"key":"eA=="}', { "Grpc-Timeout": timeout });
    const expired = await put("1n");
    assert.deepEqual(lab.member.proposed, []);
    assert.deepEqual([expired.status, expired.body], [504, '{"code":4,"message":"context deadline exceeded"}']);
    lab.member.isHeld = true;
    const unlimited = put("0n");
    await until(() => lab.member.proposed.length === 1, "the put");
    assert.equal((await put("5m")).status, 504);
    lab.member.release();
    assert.equal((await unlimited).status, 200);
  });

  it("applies the port's host and origin rules", async (t) => {
    const lab = await openHttpLab(t, { rules: { hostWhitelist: ["good"], corsOrigins: ["http://page"] } });
    assert.equal((await lab.post("/v3/kv/range", "{}")).status, 421);
    const asked = { Host: "good:1", Origin: "http://page" };
    const allowed = await lab.post("/v3/lease/leases", "{}", asked);
    assert.deepEqual([allowed.status, allowed.headers["access-control-allow-origin"]], [200, "http://page"]);
    const before = await request(lab.port, "OPTIONS", "/v3/kv/range", { headers: asked });
    assert.deepEqual([before.status, before.body], [200, ""]);
    const strange = await lab.post("/v3/lease/leases", "{}", { Host: "good", Origin: "http://other" });
    assert.equal(strange.headers["access-control-allow-origin"], undefined);
  });

  it("streams watch events while the request body is open, and after it ends", async (t) => {
    const lab = await openHttpLab(t);
    const stream = new Stream(t, lab.port, "/v3/watch");
    stream.send(`{"create_request":{"key":"${base64("a")}"}}{"create_req`);
    const [created] = await stream.lines(1);
    assert.deepEqual([created?.["result"]?.["created"], created?.["result"]?.["watch_id"]], [true, undefined]);
    assert.equal(stream.response?.headers["transfer-encoding"], "chunked");
    stream.send(`uest":{"key":"${base64("b")}","watch_id":"7"}}`);
    await stream.lines(2);
    await lab.ok("/v3/kv/put", { key: base64("a") });
    lab.services.afterStep();
    await stream.lines(3);
    stream.request.end();
    await lab.ok("/v3/kv/put", { key: base64("b"), value: base64("<1>") });
    lab.services.afterStep();
    const lines = await stream.lines(4);
    const kv = { key: base64("b"), create_revision: "3", mod_revision: "3", version: "1", value: base64("<1>") };
    assert.deepEqual([lines[3]?.["result"]?.["watch_id"], lines[3]?.["result"]?.["events"]], ["7", [{ kv }]]);
    assert.equal(lab.services.pump.size, 1);
    stream.close();
    await until(() => lab.services.pump.size === 0, "the watch ends with its client");
  });

  it("ignores malformed JSON on a watch stream, and keeps its existing watches", async (t) => {
    const lab = await openHttpLab(t);
    const stream = new Stream(t, lab.port, "/v3/watch");
    stream.send('{"create_request":{"key":"YQ=="}} {"create_request":x} {"create_request":{"key":"YQ=="}}');
    await stream.lines(1);
    await lab.ok("/v3/kv/put", { key: base64("a") });
    lab.services.afterStep();
    const lines = await stream.lines(2);
    assert.equal(lines.length, 2);
    assert.ok(Array.isArray(lines[1]?.["result"]?.["events"]));
  });

  it("ends the streams of a server that stops", async (t) => {
    const lab = await openHttpLab(t);
    const stream = new Stream(t, lab.port, "/v3/watch");
    stream.send('{"create_request":{"key":"YQ=="}}');
    await stream.lines(1);
    lab.services.stop();
    await until(() => stream.isOver, "the end");
    const error = { code: 14, message: "etcdserver: server stopped" };
    assert.deepEqual((await stream.lines(2))[1], { error });
  });

  it("renews leases in sequence, and ends the stream when the client does", async (t) => {
    const lab = await openHttpLab(t);
    await lab.ok("/v3/lease/grant", { TTL: "60", ID: 7 });
    const { status, body } = await lab.post("/v3/lease/keepalive", '{"ID":7}{"ID":"8"}\n{"ID":7}'.repeat(100));
    const results = body
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line).result as Record<string, string>);
    assert.equal(status, 200);
    assert.equal(results.length, 300);
    assert.deepEqual(
      results.slice(0, 3).map(({ ID, TTL }) => [ID, TTL]),
      [
        ["7", "60"],
        ["8", undefined],
        ["7", "60"],
      ],
    );
    const none = await lab.post("/v3/lease/keepalive", "");
    assert.deepEqual([none.status, none.body], [200, ""]);
  });

  it("sends a snapshot as fast as its client reads it", async (t) => {
    const lab = await openHttpLab(t);
    const image = new LabImage(new Uint8Array(24 * 1024 * 1024).fill(5), 64 * 1024);
    lab.member.image = image;
    const outgoing = http.request({ host: HOST, port: lab.port, path: "/v3/maintenance/snapshot", method: "POST" });
    outgoing.end();
    const [response] = (await once(outgoing, "response")) as [http.IncomingMessage];
    await halt(() => image.chunksRead);
    assert.ok(image.chunksRead < 300, `${image.chunksRead} chunks were read`);
    const lines = await readLines(response);
    const sum = newSha256();
    let length = 0;
    for (const line of lines.slice(0, -1)) {
      const blob = Buffer.from(JSON.parse(line).result.blob as string, "base64");
      sum.update(blob);
      length += blob.length;
    }
    assert.equal(length, image.bytes.length);
    const last = JSON.parse(lines.at(-1)!).result as { blob: string; remaining_bytes?: string };
    assert.deepEqual([last.blob, last.remaining_bytes], [Buffer.from(sum.digest()).toString("base64"), undefined]);
  });

  it("streams over HTTP/2 as over HTTP/1.1, both ways", async (t) => {
    const lab = await openHttpLab(t);
    const session = http2.connect(`http://${HOST}:${lab.port}`);
    t.after(() => session.destroy());
    const post = (path: string): http2.ClientHttp2Stream =>
      session.request({ ":method": "POST", ":path": path }, { endStream: false });
    const watch = post("/v3/watch");
    let text = "";
    watch.setEncoding("utf8").on("data", (chunk: string) => (text += chunk));
    watch.on("error", () => {});
    watch.write(`{"create_request":{"key":"${base64("a")}"}}`);
    await until(() => text.includes('"created":true'), "the watch");
    await lab.ok("/v3/kv/put", { key: base64("a") });
    lab.services.afterStep();
    await until(() => text.includes('"events":'), "the event");
    watch.close(http2.constants.NGHTTP2_CANCEL);
    await until(() => lab.services.pump.size === 0, "the watch ends with its client");

    const image = new LabImage(new Uint8Array(16 * 1024 * 1024), 64 * 1024);
    lab.member.image = image;
    const snapshot = post("/v3/maintenance/snapshot");
    snapshot.end();
    await once(snapshot, "response");
    await halt(() => image.chunksRead);
    assert.ok(image.chunksRead < 128, `${image.chunksRead} chunks were read`);
    const lines = await readLines(snapshot);
    assert.equal(lines.length, image.bytes.length / (32 * 1024) + 1);

    await lab.ok("/v3/lease/grant", { TTL: "60", ID: 7 });
    const renewals = post("/v3/lease/keepalive");
    renewals.end('{"ID":7}'.repeat(20_000));
    const answers = await readLines(renewals);
    assert.equal(answers.length, 20_000);
  });

  it("answers large reads piece by piece", async (t) => {
    const lab = await openHttpLab(t);
    const value = Buffer.alloc(200_000, 9).toString("base64");
    for (let i = 0; i < 30; i++) await lab.ok("/v3/kv/put", { key: base64(`k${i}`), value });
    const { status, headers, body } = await lab.post("/v3/kv/range", `{"key":"AA==","range_end":"AA=="}`);
    assert.deepEqual([status, headers["transfer-encoding"]], [200, "chunked"]);
    const { kvs, count } = JSON.parse(body) as { kvs: { value: string }[]; count: string };
    assert.deepEqual([kvs.length, count], [30, "30"]);
    assert.ok(kvs.every((kv) => kv.value === value));
  });

  it("ignores an h2c upgrade offer and serves the request", async (t) => {
    const { port } = await openHttpLab(t);
    const offer = "Host: a\r\nConnection: Upgrade, HTTP2-Settings\r\nUpgrade: h2c\r\nHTTP2-Settings: AAMAAABk\r\n";
    const socket = connect(port, HOST);
    t.after(() => socket.destroy());
    let text = "";
    socket.setEncoding("latin1").on("data", (chunk: string) => (text += chunk));
    socket.write(`POST /other HTTP/1.1\r\n${offer}Content-Length: 3\r\n\r\nabc`);
    await until(() => text.includes("POST 3\n"), "an answer of a handler");
    socket.write(`POST /v3/lease/leases HTTP/1.1\r\n${offer}Content-Length: 2\r\n\r\n{}`);
    await until(() => text.includes('{"header":'), "an answer of the gateway");
    assert.equal(text.match(/^HTTP\/1\.1 200 OK/gm)?.length, 2);
  });

  it("serves browser WebSockets with text messages", async (t) => {
    const lab = await openHttpLab(t, { rules: { hostWhitelist: [], corsOrigins: ["http://page"] } });
    const watcher = webSocket(t, lab.port, "/v3/watch", `{"create_request":{"key":"${base64("a")}"}}`);
    await until(() => watcher.lines.length > 0, "the watch");
    await lab.ok("/v3/kv/put", { key: base64("a"), value: Buffer.alloc(100_000).toString("base64") });
    lab.services.afterStep();
    await until(() => watcher.lines.length > 1, "the event");
    const [created, changed] = watcher.lines.map((line) => JSON.parse(line).result as Record<string, unknown>);
    assert.deepEqual([created?.["created"], Array.isArray(changed?.["events"])], [true, true]);
    watcher.leave();
    await until(() => lab.services.pump.size === 0, "the watch ends with its client");

    const reader = webSocket(t, lab.port, "/v3/kv/range", `{"key":"${base64("a")}","count_only":true}`);
    await until(() => reader.lines.length > 1, "the answer, and the end");
    assert.equal(JSON.parse(reader.lines[0]!).count, "1");
    assert.equal(reader.lines[1], "closed 1000");
  });

  it("opens WebSockets only for allowed origins", async (t) => {
    const { port } = await openHttpLab(t, { rules: { hostWhitelist: [], corsOrigins: ["http://page"] } });
    const upgrade = {
      Connection: "Upgrade",
      Upgrade: "websocket",
      "Sec-WebSocket-Version": "13",
      "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
      "Sec-WebSocket-Protocol": "Bearer, abc",
    };
    const refused = await request(port, "GET", "/v3/watch", { headers: { ...upgrade, Origin: "http://other" } });
    assert.equal(refused.status, 403);
    assert.equal((await request(port, "GET", "/other", { headers: upgrade })).status, 200);
    const outgoing = http.get({ host: HOST, port, path: "/v3/watch", headers: { ...upgrade, Origin: "http://page" } });
    const [{ statusCode, headers }, socket] = (await once(outgoing, "upgrade")) as [http.IncomingMessage, Socket];
    t.after(() => socket.destroy());
    assert.equal(statusCode, 101);
    // The example of RFC 6455 section 1.3.
    assert.equal(headers["sec-websocket-accept"], "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
    assert.equal(headers["sec-websocket-protocol"], "Bearer");
  });

  it("answers as etcd does", { skip: skipWithoutEtcd() }, async (t) => {
    const etcd = await startEtcd();
    t.after(() => etcd.stop());
    const lab = await openHttpLab(t);
    const key = base64("k");
    const putOp = { request_put: { key, value: base64("2") } };
    const requests: readonly (readonly [path: string, body: unknown])[] = [
      ["/v3/kv/put", { key, value: base64("1"), prev_kv: true }],
      ["/v3/kv/put", `{"key":"${key}","prevKv":true,"unknown":{"a":[1]}}`],
      ["/v3/kv/range", { key }],
      ["/v3/kv/range", { key, count_only: true, sort_order: "DESCEND", limit: "5" }],
      ["/v3/kv/range", { key, revision: 99 }],
      ["/v3/kv/range", `{"key":"${key}","key":""}`],
      ["/v3/kv/range", "null"],
      ["/v3/kv/range", "[]"],
      ["/v3/kv/range", `{"key":"${key}"} trailing`],
      ["/v3/kv/range", `{"key":"${key}"`],
      ["/v3/kv/range", '{"key":"*"}'],
      ["/v3/kv/range", '{"key":5}'],
      ["/v3/kv/range", `{"key":"${key}","limit":"x"}`],
      ["/v3/kv/range", `{"key":"${key}","limit":1.5}`],
      ["/v3/kv/range", `{"key":"${key}","limit":1e0}`],
      ["/v3/kv/range", `{"key":"${key}","limit":null}`],
      ["/v3/kv/range", ""],
      ["/v3/kv/txn", { compare: [{ key, target: "VERSION", version: "2" }], success: [putOp], failure: [{}] }],
      ["/v3/kv/txn", { compare: [{ key, target: "VERSION", version: "0" }], success: [putOp] }],
      ["/v3/kv/deleterange", { key, prev_kv: true }],
      ["/v3/kv/compaction", { revision: "2" }],
      ["/v3/kv/compaction", { revision: "2" }],
      ["/v3/lease/grant", { TTL: 100, ID: "5" }],
      ["/v3/lease/grant", { TTL: 100, ID: "5" }],
      ["/v3/lease/timetolive", { ID: 5, keys: true }],
      ["/v3/kv/lease/timetolive", { ID: 6 }],
      ["/v3/lease/leases", {}],
      ["/v3/lease/keepalive", '{"ID":5}{"ID":6}'],
      ["/v3/lease/keepalive", '{"ID":5}x{"ID":6}'],
      ["/v3/lease/keepalive", ""],
      ["/v3/kv/lease/revoke", { ID: 5 }],
      ["/v3/lease/revoke", { ID: 5 }],
      ["/v3/maintenance/transfer-leadership", { targetID: "1" }],
      ["/v3/maintenance/alarm", { action: "GET" }],
      ["/v3/maintenance/downgrade", { action: "VALIDATE", version: "x" }],
      ["/v3/cluster/member/add", { peerURLs: ["http://<&>"] }],
      ["/v3/auth/status", {}],
      ["/v3/auth/authenticate", { name: "a", password: "b" }],
      ["/v3/nothing", {}],
      ["/v3beta/kv/range", { key }],
    ];
    const differences: unknown[] = [];
    for (const [path, message] of requests) {
      const body = typeof message === "string" ? message : JSON.stringify(message);
      const theirs = comparable(await request(etcd.clientPort, "POST", path, { body }));
      const ours = comparable(await lab.post(path, body));
      if (!isDeepStrictEqual(ours, theirs)) differences.push({ path, body, ours, theirs });
    }
    assert.deepEqual(differences, []);
    // The second watch starts at a compacted revision.
    const creates = `{"create_request":{"key":"${key}","start_revision":3,"prev_kv":true}}{"create_request":{"key":"${key}","start_revision":1}}`;
    const [ours, theirs] = await Promise.all(
      [lab.port, etcd.clientPort].map(async (port) => {
        const stream = new Stream(t, port, "/v3/watch");
        stream.send(creates);
        const lines = (await stream.lines(4)).map((line) => JSON.stringify(withoutIds(JSON.stringify(line))));
        // Two watchers of a stream do not wait for each other.
        return lines.sort();
      }),
    );
    assert.deepEqual(ours, theirs);
    for (const path of ["/v3/kv/put", "/v3/watch", "/v3/nothing", "/v3/"]) {
      const theirs = await request(etcd.clientPort, "GET", path);
      assert.deepEqual(comparable(await request(lab.port, "GET", path)), comparable(theirs), path);
    }
  });

  /** What is compared: everything but IDs, terms, and the text of JSON errors. */
  function comparable({ status, headers, body }: Reply): unknown {
    const lines = body.trimEnd().split("\n");
    const messages = lines.map((line) => (line.startsWith("{") ? withoutIds(line) : line));
    return { status, type: headers["content-type"], metadata: headers["grpc-metadata-content-type"], messages };
  }

  function withoutIds(json: string): unknown {
    return JSON.parse(json, (name, value: unknown) => {
      if (/^(cluster_id|member_id|raft_term)$/.test(name)) return "some";
      // A second may have passed.
      if (name === "TTL") return Math.ceil(Number(value) / 10);
      if (name !== "message") return value;
      // The space character used here depends on the build of etcd.
      const text = String(value).replace("\u00a0", " ");
      return /^invalid character|^proto: syntax/.test(text) ? "some" : text;
    });
  }
});
