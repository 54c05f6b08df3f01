/** The additional checks of trusted certificates, during and after handshakes, at both ends. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import { describe, it, type TestContext } from "node:test";
import * as tls from "node:tls";
import { type Certificate, createCertificateAuthority, listenOnLoopback } from "@quorate/testkit";
import {
  Acceptor,
  CertificateRules,
  clientOptions,
  handshakeOf,
  type RevokedSerials,
  revokedSerials,
} from "./index.ts";

const HOST = "127.0.0.1";
const authority = createCertificateAuthority("ca");
const SERVER = authority.issue("server");
const serialOf = ({ cert }: Certificate): string => new X509Certificate(cert).serialNumber;

/** A port that sends "hello" to every admitted client. */
async function start(t: TestContext, rules: CertificateRules | undefined, pair = SERVER) {
  const refused: string[] = [];
  const acceptor = new Acceptor({
    maxConnections: 100,
    maxNewcomers: 100,
    handshakeTimeoutMs: 60_000,
    secure: { ...handshakeOf({ ...pair, ca: authority.ca, requestCert: true }, ["x"]), rules },
    onRefused: (_remote, why) => void refused.push(why),
  });
  const sockets: Socket[] = [];
  const server = createServer((raw) => {
    sockets.push(raw);
    acceptor.receive(raw, (socket) => void socket.write("hello"));
  });
  const port = await listenOnLoopback(server);
  t.after(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  return { port, refused };
}

/** What a client receives: "hello", or the alert. */
async function receive(t: TestContext, port: number, options: tls.ConnectionOptions): Promise<string> {
  const socket = tls.connect({ port, host: HOST, ca: authority.ca, ...options });
  t.after(() => socket.destroy());
  return new Promise((resolve) => {
    socket.on("data", (data) => resolve(String(data)));
    socket.on("error", (error: Error & { reason?: string }) => resolve(error.reason ?? error.message));
    socket.on("close", () => resolve("end"));
  });
}

describe("tls/node-certificate-rules, revoked certificates", () => {
  const lists = () => {
    const list: { now: RevokedSerials } = { now: revokedSerials(authority.revoke()) };
    const ended: string[] = [];
    const rules = new CertificateRules({
      revoked: () => list.now,
      onEnded: (remoteAddress, why) => void ended.push(`${remoteAddress} ${why}`),
      lookEveryMs: 2,
    });
    return { list, ended, rules };
  };

  for (const maxVersion of ["TLSv1.2", "TLSv1.3"] as const) {
    it(`refuses them in new handshakes and in those that would resume a session, and ends their connections (${maxVersion})`, async (t) => {
      const { list, ended, rules } = lists();
      const { port, refused } = await start(t, rules);
      const [good, bad] = [authority.issue("good"), authority.issue("bad")];
      const open = async (pair: Certificate) => {
        const socket = tls.connect({ port, host: HOST, ca: authority.ca, maxVersion, ...pair });
        t.after(() => socket.destroy());
        let session: Buffer | undefined;
        socket.on("session", (given) => {
          session = given;
        });
        assert.equal(String((await once(socket, "data"))[0]), "hello");
        return { socket, session: session ?? socket.getSession() };
      };
      const [staying, leaving] = [await open(good), await open(bad)];
      const closed = once(leaving.socket, "close");
      list.now = revokedSerials(authority.revoke(serialOf(bad)));
      await closed;
      assert.equal(staying.socket.destroyed, false);
      const why = `transport: certificate serial ${serialOf(bad).toLowerCase().replace(/^0+/, "")} revoked`;
      assert.deepEqual(ended, [`${HOST} ${why}`]);
      const { session } = leaving;
      for (const resumed of [{}, session === undefined ? {} : { session }]) {
        assert.match(await receive(t, port, { maxVersion, ...bad, ...resumed }), /alert certificate revoked|^end$/);
      }
      assert.deepEqual(refused, [why, why]);
      assert.equal(await receive(t, port, { maxVersion, ...good }), "hello");
      list.now = revokedSerials(authority.revoke());
      assert.equal(await receive(t, port, { maxVersion, ...bad }), "hello");
    });
  }

  it("rejects a certificate issued by a revoked CA", async (t) => {
    const { list, rules } = lists();
    const branch = authority.delegate("branch");
    const { cert, key } = branch.issue("x");
    const { port } = await start(t, rules);
    const pair = { cert: cert + branch.ca, key };
    assert.equal(await receive(t, port, pair), "hello");
    list.now = revokedSerials(authority.revoke(new X509Certificate(branch.ca).serialNumber));
    assert.match(await receive(t, port, pair), /alert certificate revoked/);
  });

  it("accepts a serial number that only another CA has revoked", async (t) => {
    const { list, ended, rules } = lists();
    const { port } = await start(t, rules);
    const pair = authority.issue("x");
    const foreign = createCertificateAuthority("other").revoke(serialOf(pair));
    list.now = revokedSerials(foreign);
    assert.equal(await receive(t, port, pair), "hello");
    assert.deepEqual(ended, []);
    list.now = revokedSerials(foreign + authority.revoke(serialOf(pair)));
    assert.match(await receive(t, port, pair), /alert certificate revoked/);
  });

  it("closes a connection whose certificate was revoked after its handshake", async (t) => {
    const { list, ended, rules } = lists();
    const { port } = await start(t, undefined);
    const socket = tls.connect({ port, host: HOST, ca: authority.ca, ...authority.issue("x") });
    t.after(() => socket.destroy());
    await once(socket, "secureConnect");
    list.now = revokedSerials(authority.revoke(serialOf(SERVER)));
    rules.watch(socket, socket.getPeerCertificate(true));
    assert.equal(socket.destroyed, true);
    assert.equal(ended.length, 1);
  });
});

describe("tls/node-certificate-rules, names", () => {
  const anywhere = { hosts: ["a.example", "*.b.example"], ipv4: ["10.0.0.1"] };
  for (const [options, isFine] of [
    [{ commonNames: ["other", "member"] }, true],
    [{ commonNames: ["a.example"] }, false],
    [{ hostnames: ["other", "a.example"] }, true],
    [{ hostnames: ["x.b.example"] }, true],
    [{ hostnames: ["10.0.0.1"] }, true],
    [{ hostnames: ["member"] }, false],
    [{}, true],
  ] as const) {
    it(`${isFine ? "takes" : "refuses"} a certificate under ${JSON.stringify(options)}, at both ends`, async (t) => {
      const rules = new CertificateRules(options);
      const pair = authority.issue("member", anywhere);
      const { port, refused } = await start(t, rules);
      assert.match(await receive(t, port, pair), isFine ? /^hello$/ : /alert bad certificate/);
      assert.equal(refused.length, isFine ? 0 : 1);
      for (const why of refused) assert.match(why, /^client certificate authentication failed: .*CN=member/);

      const dialled = await start(t, undefined, pair);
      const { secureContext, checkServerIdentity } = clientOptions({ ...SERVER, ca: authority.ca }, rules);
      const dial = { secureContext, checkServerIdentity, servername: "a.example" };
      assert.match(
        await receive(t, dialled.port, dial),
        isFine ? /^hello$/ : /^client certificate authentication failed/,
      );
    });
  }
});
