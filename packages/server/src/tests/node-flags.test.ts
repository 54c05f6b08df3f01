/** Each flag that changes a running server's behaviour takes effect. */
import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import { enableAuth, LabCluster, type LabMember, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { freePort, type Reply, request } from "@quorate/testkit";

async function startOne(t: TestContext, flags: readonly string[]): Promise<{ cluster: LabCluster; member: LabMember }> {
  const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags });
  return { cluster, member: cluster.members[0]! };
}

/** The fields of the first line with this message. */
function fieldsOf({ log }: LabMember, message: string): Record<string, unknown> | undefined {
  const lines = log
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line) as Record<string, unknown>);
  return lines.find(({ msg }) => msg === message);
}

describe("server/node-flags", () => {
  it("serves HTTP, gRPC and metrics on three separate ports", async (t) => {
    const [http, metrics] = [await freePort(), await freePort()];
    const { member } = await startOne(t, [
      `--listen-client-http-urls=http://127.0.0.1:${http}`,
      `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
    ]);
    assert.equal((await request(http, "GET", "/version")).status, 200);
    assert.equal((await request(metrics, "GET", "/metrics")).status, 200);
    assert.equal((await request(metrics, "GET", "/version")).status, 404);
    await assert.rejects(request(member.place.clientPort, "GET", "/version"));
    await member.client.ok(KVService.put, put("a", "1"));
  });

  it("refuses hosts that are not on the list, and answers origins that are", async (t) => {
    const { member } = await startOne(t, ["--host-whitelist=good.example", "--cors=http://app.example:80"]);
    const ask = (headers: Record<string, string>) =>
      request(member.place.clientPort, "GET", "/version", { headers: { host: "good.example", ...headers } });
    assert.equal((await ask({})).status, 200);
    assert.equal((await ask({ host: "evil.example" })).status, 421);
    const { headers } = await ask({ origin: "http://app.example:80" });
    assert.equal(headers["access-control-allow-origin"], "http://app.example:80");
    assert.equal((await ask({ origin: "http://other.example:80" })).headers["access-control-allow-origin"], undefined);
  });

  it("refuses an unknown host name only to browsers and /kv/, and only while auth is disabled", async (t) => {
    const { member } = await startOne(t, ["--advertise-client-urls=http://own.example:2379", "--bcrypt-cost=4"]);
    const isRefused = async (host, path, more = {}) => {
      const method = path.startsWith("/v3/") ? "POST" : "GET";
      return (await request(member.place.clientPort, method, path, { headers: { host, ...more } })).status === 421;
    };
    const RANGE = "/v3/kv/range";
    for (const path of ["/health", "/readyz", "/metrics", "/version", "/quorate/state", "/debug/vars", "/ui/", RANGE])
      assert.equal(await isRefused("other.example", path), false, path);
    const refusals = async (host) => [
      await isRefused(host, "/kv/a", { "x-forwarded-host": "localhost", "x-forwarded-proto": "https" }),
      await isRefused(host, RANGE, { origin: `http://${host}` }),
      await isRefused(host, "/kv/a", { origin: `https://${host}` }),
    ];
    assert.deepEqual(await refusals("other.example"), [true, true, false]);
    assert.deepEqual(await refusals("own.example"), [false, false, false]);
    await enableAuth(member.client, "secret");
    assert.deepEqual(await refusals("other.example"), [false, false, false]);
  });

  it("serves REST and JSON unless disabled, and profiles only if enabled", async (t) => {
    const ask = async ({ place }: LabMember): Promise<readonly number[]> => {
      const put = await request(place.clientPort, "POST", "/v3/kv/put", { body: '{"key":"YQ=="}' });
      const got = await request(place.clientPort, "GET", "/kv/a");
      const profiles = await request(place.clientPort, "GET", "/debug/pprof/");
      const { body } = await request(place.clientPort, "GET", "/metrics");
      const [, count] = /^grpc_server_handled_total\{grpc_code="OK",grpc_method="Put".* (\d+)$/m.exec(body) ?? [];
      return [put.status, got.status, profiles.status, Number(count ?? 0)];
    };
    assert.deepEqual(await ask((await startOne(t, [])).member), [200, 200, 404, 1]);
    const flags = ["--enable-grpc-gateway=false", "--enable-pprof"];
    assert.deepEqual(await ask((await startOne(t, flags)).member), [404, 404, 200, 0]);
  });

  it("serves recent requests and events over HTTP only at log level debug", async (t) => {
    const pages = async ({ place }: LabMember): Promise<readonly Reply[]> => {
      const paths = ["/debug/requests", "/debug/events"];
      return Promise.all(paths.map((path) => request(place.clientPort, "GET", path)));
    };
    assert.deepEqual(
      (await pages((await startOne(t, [])).member)).map(({ status }) => status),
      [404, 404],
    );
    const { member } = await startOne(t, ["--log-level=debug"]);
    await member.client.ok(KVService.put, put("<b>a</b>", "<b>1</b>"));
    const [requests, events] = await pages(member);
    assert.match(requests?.body ?? "", /\tOK\tetcdserverpb\.KV\/Put\n/);
    assert.match(events?.body ?? "", /\tinfo\t.*became leader at term/);
    for (const page of [requests, events]) {
      const { "content-type": type, "x-content-type-options": sniffing } = page?.headers ?? {};
      assert.deepEqual([type, sniffing], ["text/plain; charset=utf-8", "nosniff"]);
    }
  });

  it("logs slow applies and slow calls with etcd's messages, and counts the applies", async (t) => {
    const flags = ["--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns"];
    const { member } = await startOne(t, flags);
    await member.client.ok(KVService.put, put("a", "1"));
    await member.logged("apply request took too long");
    await member.logged("request stats");
    assert.equal(fieldsOf(member, "request stats")?.["response type"], "/etcdserverpb.KV/Put");
    const { body } = await request(member.place.clientPort, "GET", "/metrics");
    const [, count] = /^etcd_server_slow_apply_total (\d+)$/m.exec(body) ?? [];
    assert.ok(Number(count) > 0);
  });

  it("checks at start-up whether to defragment", async (t) => {
    const { cluster, member } = await startOne(t, []);
    await member.stop();
    await cluster.boot(member, ["--bootstrap-defrag-threshold-megabytes=100"]);
    await member.ready();
    const fields = fieldsOf(member, "Skipping defragmentation");
    assert.equal(fields?.["experimental-bootstrap-defrag-threshold-bytes"], 100 * 1024 * 1024);
  });

  it("names itself and its ports in the lines that tooling reads", async (t) => {
    const { member } = await startOne(t, []);
    await member.logged("ready to serve client requests");
    const published = fieldsOf(member, "published local member to cluster through raft");
    assert.match(String(published?.["local-member-id"]), /^[0-9a-f]+$/);
    const { clientPort, peerPort } = member.place;
    assert.equal(fieldsOf(member, "serving peer traffic")?.["address"], `127.0.0.1:${peerPort}`);
    const served = fieldsOf(member, "serving client traffic insecurely; this is strongly discouraged!");
    assert.deepEqual([served?.["traffic"], served?.["address"]], ["grpc+http", `127.0.0.1:${clientPort}`]);
  });
});
