import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { connect, createServer as createNetServer, type Socket } from "node:net";
import { describe, it, type TestContext } from "node:test";
import * as tls from "node:tls";
import {
  type Certificate,
  collectWarnings,
  createCertificateAuthority,
  listenOnLoopback,
  until,
} from "@quorate/testkit";
import { Acceptor, type AcceptorOptions, guardHttp, handshakeOf, tlsReason } from "./index.ts";

const HOST = "127.0.0.1";
const BOUNDS = { maxConnections: 100, maxNewcomers: 100, handshakeTimeoutMs: 60_000 };
const authority = createCertificateAuthority("ca");
const stranger = createCertificateAuthority("stranger");
const SERVER = authority.issue("server");
const LOOPBACK = { hosts: [], ipv4: [HOST] };
const client = (pair: Partial<Certificate>): tls.ConnectionOptions => ({ ...pair, ca: authority.ca, host: HOST });

/** A port that sends "hello" to every admitted client. */
async function start(t: TestContext, options: Partial<AcceptorOptions> = {}, settings: tls.TlsOptions = {}) {
  const refused: string[] = [];
  const secure = handshakeOf({ ...SERVER, ca: authority.ca, requestCert: true, ...settings }, ["x"]);
  const onRefused = (_remote: string, why: string): void => void refused.push(why);
  const acceptor = new Acceptor({ ...BOUNDS, secure, onRefused, ...options });
  const server = createNetServer((raw) => acceptor.receive(raw, (socket) => void socket.write("hello")));
  const port = await listenOnLoopback(server);
  const sockets: Socket[] = [];
  server.on("connection", (raw) => sockets.push(raw));
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { port, refused, acceptor };
}

/** What a client receives: the first bytes, the alert, or "end". */
async function receive(t: TestContext, port: number, options: tls.ConnectionOptions): Promise<string> {
  const socket = tls.connect({ port, ...options });
  t.after(() => socket.destroy());
  return new Promise((resolve) => {
    socket.on("data", (data) => resolve(String(data)));
    socket.on("error", (error: Error & { reason?: string }) => resolve(error.reason ?? error.message));
    socket.on("close", () => resolve("end"));
    socket.on("secureConnect", () => void socket.write("x".repeat(100_000)));
  });
}

describe("tls/node-acceptor, a full port", () => {
  it("reports the connections that it refuses", async (t) => {
    const { port, refused } = await start(t, { maxConnections: 1 });
    for (let i = 0; i < 2; i++) await receive(t, port, client(authority.issue("x")));
    assert.deepEqual(refused, ["too many connections for this port's limit of 1"]);
  });
});

describe("tls/node-acceptor, certificates", () => {
  const past = Date.now() - 60_000;
  const cases: readonly (readonly [string, Partial<Certificate>, RegExp, RegExp, RegExp])[] = [
    ["none", {}, /alert certificate required/, /alert handshake failure/, /client didn't provide a certificate/],
    ["a stranger's", stranger.issue("x"), /alert unknown ca/, /^end$/, /signed by unknown authority/],
    [
      "one out of date",
      authority.issue("x", LOOPBACK, { untilMs: past }),
      /alert certificate expired/,
      /^end$/,
      /has expired/,
    ],
    [
      "one for servers",
      authority.issue("x", LOOPBACK, { usage: "server" }),
      /unsupported certificate/,
      /^end$/,
      /key usage/,
    ],
  ];
  for (const [whose, pair, alert, older, why] of cases)
    it(`tells a client with ${whose} why it is refused`, async (t) => {
      const { port, refused } = await start(t);
      for (const ciphers of ["TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256"]) {
        assert.match(await receive(t, port, { ...client(pair), ciphers }), alert);
      }
      assert.match(await receive(t, port, { ...client(pair), maxVersion: "TLSv1.2" }), older);
      assert.equal(refused.length, 4);
      for (const line of refused) assert.match(line, why);
      assert.equal(await receive(t, port, client(authority.issue("x"))), "hello");
    });

  it("words an alert of the other side as Go does", async (t) => {
    for (const [alert, text] of [
      [42, "bad certificate"],
      [45, "certificate expired"],
      [48, "unknown ca"],
      [112, "unrecognized name"],
      [116, "certificate required"],
    ]) {
      const record = new Uint8Array([21, 3, 3, 0, 2, 2, alert]);
      const server = createNetServer((raw) => raw.on("error", () => {}).once("data", () => raw.end(record)));
      t.after(() => server.close());
      const [error] = await once(tls.connect({ host: HOST, port: await listenOnLoopback(server) }), "error");
      assert.equal(tlsReason(error), `remote error: tls: ${text}`);
    }
  });

  for (const version of ["TLSv1.2", "TLSv1.3"] as const)
    it(`resumes no session where a certificate has to be judged, which may have ended since (${version})`, async (t) => {
      for (const requestCert of [true, false]) {
        const { port } = await start(t, {}, { requestCert });
        const options = { port, ...client(authority.issue("x")), maxVersion: version };
        const first = tls.connect(options);
        const sessions: Buffer[] = [];
        first.on("session", (session) => sessions.push(session));
        await once(first, "data");
        // TLS 1.3 sends tickets after the handshake, and they are useless if the server resumes no sessions.
        if (version === "TLSv1.3") await until(() => sessions.length > 0, "a session");
        const session = sessions.pop() ?? first.getSession();
        first.destroy();
        const second = tls.connect({ ...options, ...(session === undefined ? {} : { session }) });
        await once(second, "data");
        assert.equal(second.isSessionReused(), !requestCert);
        second.destroy();
      }
    });

  it("reports a client that rejects its certificate, but not a port probe", async (t) => {
    const { port, refused } = await start(t);
    assert.match(await receive(t, port, { ...client(authority.issue("x")), ca: stranger.ca }), /certificate/);
    await until(() => refused.length === 1, "the refusal");
    assert.match(refused[0] ?? "", /hung up in the handshake/);
    for (let n = 0; n < 3; n++) {
      const socket = connect(port, HOST);
      await once(socket, "connect");
      socket.end();
      await once(socket, "close");
    }
    assert.equal(await receive(t, port, client(authority.issue("x"))), "hello");
    assert.equal(refused.length, 1);
  });

  it("trusts nobody if the CA list is empty", async (t) => {
    const { port } = await start(t, {}, { ca: "" });
    for (const pair of [stranger.issue("x"), authority.issue("x")]) {
      assert.match(await receive(t, port, client(pair)), /alert unknown ca/);
    }
  });

  it("accepts an intermediate CA or a leaf certificate as a trust anchor", async (t) => {
    const branch = authority.delegate("branch");
    const [ours, other] = [branch.issue("x"), authority.issue("x")];
    for (const ca of [branch.ca, ours.cert]) {
      const { port } = await start(t, {}, { ca });
      assert.equal(await receive(t, port, client(ours)), "hello");
      assert.match(await receive(t, port, client(other)), /alert unknown ca/);
    }
  });
});

describe("tls/node-acceptor, limits", () => {
  it("evicts unproven connections, oldest first, and keeps the others", async (t) => {
    const { port } = await start(t, { maxConnections: 4 });
    const proven = tls.connect({ port, ...client(authority.issue("x")) });
    t.after(() => proven.destroy());
    await once(proven, "data");
    const idle: Socket[] = [];
    for (let n = 0; n < 8; n++) {
      const socket = connect(port, HOST).on("error", () => {});
      t.after(() => socket.destroy());
      await once(socket, "connect");
      idle.push(socket);
    }
    await until(() => idle.filter(({ closed }) => closed).length === 5, "five to go");
    assert.deepEqual(
      idle.map(({ closed }) => closed),
      [true, true, true, true, true, false, false, false],
    );
    assert.equal(await receive(t, port, client(authority.issue("x"))), "hello");
    assert.equal(proven.closed, false);
  });

  it("distinguishes TLS from plaintext on one port", async (t) => {
    const { port } = await start(t, { plain: (socket) => void socket.end("plain") });
    assert.equal(await receive(t, port, client(authority.issue("x"))), "hello");
    const socket = connect(port, HOST);
    socket.write("G");
    assert.equal(String((await once(socket, "data"))[0]), "plain");
  });

  it("runs many concurrent handshakes without a Node warning", async (t) => {
    const { warnings, stop } = collectWarnings();
    t.after(stop);
    const { port } = await start(t);
    const pair = authority.issue("x");
    const heard = await Promise.all(Array.from({ length: 15 }, () => receive(t, port, client(pair))));
    assert.deepEqual([...new Set(heard)], ["hello"]);
    await new Promise((done) => setImmediate(done));
    assert.deepEqual(warnings, []);
  });

  it("closes a server of node:http whose handshakes are under way", async (t) => {
    const server = createServer();
    guardHttp(server, { ...BOUNDS, secure: handshakeOf(SERVER, ["http/1.1"]) });
    const port = await listenOnLoopback(server);
    const socket = connect(port, HOST).on("error", () => {});
    t.after(() => socket.destroy());
    await once(server, "connection");
    server.close();
    await once(server, "close");
  });
});
