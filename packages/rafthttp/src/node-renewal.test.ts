/** Renews certificates while peers communicate: new connections use the new ones, at both ends. */
import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { describe, it } from "node:test";
import type { TLSSocket } from "node:tls";
import { createCertificateAuthority, listenOnLoopback } from "@quorate/testkit";
import { createDialer, createPeerServer } from "./index.ts";
import { exchange } from "./node-request.ts";

const [ours, next] = [createCertificateAuthority("ours"), createCertificateAuthority("next")];

describe("rafthttp/node-renewal", () => {
  it("reuses one connection for short requests until the certificate is renewed", async (t) => {
    let dialling = { ...ours.issue("client 1"), ca: ours.ca };
    const serving = { ...ours.issue("server"), ca: ours.ca };
    const tls = { clientCertAuth: true, renewed: { serving: () => serving, dialling: () => dialling } };
    const sockets = new Set();
    const server = createPeerServer(tls, ({ socket }, response) => response.end(String(sockets.add(socket).size)));
    const url = `https://127.0.0.1:${await listenOnLoopback(server)}`;
    const dialer = createDialer(tls, 60_000);
    t.after(() => server.close().closeAllConnections());
    t.after(dialer.close);
    const count = async () =>
      (await exchange(dialer, { method: "GET", url, path: "/", headers: {}, deadlineMs: 60_000 })).body;
    assert.deepEqual([await count(), await count()], ["1", "1"]);
    dialling = { ...ours.issue("client 2"), ca: ours.ca };
    assert.deepEqual([await count(), await count()], ["2", "2"]);
  });

  it("shows and trusts what counts when a connection begins, and keeps those that are up", async (t) => {
    let serving = { ...ours.issue("server 1"), ca: ours.ca };
    let dialling = { ...ours.issue("client 1"), ca: ours.ca };
    const tls = { clientCertAuth: true, renewed: { serving: () => serving, dialling: () => dialling } };
    const server = createPeerServer(tls, (request, response) => {
      response.write((request.socket as TLSSocket).getPeerX509Certificate()?.subject ?? "");
      if (request.url === "/short") response.end();
      else request.on("data", (chunk) => response.write(chunk));
    });
    const port = await listenOnLoopback(server);
    const dialer = createDialer(tls, 60_000);
    t.after(() => {
      dialer.close();
      server.close();
      server.closeAllConnections();
    });
    const url = `https://127.0.0.1:${port}`;
    const open = async (path: string, own: boolean) => {
      const request = dialer.open(url + path, { method: "POST" }, own);
      request.write("x");
      const [response] = (await once(request, "response")) as [IncomingMessage];
      const [said] = await once(response, "data");
      if (path === "/short") request.end();
      const server = (response.socket as TLSSocket).getPeerX509Certificate()?.subject;
      return { request, response, ends: [server, String(said).replace(/x$/, "")] };
    };
    const stream = await open("/stream", true);
    assert.deepEqual(stream.ends, ["CN=server 1", "CN=client 1"]);
    assert.deepEqual((await open("/short", false)).ends, ["CN=server 1", "CN=client 1"]);

    const both = ours.ca + next.ca;
    [serving, dialling] = [
      { ...serving, ca: both },
      { ...dialling, ca: both },
    ];
    assert.deepEqual((await open("/short", false)).ends, ["CN=server 1", "CN=client 1"]);
    serving = { ...next.issue("server 2"), ca: both };
    assert.deepEqual((await open("/stream", true)).ends, ["CN=server 2", "CN=client 1"]);
    dialling = { ...next.issue("client 2"), ca: next.ca };
    for (const path of ["/stream", "/short"]) {
      assert.deepEqual((await open(path, path === "/stream")).ends, ["CN=server 2", "CN=client 2"]);
    }
    stream.request.write("still there");
    assert.equal(String((await once(stream.response, "data"))[0]), "still there");
  });
});
