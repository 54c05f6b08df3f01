/** What pages in a real browser can do to a member: those of other sites, and the dashboard behind reverse proxies. */
import assert from "node:assert/strict";
import { createServer, request } from "node:http";
import { createServer as createSecureServer } from "node:https";
import { it } from "node:test";
import { urlOf } from "@quorate/harness";
import { createCertificateAuthority, listenOnLoopback } from "@quorate/testkit";
import { describeInBrowser, STEADY_LEADER } from "../testing/node-browser-lab.ts";

const IMAGE = Uint8Array.fromBase64("R0lGODlhAQABAIAAAAAAAP///yH5BAEAAAAALAAAAAABAAEAAAIBRAA7");

/** Runs in a page, and returns the names of the attempts that have succeeded. */
async function attemptsAt(base) {
  const range = JSON.stringify({ key: btoa("k") });
  const succeeds = async (response) => (await response).ok || Promise.reject();
  const attempts = {
    get: () => succeeds(fetch(`${base}/kv/k`)),
    range: () => succeeds(fetch(`${base}/v3/kv/range`, { method: "POST", body: range })),
    events: () =>
      new Promise((onopen, onerror) => Object.assign(new EventSource(`${base}/kv/k?watch`), { onopen, onerror })),
    socket: () =>
      new Promise((onopen, onerror) => Object.assign(new WebSocket(`${base}/v3/watch`), { onopen, onerror })),
    image: () =>
      new Promise((onload, onerror) => Object.assign(new Image(), { onload, onerror, src: `${base}/kv/image` })),
    debug: () => succeeds(fetch(`${base}/debug/vars`, { headers: { "Accept-Language": "" } })),
  };
  const outcomes = await Promise.allSettled(Object.values(attempts).map((attempt) => attempt()));
  return Object.keys(attempts).filter((_, i) => outcomes[i].status === "fulfilled");
}

/** Runs in a page. A browser sends this request without asking the member first. */
async function deleteAt(base) {
  const body = JSON.stringify({ key: btoa("k") });
  await fetch(`${base}/v3/kv/deleterange`, { method: "POST", mode: "no-cors", body }).catch(() => {});
}

const EVERYTHING = ["get", "range", "events", "socket", "image", "debug"];

describeInBrowser("dashboard/frame/process-web-pages", { size: 2, flags: [STEADY_LEADER] }, (lab) => {
  const member = () => lab.cluster.members[0];
  const open = (t, url) => lab.open(t, "", { url, ignoresConsole: true, context: { ignoreHTTPSErrors: true } });
  const serve = async (t, server) => {
    t.after(() => server.close().closeAllConnections());
    return listenOnLoopback(server);
  };
  const site = (t) =>
    serve(
      t,
      createServer((_, response) => response.setHeader("Content-Type", "text/html").end("<body>")),
    );
  /** Returns what the page could do. It runs under the name `host`, and calls the member under the name `target`. */
  async function powersOf(t, { host, port }, target) {
    await Promise.all([lab.db.put("k", "v"), lab.db.put("image", IMAGE)]);
    const page = await open(t, `http://${host}:${port}/version`);
    const base = `http://${target}:${member().place.clientPort}`;
    const powers = await page.evaluate(attemptsAt, base);
    await page.evaluate(deleteAt, base);
    await page.close();
    return (await lab.db.get("k")) === undefined ? [...powers, "delete"] : powers;
  }
  const powersUnder = (t, host) => powersOf(t, { host, port: member().place.clientPort }, host);

  /** Opens the dashboard under the name dash.example. The proxy sends the member `host`, or else the browser's. */
  async function openBehindProxy(t, scheme, host) {
    const forward = (incoming, outgoing) => {
      const headers = { ...incoming.headers, "x-forwarded-host": incoming.headers.host, ...(host && { host }) };
      const target = { host: "127.0.0.1", port: member().place.clientPort, path: incoming.url, agent: false };
      const forwarded = request({ ...target, method: incoming.method, headers }, (response) =>
        response.pipe(outgoing.writeHead(response.statusCode, response.headers)),
      );
      incoming.pipe(forwarded.on("error", () => outgoing.destroy()));
      outgoing.on("close", () => forwarded.destroy());
    };
    const proxy =
      scheme === "http"
        ? createServer(forward)
        : createSecureServer(createCertificateAuthority("ca").issue("proxy"), forward);
    return open(t, `${scheme}://dash.example:${await serve(t, proxy)}/`);
  }

  it("gives a page of another origin nothing, also on loopback", async (t) => {
    const port = await site(t);
    for (const [host, target] of [
      ["other.example", "127.0.0.1"],
      ["127.0.0.1", "127.0.0.1"],
      ["other.example", "member.internal"],
    ])
      assert.deepEqual(await powersOf(t, { host, port }, target), [], `${host} at ${target}`);
  });

  it("does not show an embedding page whether a key exists", async (t) => {
    const page = await open(t, `http://other.example:${await site(t)}/`);
    const data = `${urlOf(member().place.clientPort)}/kv/missing`;
    const [response] = await Promise.all([page.waitForResponse(data), page.setContent(`<object data="${data}">`)]);
    assert.equal(response.status(), 403);
  });

  it("gives a page nothing whose own name points at the member, unless nobody can register that name", async (t) => {
    assert.deepEqual(await powersUnder(t, "other.example"), []);
    assert.deepEqual(await powersUnder(t, "member.internal"), [...EVERYTHING, "delete"]);
  });

  it("does not let such a page take a peer's place, and so receive the log", async (t) => {
    const [own, peer] = await Promise.all(lab.cluster.members.map((one) => one.ready()));
    const page = await open(t, `http://other.example:${member().place.peerPort}/version`);
    const headers = {
      "X-Etcd-Cluster-ID": own.header.clusterId.toString(16),
      "X-Raft-To": own.header.memberId.toString(16),
      "X-Server-Version": own.version,
      "Accept-Language": "",
    };
    const path = `/raft/stream/msgapp/${peer.header.memberId.toString(16)}`;
    assert.equal(await page.evaluate(async ([to, init]) => (await fetch(to, init)).status, [path, { headers }]), 403);
  });

  it("serves the dashboard behind a proxy with TLS, whichever host name the proxy sends", async (t) => {
    for (const host of [undefined, "member.example"])
      await (await openBehindProxy(t, "https", host)).getByText("2 of 2").waitFor();
  });

  it("names the flag that the dashboard needs behind a proxy without TLS", async (t) => {
    const unchanged = await openBehindProxy(t, "http");
    const rewritten = await openBehindProxy(t, "http", urlOf(member().place.clientPort).slice("http://".length));
    await rewritten.getByText(/origin http:\/\/dash\.example:\d+ is not listed in --cors/).waitFor();
    await unchanged.getByText("--allowed-hosts=dash.example").waitFor();
  });

  it("serves the names of --allowed-hosts, and with --cors=loopback the pages of this machine", async (t) => {
    await lab.restart(member(), ["--allowed-hosts=dash.example", "--cors=loopback"]);
    await (await openBehindProxy(t, "http")).getByText("2 of 2").waitFor();
    const port = await site(t);
    const allowed = ["get", "range", "events", "socket", "debug", "delete"];
    assert.deepEqual(await powersOf(t, { host: "localhost", port }, "127.0.0.1"), allowed);
    assert.deepEqual(await powersOf(t, { host: "other.example", port }, "127.0.0.1"), []);
  });

  it("allows everybody with --cors=*", async (t) => {
    await lab.restart(member(), ["--cors=*"]);
    const everything = [...EVERYTHING, "delete"];
    assert.deepEqual(await powersOf(t, { host: "other.example", port: await site(t) }, "member.example"), everything);
  });
});
