/**
 * What clients of the JSON gateway rely on, on a whole member. Errors are those of etcd's own builds of 3.5.30 and
 * 3.7.1.
 */
import assert from "node:assert/strict";
import { connect } from "node:net";
import { describe, it, type TestContext } from "node:test";
import { LabCluster } from "@quorate/harness";
import { request, until } from "@quorate/testkit";

const base64 = (text: string): string => Buffer.from(text).toString("base64");

async function start(t: TestContext, version = "3.5.30") {
  const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: [`--advertise-version=${version}`] });
  const port = cluster.members[0]!.place.clientPort;
  const post = async (path: string, message: unknown, method = "POST") => {
    const { status, body } = await request(port, method, path, { body: JSON.stringify(message) });
    return [status, body];
  };
  return { port, post };
}

/** The complete chunks of an HTTP/1.1 response. */
function chunksOf(response: string): string[] {
  const chunks: string[] = [];
  for (let at = response.indexOf("\r\n\r\n") + 4; ;) {
    const start = response.indexOf("\r\n", at) + 2;
    const end = start + Number.parseInt(response.slice(at, start), 16);
    if (start < at || !(end + 2 <= response.length)) return chunks;
    chunks.push(response.slice(start, end));
    at = end + 2;
  }
}

describe("server/node-json-clients", () => {
  const LOGIN = { name: "patroni", password: "secret" };
  const NO_AUTH = '"etcdserver: authentication is not enabled"';
  const NO_USER = '"etcdserver: user name is empty"';

  /** A stream that fails before its first response. */
  async function anonymousSnapshot(post: Awaited<ReturnType<typeof start>>["post"]) {
    await post("/v3/auth/user/add", { name: "root", options: { no_password: true } });
    await post("/v3/auth/user/grant", { user: "root", role: "root" });
    await post("/v3/auth/enable", {});
    return await post("/v3/maintenance/snapshot", {});
  }

  it("reports errors as etcd 3.5 does while it claims 3.5", async (t) => {
    const { post } = await start(t);
    const login = await post("/v3/auth/authenticate", LOGIN);
    assert.deepEqual(login, [400, `{"error":${NO_AUTH},"code":9,"message":${NO_AUTH}}`]);
    assert.deepEqual(await post("/v3/nowhere", {}), [404, "Not Found\n"]);
    assert.deepEqual(await post("/v3/kv/put", {}, "PUT"), [405, "Method Not Allowed\n"]);
    const error = `{"grpc_code":3,"http_code":400,"message":${NO_USER},"http_status":"Bad Request"}`;
    assert.deepEqual(await anonymousSnapshot(post), [400, `{"error":${error}}\n`]);
  });

  it("reports errors as etcd 3.7 does while it claims 3.7", async (t) => {
    const { post } = await start(t, "3.7.1");
    assert.deepEqual(await post("/v3/auth/authenticate", LOGIN), [400, `{"code":9,"message":${NO_AUTH}}`]);
    assert.deepEqual(await post("/v3/nowhere", {}), [404, '{"code":5,"message":"Not Found"}']);
    assert.deepEqual(await anonymousSnapshot(post), [400, `{"error":{"code":3,"message":${NO_USER}}}\n`]);
  });

  it("runs nothing of a request with an unknown enum name, and says why", async (t) => {
    const { post } = await start(t, "3.7.1");
    const key = base64("key");
    const txn = { compare: [{ key, result: "not_equal", version: 0 }], success: [{ request_put: { key } }] };
    assert.match((await post("/v3/kv/txn", txn)).join(" "), /^400 .*unknown value \\"not_equal\\"/);
    assert.doesNotMatch((await post("/v3/kv/range", { key })).join(" "), /kvs/);
    const watch = await post("/v3/watch", { create_request: { key, filters: ["noput"] } });
    assert.match(watch.join(" "), /^400 .*unknown value \\"noput\\"/);
  });

  it("sends each response of a watch as one chunk that proxies do not buffer", async (t) => {
    const { port, post } = await start(t);
    const key = base64("key");
    const body = JSON.stringify({ create_request: { key } });
    const socket = connect(port, "127.0.0.1");
    t.after(() => socket.destroy());
    let response = "";
    socket.setEncoding("latin1").on("data", (text: string) => (response += text));
    socket.write(`POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    await until(() => response.includes('"created":true'), "the watch");
    assert.match(response, /^X-Accel-Buffering: no\r$/im);
    const values = [50_000, 1, 1, 1_000_000, 1].map((size) => base64("v".repeat(size)));
    // Wrapped in lines, as the command `base64` writes it.
    for (const value of values) await post("/v3/kv/put", { key, value: value.replace(/.{1,76}/g, "$&\n") });
    await until(() => response.includes('"version":"5"') && response.endsWith("\n\r\n"), "the last event");
    const events = chunksOf(response).flatMap((chunk) => JSON.parse(chunk).result.events ?? []);
    assert.deepEqual(
      events.map(({ kv }) => kv.value),
      values,
    );
  });
});
