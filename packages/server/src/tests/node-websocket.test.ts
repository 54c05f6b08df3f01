import assert from "node:assert/strict";
import { once } from "node:events";
import { createRequire } from "node:module";
import { connect } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { HOST, type HttpLab, MAX_REQUEST_BYTES, openHttpLab } from "@quorate/fronts/testing";
import { LabCluster } from "@quorate/harness";
import type { WebSocket } from "@quorate/http";
import { request, until } from "@quorate/testkit";

type ClientSocket = WebSocket & NodeJS.EventEmitter & { ping(data: string): void };
type ClientOptions = { readonly protocols?: readonly string[]; readonly headers?: Readonly<Record<string, string>> };
type Client = { readonly ws: ClientSocket; readonly messages: string[]; readonly closed: Promise<number> };

const require = createRequire(import.meta.url);
const ClientSocket: new (url: string, protocols: readonly string[], options: object) => ClientSocket = require("ws");

const WATCH = '{"create_request":{"key":"YQ=="}}';
const HANDSHAKE = {
  Connection: "Upgrade",
  Upgrade: "websocket",
  "Sec-WebSocket-Version": "13",
  "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==",
};

async function open(
  t: TestContext,
  { port }: Pick<HttpLab, "port">,
  path: string,
  options: ClientOptions = {},
): Promise<Client> {
  const ws = new ClientSocket(`ws://${HOST}:${port}${path}`, options.protocols ?? [], { headers: options.headers });
  t.after(() => ws.terminate());
  const messages: string[] = [];
  ws.on("message", (data) => messages.push(Buffer.from(data).toString()));
  const closed = new Promise<number>((resolve) => ws.on("close", resolve));
  await once(ws, "open");
  return { ws, messages, closed };
}

/** The response to a put. */
async function put(t: TestContext, lab: HttpLab, options: ClientOptions): Promise<string> {
  const { ws, messages, closed } = await open(t, lab, "/v3/kv/put", options);
  ws.send('{"key":"YQ=="}');
  assert.equal(await closed, 1000);
  return messages.join("");
}

/** Enables auth, and returns a token of root. */
async function logIn(lab: HttpLab): Promise<string> {
  await lab.ok("/v3/auth/user/add", { name: "root", password: "r" });
  await lab.ok("/v3/auth/role/add", { name: "root" });
  await lab.ok("/v3/auth/user/grant", { user: "root", role: "root" });
  await lab.ok("/v3/auth/enable", {});
  return (await lab.ok("/v3/auth/authenticate", { name: "root", password: "r" }))["token"] as string;
}

/** A watcher that does not read, with more events waiting than the kernel's buffers hold. */
async function laggingWatcher(t: TestContext, lab: HttpLab, events: number): Promise<Client> {
  const client = await open(t, lab, "/v3/watch");
  client.ws.send(WATCH);
  await until(() => client.messages.length === 1, "the watch");
  client.ws.pause();
  const value = Buffer.alloc(1_400_000).toString("base64");
  for (let i = 0; i < events; i++) {
    await lab.ok("/v3/kv/put", { key: "YQ==", value });
    lab.services.afterStep();
  }
  return client;
}

describe("server/node-websocket", () => {
  it("keeps a lagging watcher that pings, and queues a bounded number of pongs", async (t) => {
    const lab = await openHttpLab(t);
    const { ws, messages } = await laggingWatcher(t, lab, 8);
    const pongs: string[] = [];
    ws.on("pong", (data) => pongs.push(Buffer.from(data).toString()));
    for (let i = 1; i <= 2_000; i++) ws.ping(String(i));
    // The pings were sent before this request.
    await lab.ok("/v3/lease/leases", {});
    ws.resume();
    const events = (): number => messages.join("").split('"mod_revision"').length - 1;
    await until(() => {
      lab.services.afterStep();
      return ws.readyState !== ws.OPEN || (events() === 8 && pongs.at(-1) === "2000");
    }, "all events, and the last pong");
    assert.equal(ws.readyState, ws.OPEN);
    assert.equal(pongs[0], "1");
    assert.ok(pongs.length < 2_000, `${pongs.length} pongs`);
  });

  it("ends the watch of a lagging client that disconnects", async (t) => {
    const lab = await openHttpLab(t);
    const { ws } = await laggingWatcher(t, lab, 4);
    ws.terminate();
    await until(() => lab.services.pump.size === 0, "the watch ends with its client");
  });

  it("answers every request of a stream that arrives faster than it is served", async (t) => {
    const lab = await openHttpLab(t);
    await lab.ok("/v3/lease/grant", { TTL: "60", ID: 7 });
    const { ws, messages } = await open(t, lab, "/v3/lease/keepalive");
    for (let i = 0; i < 20; i++) ws.send(`{"ID":7}${" ".repeat(1_000)}`.repeat(100));
    await until(() => messages.length === 2_000, "all responses");
  });

  it("reports the limit for an oversized request, and closes for an oversized message", async (t) => {
    const lab = await openHttpLab(t);
    const large = await open(t, lab, "/v3/kv/put");
    large.ws.send(`{"key":"YQ==","value":"${"A".repeat(MAX_REQUEST_BYTES * 1.5)}"}`);
    assert.equal(await large.closed, 1000);
    assert.match(large.messages.join(""), /larger than max/);
    const huge = await open(t, lab, "/v3/kv/put");
    huge.ws.send(new Uint8Array(MAX_REQUEST_BYTES * 3 + 1));
    assert.equal(await huge.closed, 1009);
  });

  it("works in the bundled program, with its --cors and --max-request-bytes", async (t) => {
    const flags = ["--cors=https://app.example/,chrome-extension://abc", "--max-request-bytes=6000000"];
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags });
    const member = { port: cluster.members[0]!.place.clientPort };
    const { ws, messages, closed } = await open(t, member, "/v3/kv/put", {
      headers: { origin: "https://app.example" },
    });
    ws.send(JSON.stringify({ key: "YQ==", value: Buffer.alloc(5_000_000).toString("base64") }));
    assert.equal(await closed, 1000);
    assert.match(messages.join(""), /"revision":"2"/);
  });

  it("closes for text that is not UTF-8", async (t) => {
    const { ws, closed } = await open(t, await openHttpLab(t), "/v3/watch");
    ws.send(Uint8Array.of(0xff), { binary: false, fin: true });
    assert.equal(await closed, 1007);
  });

  it("ignores the cookie of a page that only * allows", async (t) => {
    const lab = await openHttpLab(t);
    const token = await logIn(lab);
    const cookie = `theme=dark; token=${token}`;
    for (const origin of ["http://page.example", `http://${HOST}:1`, "null"]) {
      assert.match(await put(t, lab, { headers: { cookie, origin } }), /user name is empty/, origin);
      assert.match(await put(t, lab, { headers: { origin }, protocols: ["Bearer", token] }), /"revision"/, origin);
    }
    assert.match(await put(t, lab, { headers: { cookie, origin: `http://${HOST}:${lab.port}` } }), /"revision"/);
    assert.match(await put(t, lab, { headers: { cookie } }), /"revision"/);
  });

  it("accepts the cookie of a listed origin and of the member's own, and refuses all others", async (t) => {
    const lab = await openHttpLab(t, { rules: { hostWhitelist: [], corsOrigins: ["https://app.example:443"] } });
    const cookie = `token=${await logIn(lab)}`;
    for (const origin of ["https://app.example", `http://${HOST}:${lab.port}`]) {
      assert.match(await put(t, lab, { headers: { cookie, origin } }), /"revision"/, origin);
    }
    for (const origin of ["http://app.example", "null"]) {
      const { status } = await request(lab.port, "GET", "/v3/kv/put", { headers: { ...HANDSHAKE, cookie, origin } });
      assert.equal(status, 403, origin);
    }
  });

  it("reports its WebSocket version to a client of another version", async (t) => {
    const { port } = await openHttpLab(t);
    const headers = { ...HANDSHAKE, "Sec-WebSocket-Version": "14" };
    const reply = await request(port, "GET", "/v3/watch", { headers });
    assert.equal(reply.status, 400);
    assert.match(String(reply.headers["sec-websocket-version"]), /13/);
  });

  it("answers a pipelined upgrade after the request before it", async (t) => {
    const lab = await openHttpLab(t);
    const handshake = Object.entries(HANDSHAKE).map(([name, value]) => `${name}: ${value}\r\n`);
    for (const [upgrade, status] of [
      [`GET /v3/watch HTTP/1.1\r\nHost: a\r\n${handshake.join("")}\r\n`, "101"],
      ["GET /kv/none HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n", "404"],
    ]) {
      const socket = connect(lab.port, HOST);
      t.after(() => socket.destroy());
      let text = "";
      socket.setEncoding("latin1").on("data", (chunk: string) => (text += chunk));
      socket.write(`PUT /kv/a HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n1${upgrade}`);
      const statuses = (): string[] => text.match(/(?<=HTTP\/1\.1 )\d+/g) ?? [];
      await until(() => statuses().length === 2, "two responses");
      assert.deepEqual(statuses(), ["204", status]);
    }
  });
});
