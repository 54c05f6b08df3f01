import assert from "node:assert/strict";
import { createServer, type ServerResponse } from "node:http";
import { describe, it, type TestContext } from "node:test";
import { KVService, newRangeRequest } from "@quorate/proto";
import { listenOnLoopback, until } from "@quorate/testkit";
import { type Client, connect, createClient } from "./fetch-library.ts";
import { FetchChannel } from "./transport/fetch-channel.ts";
import { realHost } from "./transport/host.ts";

const PATIENT = { timeoutMs: 60_000, connectTimeoutMs: 60_000, sync: false };

/** A client of a server under the path /etcd, which answers probes and leaves all other requests to `serve`. */
async function behindProxy(t: TestContext, serve: (response: ServerResponse) => void): Promise<Client> {
  const server = createServer((request, response) => {
    request.resume().on("end", () => {
      if (request.url === "/etcd/v3/cluster/member/list") response.end("{}");
      else serve(response);
    });
  });
  t.after(() => server.close().closeAllConnections());
  const db = await connect({ ...PATIENT, endpoints: `127.0.0.1:${await listenOnLoopback(server)}/etcd/` });
  t.after(() => db.close({ force: true }));
  return db;
}

describe("client/transport/fetch-channel", () => {
  it("closes few sockets while no member has a leader, and all once one has or none responds", async (t) => {
    let [nowMs, closed, hasLeader] = [0, 0, false];
    t.mock.method(realHost, "now", () => nowMs);
    const fetch = async (_, { headers }) => {
      if (headers.Connection === "close") closed++;
      return hasLeader
        ? new Response("{}")
        : new Response('{"code":14,"message":"etcdserver: no leader"}', { status: 503 });
    };
    const channel = new FetchChannel({ url: "http://127.0.0.1:1", fetch, onClosed() {} });
    t.after(() => channel.close());
    const options = { headers: { requiresLeader: true }, timeoutMs: Infinity };
    const read = () => new Promise((done) => channel.unary(KVService.range, newRangeRequest(), options, done));
    const closedIn = async (seconds, callers) => {
      closed = 0;
      for (let i = 0; i < seconds; i++) {
        await Promise.all(Array.from({ length: callers }, read));
        nowMs += 1_000;
        channel.discardIdleSockets();
      }
      return closed;
    };
    assert.ok((await closedIn(1, 20)) >= 20);
    assert.ok((await closedIn(25, 20)) <= 30, `${closed} sockets`);
    assert.ok((await closedIn(8, 0)) >= 20);
    await closedIn(10, 20);
    hasLeader = true;
    assert.ok((await closedIn(1, 20)) >= 20);
  });

  it("sends a write once, and says what a reverse proxy's response means for it", async (t) => {
    let respond: (response: ServerResponse) => void;
    let requests = 0;
    const db = await behindProxy(t, (response) => {
      requests++;
      respond(response);
    });
    const cases: [respond: (response: ServerResponse) => void, code: string, message: RegExp][] = [
      [(response) => response.destroy(), "OutcomeUnknown", /may or may not/],
      [(response) => response.writeHead(502).end("<html>"), "OutcomeUnknown", /HTTP status 502$/],
      [(response) => response.end("<html>"), "OutcomeUnknown", /not a response of etcd's JSON gateway/],
      [(response) => response.writeHead(307, { location: "/other" }).end(), "OutcomeUnknown", /redirect/],
      [(response) => response.writeHead(413).end(), "RequestTooLarge", /413/],
      [(response) => response.writeHead(403).end("no\x1b"), "PermissionDenied", /403 "no\\u001b"/],
      [
        (response) => response.writeHead(404).end('{"code":5,"message":"Not Found"}'),
        "Unimplemented",
        /no JSON gateway/,
      ],
    ];
    for (const [serve, code, message] of cases) {
      [respond, requests] = [serve, 0];
      await assert.rejects(db.put("key", "value"), { code, message });
      assert.equal(requests, 1);
    }
  });

  it("repeats a read, but no write, if only its own socket is dead", async (t) => {
    const held: ServerResponse[] = [];
    const db = await behindProxy(t, (response) => (held.push(response) > 2 ? response.end("{}") : undefined));
    const put = db.put("key", "value");
    await until(() => held.length === 1, "the write");
    assert.equal(await db.get("key", { timeoutMs: 8_000 }), undefined);
    await until(() => held[1].destroyed, "the dead socket is closed");
    assert.deepEqual(
      held.map(({ req }) => req.url),
      ["/etcd/v3/kv/put", "/etcd/v3/kv/range", "/etcd/v3/kv/range"],
    );
    held[0].end("{}");
    await put;
  });

  it("bounds the requests in flight, and knows that a waiting write was not sent", async (t) => {
    const held: ServerResponse[] = [];
    const db = await behindProxy(t, (response) => held.push(response));
    const puts = Array.from({ length: 33 }, () => db.put("key", "value"));
    await until(() => held.length === 32, "32 requests");
    await assert.rejects(db.put("key", "late", { timeoutMs: 20 }), { code: "Timeout" });
    assert.equal(held.length, 32);
    for (const response of held.splice(0)) response.end("{}");
    await until(() => held.length === 1, "the last request");
    held[0]?.end("{}");
    await Promise.all(puts);
  });

  it("reads a stream only as fast as its consumer, and reports one that breaks off", async (t) => {
    const [blobBytes, blobs] = [300_000, 150];
    const line = `{"result":{"blob":"${"A".repeat((blobBytes / 3) * 4)}"}}\n`;
    let sent = 0;
    const db = await behindProxy(t, (response) => {
      const next = (): void => void (++sent > blobs ? response.destroy() : response.write(line, next));
      next();
    });
    let [received, mostAhead] = [0, 0];
    const read = async (): Promise<void> => {
      for await (const _ of db.maintenance.snapshot()) {
        mostAhead = Math.max(mostAhead, sent - ++received);
        // A slow consumer: each round trip would let the transport read several more blobs.
        if (received < 10) for (let i = 0; i < 10; i++) await db.cluster.members();
      }
    };
    await assert.rejects(read(), { code: "Unavailable" });
    assert.ok(mostAhead < blobs / 2, `${mostAhead} blobs were read ahead`);
  });

  it("refuses endpoints and options that fetch cannot use", () => {
    assert.throws(() => createClient({ endpoints: "unix:///run/etcd.sock" }), /unix socket/);
    assert.throws(() => createClient({ endpoints: "http://127.0.0.1:1/etcd?a" }), /query/);
    assert.throws(() => createClient({ endpoints: "/etcd" }), /no host/);
    assert.throws(() => createClient({ tls: {} } as object), /unknown option "tls"/);
  });
});
