/** `quorate ui` without a browser, and `get --decode`. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { type IncomingMessage, request } from "node:http";
import { text } from "node:stream/consumers";
import { after, before, describe, it } from "node:test";
import { gzipSync } from "node:zlib";
import { type Client, connectWithFetch } from "@quorate/client";
import { KUBERNETES_VALUES, SECRET_TEXTS } from "@quorate/decode/testing";
import { type LabUi, startUi, suiteCluster, urlOf } from "@quorate/harness";
import { Ctl } from "../testing/node-ctl.ts";

const PUT = JSON.stringify({ key: btoa("guarded"), value: btoa("x") });
const timeoutMs = 60_000;

describe("cli/process-ui", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1, flags: ["--bcrypt-cost=4"] });
  let endpoints: string;
  let db: Client;
  let ui: LabUi;
  before(async () => {
    endpoints = urlOf(cluster.members[0]!.place.clientPort);
    db = await cluster.connect({ timeoutMs, connectTimeoutMs: 5_000 });
    ui = await startUi(["--endpoints", endpoints]);
  });
  after(() => ui.stop());

  const ask = async (path: string, headers: Record<string, string>, method = "POST") => {
    const sent = request(new URL(path, ui.url), { method, headers, agent: false }).end(method === "POST" ? PUT : "");
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return { status: response.statusCode, headers: response.headers, body: await text(response) };
  };
  /** As the page connects. */
  const through = ({ url, code }: LabUi): Promise<Client> =>
    connectWithFetch({
      endpoints: new URL(url).origin,
      sync: false,
      timeoutMs,
      fetch: (to, init) => fetch(to, { ...init, headers: { ...init.headers, "Quorate-Access-Code": code } }),
    });

  it("serves only its own pages, with the code, at a loopback name", async () => {
    const { host, origin } = new URL(ui.url);
    assert.match(ui.url, /^http:\/\/127\.0\.0\.1:\d+\/ui\/$/);
    const code = { "Quorate-Access-Code": ui.code };
    const refusals = [
      [401, {}],
      [401, { "Quorate-Access-Code": "0".repeat(ui.code.length) }],
      [401, { Cookie: `quorate-access-code=${ui.code}`, Authorization: ui.code }],
      [403, { ...code, Origin: "http://127.0.0.1:1" }],
      [403, { ...code, Origin: "null" }],
      [403, { ...code, "Sec-Fetch-Site": "same-site" }],
      [421, { ...code, Host: host.replace("127.0.0.1", "127.0.0.1.example.test") }],
    ] as const;
    for (const [status, headers] of refusals)
      assert.equal((await ask("/v3/kv/put", headers)).status, status, JSON.stringify(headers));
    assert.equal((await ask("/v3beta/kv/put", {})).status, 401);
    assert.equal(await db.get("guarded"), undefined);
    assert.equal((await ask("/v3/kv/put", { ...code, Origin: origin, "Sec-Fetch-Site": "same-origin" })).status, 200);
    assert.equal((await db.get("guarded"))?.text(), "x");
  });

  it("has no CORS, frames or WebSockets, and tells nothing without the code", async () => {
    const preflight = await ask("/v3/kv/put", { Origin: "http://example.test" }, "OPTIONS");
    assert.deepEqual([preflight.status, preflight.headers["access-control-allow-origin"]], [403, undefined]);
    const link = { "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Dest": "document" };
    const page = await ask("/ui/", link, "GET");
    assert.deepEqual(
      [page.status, page.headers["x-frame-options"], page.headers["set-cookie"]],
      [200, "DENY", undefined],
    );
    assert.equal((await ask("/ui/", { ...link, "Sec-Fetch-Dest": "iframe" }, "GET")).status, 403);
    assert.equal((await ask("/ui/", { Host: "example.test" }, "GET")).status, 421);
    assert.equal((await ask("/ui/settings.json", {}, "GET")).body, '{"needsCode":true}');
    const key = { "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": btoa("0123456789abcdef") };
    const upgrade = { Connection: "Upgrade", Upgrade: "websocket", ...key, "Quorate-Access-Code": ui.code };
    assert.equal((await ask("/v3/watch", upgrade, "GET")).status, 501);
  });

  it("relays watches, snapshots and the member's errors", async (t) => {
    const page = await through(ui);
    t.after(() => page.close({ force: true }));
    await page.put("watched", "1");
    const revision = (await page.get("watched"))!.modRevision;
    for await (const event of page.watch({ key: "watched", fromRevision: revision })) {
      assert.equal(event.text(), "1");
      break;
    }
    let bytes = 0;
    for await (const chunk of page.maintenance.snapshot()) bytes += chunk.length;
    assert.ok(bytes > 0);
    await page.compact(revision);
    await assert.rejects(page.get("watched", { revision: revision - 1 }), { code: "Compacted" });
    const old = page.watch({ key: "watched", fromRevision: 1 })[Symbol.asyncIterator]();
    await assert.rejects(old.next(), { code: "Compacted", compactRevision: revision });
  });

  it("prints decoded values without secrets or control characters", async () => {
    await db.put("d/pod", KUBERNETES_VALUES.pod);
    await db.put("d/secret", KUBERNETES_VALUES.secret);
    await db.put("d/secret-framed", KUBERNETES_VALUES.storedSecret);
    await db.put("d/secrets/default/damaged", "s3cr3t");
    await db.put("d/text\x1b", "\x1b[2J\x9b");
    await db.put("d/zipped", gzipSync("\x9b\r"));
    const ctl = new Ctl({ ETCDCTL_ENDPOINTS: endpoints });
    const [plain, json, shown, wrong] = await Promise.all([
      ctl.run("get", "--decode", "--prefix", "d/"),
      ctl.run("get", "--decode", "--prefix", "d/", "--json"),
      ctl.run("get", "--decode", "--show-secrets", "d/secret"),
      ctl.run("get", "--decode", "--hex", "d/secret"),
    ]);
    assert.match(plain.out, /^d\/pod\n# Kubernetes Pod \(v1\), protobuf\napiVersion: v1\n/);
    assert.match(plain.out, /\nd\/text\\u001b\n\\u001b\[2J\\u009b\nd\/zipped\n# gzip\n\\u009b\\(r|u000d)\n$/);
    assert.deepEqual(JSON.parse(json.out.split("\n")[1]!).decoded.data, { password: "(hidden)", user: "(hidden)" });
    for (const pattern of [SECRET_TEXTS, /[^\n -~]/]) assert.doesNotMatch(plain.out + json.out, pattern);
    assert.match(shown.out, /password: s3cr3t-one\n/);
    assert.deepEqual([wrong.code, wrong.out], [2, ""]);
  });

  it("acts as the user of its flags, needs one if auth is enabled, and can be read-only", async (t) => {
    const { auth } = db;
    for (const name of ["root", "reader"]) {
      await auth.roles.add(name);
      await auth.users.add(name, "pw");
      await auth.users.grantRole(name, name);
    }
    await auth.roles.grant("reader", "readwrite", { prefix: "guarded" });
    await auth.enable();
    await assert.rejects(startUi(["--endpoints", endpoints]), /exited with 4.*log in with --user/s);
    const limited = await startUi(["--endpoints", endpoints, "--user=reader:pw", "--read-only"]);
    const page = await through(limited);
    t.after(() => Promise.all([page.close({ force: true }), limited.stop()]));
    assert.equal((await page.get("guarded"))?.text(), "x");
    await assert.rejects(page.get("watched"), { code: "PermissionDenied" });
    await assert.rejects(page.put("guarded", "y"), { code: "FailedPrecondition", message: /--read-only/ });
    assert.equal(await limited.stop(), 0);
  });
});
