import assert from "node:assert/strict";
import { once } from "node:events";
import * as https from "node:https";
import { createServer, type Server } from "node:net";
import { afterEach, describe, it } from "node:test";
import type { TLSSocket } from "node:tls";
import { createCertificateAuthority, PeerLab } from "@quorate/testkit";
import { createDialer, type Dialer } from "./node-request.ts";

const authority = createCertificateAuthority("ca");
const PATIENCE_MS = 60_000;

/** Sends one request. Returns the status, or the error's text. */
function ask(dialer: Dialer, url: string): Promise<number | string> {
  return new Promise((resolve) => {
    const request = dialer.open(url, { headers: { connection: "close" } }, false);
    request.on("response", (response) => {
      response.resume();
      response.on("end", () => resolve(response.statusCode ?? 0));
    });
    request.on("error", ({ message }) => resolve(message));
    request.end();
  });
}

describe("rafthttp/node-dial-causes", () => {
  const lab = new PeerLab();
  afterEach(() => lab.stop());

  it("tells a cause once, the next one at once, and the first again after an answer", async () => {
    const told: string[] = [];
    const tls = { ca: authority.ca, clientCertAuth: false };
    const dialer = createDialer(tls, PATIENCE_MS, (_url, why) => told.push(why));
    lab.defer(() => dialer.close());
    const fine = (): Server => https.createServer(authority.issue("x"), (_request, response) => response.end());
    const first = fine();
    const port = await lab.listen(first);
    const url = `https://127.0.0.1:${port}`;
    assert.equal(await ask(dialer, url), 200);
    const closed = once(first, "close");
    first.close();
    await closed;
    const refused = `connect ECONNREFUSED 127.0.0.1:${port}`;
    for (let n = 0; n < 5; n++) assert.equal(await ask(dialer, url), refused);
    assert.deepEqual(told, [refused]);
    const expired = authority.issue("x", undefined, { untilMs: Date.now() - 60_000 });
    const second = https.createServer(expired);
    second.on("tlsClientError", () => {});
    await lab.listen(second, port);
    const late = "tls: failed to verify certificate: x509: certificate has expired or is not yet valid";
    for (let n = 0; n < 5; n++) assert.equal(await ask(dialer, url), late);
    assert.deepEqual(told, [refused, late]);
    second.setSecureContext(authority.issue("x"));
    second.on("request", (_request, response) => response.end());
    assert.equal(await ask(dialer, url), 200);
    second.setSecureContext(expired);
    await ask(dialer, url);
    assert.deepEqual(told, [refused, late, late]);
  });

  it("tells of connections that end without a word only where they go on to", async () => {
    const told: string[] = [];
    const dialer = createDialer(undefined, PATIENCE_MS, (_url, why) => told.push(why));
    lab.defer(() => dialer.close());
    const port = await lab.listen(createServer((socket) => socket.destroy()));
    for (let n = 0; n < 9; n++) await ask(dialer, `http://127.0.0.1:${port}`);
    assert.deepEqual(told, []);
    for (let n = 0; n < 9; n++) await ask(dialer, `http://127.0.0.1:${port}`);
    assert.equal(told.length, 1);
  });

  it("resumes no session, so that a server's certificate is judged at each connection", async () => {
    const server = https.createServer(authority.issue("x"), (_request, response) => response.end());
    const reused: boolean[] = [];
    server.on("secureConnection", (socket: TLSSocket) => reused.push(socket.isSessionReused()));
    const url = `https://127.0.0.1:${await lab.listen(server)}`;
    const dialer = createDialer({ ca: authority.ca, clientCertAuth: false }, PATIENCE_MS);
    lab.defer(() => dialer.close());
    for (let n = 0; n < 3; n++) assert.equal(await ask(dialer, url), 200);
    assert.deepEqual(reused, [false, false, false]);
  });
});
