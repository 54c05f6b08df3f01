import assert from "node:assert/strict";
import { once } from "node:events";
import * as http2 from "node:http2";
import { describe, it, type TestContext } from "node:test";
import { accessCheck, parseTarget } from "@quorate/http";
import { type Reply, request } from "@quorate/testkit";
import { HOST, openHttpLab } from "../testing/node-http-lab.ts";

type Fields = Readonly<Record<string, string>>;
type Send = (method: string, path: string, headers?: Fields, body?: string) => Promise<Reply>;

const APP = "https://app.example";
const PUT = '{"key":"YQ=="}';

function overHttp1(_t: TestContext, port: number): Send {
  return (method, path, headers = {}, body = "") => request(port, method, path, { headers, body });
}

function overHttp2(t: TestContext, port: number): Send {
  const session = http2.connect(`http://${HOST}:${port}`);
  t.after(() => session.destroy());
  return async (method, path, fields = {}, body = "") => {
    const stream = session.request({ ":method": method, ":path": path, ...fields }, { endStream: body === "" });
    if (body !== "") stream.end(body);
    const [headers] = (await once(stream, "response")) as [http2.IncomingHttpHeaders];
    return { status: Number(headers[":status"]), headers, body: (await stream.toArray()).join("") };
  };
}

for (const [protocol, over] of [
  ["HTTP/1.1", overHttp1],
  ["HTTP/2", overHttp2],
] as const) {
  const open = async (t: TestContext, corsOrigins: readonly string[]): Promise<{ send: Send; own: string }> => {
    const { port } = await openHttpLab(t, { rules: { hostWhitelist: [], corsOrigins } });
    return { send: over(t, port), own: `http://${HOST}:${port}` };
  };

  describe(`fronts/access over ${protocol}`, () => {
    it("refuses the writes of an unlisted origin, and hides responses from it", async (t) => {
      const { send } = await open(t, [APP]);
      for (const origin of ["https://other.example", "http://app.example", `${APP}.other.example`, "null", ""]) {
        const headers = { origin, "content-type": "text/plain" };
        const posted = await send("POST", "/v3/kv/put", headers, PUT);
        assert.deepEqual([posted.status, posted.body], [403, `origin ${origin} is not listed in --cors\n`]);
        assert.equal((await send("PUT", "/kv/a", headers, "1")).status, 403);
        assert.equal((await send("DELETE", "/kv/a", headers)).status, 403);
        const read = await send("GET", "/kv/a", headers);
        const preflight = await send("OPTIONS", "/kv/a", { origin, "access-control-request-method": "PUT" });
        assert.deepEqual([read.status, preflight.status], [404, 200]);
        for (const reply of [posted, read, preflight]) {
          assert.deepEqual([reply.headers["access-control-allow-origin"], reply.headers.vary], [undefined, "Origin"]);
        }
      }
    });

    it("serves listed origins, its own origin, and non-browser clients", async (t) => {
      const { send, own } = await open(t, ["https://App.example:443"]);
      const proxied = { origin: "https://public.example", "sec-fetch-site": "same-origin" };
      for (const [headers, allowed] of [[{ origin: APP }, APP], [{ origin: own }], [proxied], [{}]] as const) {
        const reply = await send("POST", "/v3/kv/put", headers, PUT);
        const seen = [reply.status, reply.headers["access-control-allow-origin"], reply.headers.vary];
        assert.deepEqual(seen, [200, allowed, "Origin"], JSON.stringify(headers));
        assert.equal((await send("PUT", "/kv/a", headers, "1")).status, 204);
      }
    });

    it("allows any origin by *, without credentials", async (t) => {
      const { send } = await open(t, ["*"]);
      for (const origin of [APP, "null"]) {
        const { status, headers } = await send("POST", "/v3/kv/put", { origin }, PUT);
        assert.deepEqual([status, headers["access-control-allow-origin"]], [200, "*"]);
        assert.deepEqual([headers["access-control-allow-credentials"], headers.vary], [undefined, undefined]);
      }
    });

    it("lets a page send every header that the API reads, and read those of an error", async (t) => {
      const { send } = await open(t, [APP]);
      const wanted = "grpc-metadata-hasleader,grpc-timeout,last-event-id";
      for (const path of ["/v3/watch", "/kv/a"]) {
        const asked = {
          origin: APP,
          "access-control-request-method": "POST",
          "access-control-request-headers": wanted,
        };
        const { headers } = await send("OPTIONS", path, asked);
        assert.ok(headers["access-control-allow-headers"]?.endsWith(wanted.replaceAll(",", ", ")), path);
        assert.equal(headers["access-control-max-age"], "600");
        const refused = await send("PATCH", path, { origin: APP });
        assert.match(refused.headers["access-control-expose-headers"] ?? "", /allow, .*www-authenticate/);
      }
    });

    it("ends the response to HEAD with its head", async (t) => {
      const { send } = await open(t, []);
      for (const [path, status] of [
        ["/kv/a?watch", 200],
        ["/kv/a", 404],
        ["/v3/nothing", 404],
      ] as const) {
        const reply = await send("HEAD", path);
        assert.deepEqual([reply.status, reply.body], [status, ""], path);
      }
    });

    it("redirects an unclean path of the gateway, and leaves that of a key alone", async (t) => {
      const { send } = await open(t, []);
      const { status, headers } = await send("POST", "/v3//kv/./put");
      assert.deepEqual([status, headers.location], [307, "/v3/kv/put"]);
      assert.equal((await send("PUT", "/kv/a//../b", {}, "1")).status, 204);
      assert.equal((await send("GET", "/kv/a%2F%2F..%2Fb")).body, "1");
    });
  });
}

describe("fronts/access", () => {
  it("sends 100 Continue over HTTP/2", async (t) => {
    const session = http2.connect(`http://${HOST}:${(await openHttpLab(t)).port}`);
    t.after(() => session.destroy());
    const stream = session.request({ ":method": "PUT", ":path": "/kv/a", expect: "100-continue" });
    stream.on("continue", () => stream.end("1"));
    const [headers] = await once(stream, "response");
    assert.equal(headers[":status"], 204);
  });

  it("knows addresses, names that nobody can register, and the given names", () => {
    const rules = { hostWhitelist: ["*"], corsOrigins: [], allowedHosts: ["DB.example", ".corp.example"] };
    const check = accessCheck(rules, { getsKeys: true });
    const isKnown = (host) =>
      check({ ...parseTarget("/kv/a"), host, isSecure: false, method: "GET", header: () => {} }).kind === "admitted";
    const known = ["10.0.0.1:2379", "[::ffff:10.0.0.1]:1", "[fd00::1]", "localhost.", "a.localhost", "m1:2379", ""];
    known.push("q.ns.svc", "q.ns.svc.cluster.local.", "host.docker.internal", "db.Example.:1", "corp.example");
    const unknown = ["other.example", "10.0.0.1.example", "localhost.example", "a.db.example", "mycorp.example"];
    unknown.push("svc.example", "a.nonlocal", "a.local.example.");
    assert.deepEqual([...known, "a.b.corp.example", ...unknown].filter(isKnown), [...known, "a.b.corp.example"]);
  });

  it("takes only the pages of this machine for loopback", () => {
    const check = accessCheck({ hostWhitelist: [], corsOrigins: ["loopback"] });
    const head = { ...parseTarget("/v3/kv/put"), host: "10.0.0.1", isSecure: false, method: "POST" };
    const mayWrite = (origin) => check({ ...head, header: (name) => ({ origin })[name] }).kind === "admitted";
    const local = ["http://localhost:5173", "https://app.localhost", "http://127.0.0.2:1", "http://[::1]:3000"];
    const others = [
      "null",
      "loopback",
      "",
      "http://localhost.example",
      "http://127.0.0.1.example",
      "http://mylocalhost",
    ];
    assert.deepEqual([...local, ...others].filter(mayWrite), local);
  });

  it("rejects cross-origin writes that use the browser's client certificate", () => {
    const check = accessCheck({ hostWhitelist: [], corsOrigins: ["*", APP] });
    const kindOf = (method: string, headers: Fields): string => {
      const connection = { host: "member.example", isSecure: true, commonName: () => "alice" };
      return check({ ...parseTarget("/v3/kv/put")!, ...connection, method, header: (name) => headers[name] }).kind;
    };
    for (const [origin, kind] of [
      ["https://other.example", "handled"],
      ["http://member.example", "handled"],
      ["https://member.example", "admitted"],
      [APP, "admitted"],
    ] as const) {
      assert.equal(kindOf("POST", { origin, "content-type": "text/plain" }), kind, origin);
      assert.equal(kindOf("GET", { origin, "sec-websocket-key": "a" }), kind, origin);
      // A browser sends a preflight, and no certificate after a "*", so this certificate is a proxy's.
      assert.equal(kindOf("POST", { origin, "content-type": "application/json" }), "admitted", origin);
    }
  });
});
