import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, it, type TestContext } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { Metadata, StatusCode } from "@quorate/grpc";
import {
  authenticate,
  enableAuth,
  get,
  getPrefix,
  LabClient,
  LabCluster,
  LabProxy,
  pairs,
  put,
  startFailoverLoad,
  swap,
  tlsFlags,
  watchPrefix,
  writeIn,
} from "@quorate/harness";
import {
  ClusterService,
  ElectionService,
  encodeUtf8,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  newCampaignRequest,
  newLeaderRequest,
  newLeaseGrantRequest,
  newLeaseKeepAliveRequest,
  newLeaseTimeToLiveRequest,
  newLockRequest,
  newMemberListRequest,
  newSnapshotRequest,
  newUnlockRequest,
  WatchService,
} from "@quorate/proto";
import { createCertificateAuthority, freePort, request, waitUntil } from "@quorate/testkit";

const WITHIN_MS = 60_000;
const TTL = 600;

function endpointsOf({ members }: LabCluster): string {
  return `--endpoints=${members.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",")}`;
}

/** A client of a new proxy, which is stopped after the test. */
async function proxiedClient(t: TestContext, cluster: LabCluster): Promise<LabClient> {
  const proxy = await LabProxy.start([endpointsOf(cluster)], join(cluster.root, "proxy.log"));
  t.after(() => proxy.stop());
  return proxy.client();
}

describe("cli/process-proxy", () => {
  let cluster: LabCluster;
  let proxy: LabProxy;
  let client: LabClient;
  let count = 0;

  const startWith = (...flags: readonly string[]): Promise<LabProxy> =>
    LabProxy.start(flags, join(cluster.root, `proxy${count++}.log`));
  const start = (...flags: readonly string[]): Promise<LabProxy> => startWith(endpointsOf(cluster), ...flags);

  before(async () => {
    cluster = await LabCluster.start({ mode: "inside", size: 3 });
    proxy = await start("--enable-pprof");
    client = proxy.client();
  });

  after(async () => {
    const end = await proxy?.stop();
    await cluster.stop();
    assert.deepEqual(end, { code: null, signal: "SIGTERM" });
  });

  it("forwards calls of every service, and members' errors unchanged", async () => {
    await client.ok(KVService.put, put("a", "1"));
    assert.deepEqual(pairs((await client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
    assert.equal((await client.ok(KVService.txn, swap("a", "1", "2"))).succeeded, true);
    assert.equal(await client.failure(KVService.put, put("", "")), "3 etcdserver: key is not provided");
    const { ID } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }));
    const renewals = client.stream(LeaseService.leaseKeepAlive);
    renewals.call.write(newLeaseKeepAliveRequest({ ID }));
    assert.equal((await renewals.until(1))[0]?.TTL, TTL);
    renewals.call.end();
    assert.equal((await renewals.ended).code, StatusCode.OK);
    const lock = await client.ok(LockService.lock, newLockRequest({ name: encodeUtf8("l"), lease: ID }));
    await client.ok(LockService.unlock, newUnlockRequest({ key: lock.key }));
    const campaign = newCampaignRequest({ name: encodeUtf8("e"), lease: ID, value: encodeUtf8("me") });
    await client.ok(ElectionService.campaign, campaign);
    const { kv } = await client.ok(ElectionService.leader, newLeaderRequest({ name: encodeUtf8("e") }));
    assert.equal(kv && decodeUtf8(kv.value), "me");
    const snapshot = client.stream(MaintenanceService.snapshot);
    snapshot.call.send(newSnapshotRequest());
    assert.equal((await snapshot.ended).code, StatusCode.OK);
    assert.equal(snapshot.messages.at(-1)?.remainingBytes, 0);
  });

  it("applies backpressure to a slow watcher only, and loses no events", async () => {
    const slow = client.stream(WatchService.watch);
    slow.call.write(watchPrefix("slow/"));
    await slow.until(1);
    slow.call.pause();
    const value = "x".repeat(100_000);
    const written = 100;
    for (let i = 0; i < written; i++) await client.ok(KVService.put, put(`slow/${i}`, value));
    slow.call.resume();
    const events = (): number => slow.messages.reduce((sum, message) => sum + message.events.length, 0);
    await waitUntil("all events are there", WITHIN_MS, () => (events() === written ? true : undefined));
    slow.call.cancel();
  });

  it("keeps the keys of a namespace apart", async (t) => {
    const other = await start("--namespace=ns/");
    const inside = other.client();
    t.after(() => other.stop());
    const watcher = inside.stream(WatchService.watch);
    watcher.call.write(watchPrefix("k"));
    await watcher.until(1);
    const { ID: lease } = await inside.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }));
    await inside.ok(KVService.put, put("k", "1", { lease }));
    assert.equal((await inside.ok(KVService.txn, swap("k", "1", "2"))).succeeded, true);
    await client.ok(KVService.put, put("nt", "outside"));
    assert.deepEqual(pairs((await client.ok(KVService.range, getPrefix("ns/"))).kvs), ["ns/k=2"]);
    const all = get("\0", { rangeEnd: new Uint8Array(1) });
    assert.deepEqual(pairs((await inside.ok(KVService.range, all)).kvs), ["k=2"]);
    const [, first] = await watcher.until(2);
    assert.equal(decodeUtf8(first?.events[0]?.kv?.key ?? new Uint8Array()), "k");
    watcher.call.cancel();
    const terms = await inside.ok(LeaseService.leaseTimeToLive, newLeaseTimeToLiveRequest({ ID: lease, keys: true }));
    assert.deepEqual(
      terms.keys.map((key) => decodeUtf8(key)),
      [],
    );
    const { key } = await inside.ok(LockService.lock, newLockRequest({ name: encodeUtf8("l"), lease }));
    assert.equal((await inside.ok(KVService.range, get(decodeUtf8(key) ?? ""))).kvs.length, 1);
  });

  it("lists itself as the only member, or all registered proxies", async (t) => {
    const urls = async (from: LabClient): Promise<string[]> => {
      const { members } = await from.ok(ClusterService.memberList, newMemberListRequest());
      return members.flatMap(({ clientURLs }) => clientURLs).sort();
    };
    assert.deepEqual(await urls(client), ["127.0.0.1:23790"]);
    const listing = ["--resolver-prefix=proxies", "--resolver-ttl=60"];
    const [a, b, through] = await Promise.all([
      start(...listing, "--advertise-client-url=a:1"),
      start(...listing, "--advertise-client-url=b:1"),
      start("--advertise-client-url="),
    ]);
    t.after(() => Promise.all([a.stop(), through.stop()]));
    const [fromA, fromCluster] = [a.client(), through.client()];
    await waitUntil("both are listed", WITHIN_MS, async () => ((await urls(fromA)).length === 2 ? true : undefined));
    assert.deepEqual(await urls(fromA), ["a:1", "b:1"]);
    const { kvs } = await client.ok(KVService.range, get("proxies/a:1"));
    assert.match(pairs(kvs)[0] ?? "", /^proxies\/a:1=\{"Op":0,"Addr":"a:1","Metadata":"\{\\"name\\":\\".*\\"\}"\}$/);
    await b.stop();
    // Any member answers: one may be a moment behind.
    const left = await waitUntil("b is gone", WITHIN_MS, async () => {
      const listed = await urls(fromA);
      return listed.length === 1 ? listed : undefined;
    });
    assert.deepEqual(left, ["a:1"]);
    assert.equal((await urls(fromCluster)).length, 3);
  });

  it("speaks TLS to clients and to members", async (t) => {
    const authority = createCertificateAuthority("authority");
    const ca = writeIn(cluster.root, "ca.crt", authority.ca);
    const secure = await start(...tlsFlags(authority.issue("server"), authority.ca));
    const { cert, key } = authority.issue("");
    const towards = [`--cert=${writeIn(cluster.root, "cert", cert)}`, `--key=${writeIn(cluster.root, "key", key)}`];
    // A proxy of a proxy.
    const outer = await startWith(...towards, `--cacert=${ca}`, `--endpoints=127.0.0.1:${secure.port}`);
    const refused = await startWith(`--cacert=${ca}`, `--endpoints=127.0.0.1:${secure.port}`);
    t.after(() => Promise.all([secure.stop(), outer.stop(), refused.stop()]));
    const [good, bad] = [outer.client(), refused.client()];
    await good.ok(KVService.put, put("tls", "1"));
    assert.equal(await bad.failure(KVService.range, get("tls")), "14 there is no connection available");
    const tls = { ca: authority.ca, ...authority.issue("client") };
    const direct = new LabClient(secure.port, { tls });
    const { status } = await direct.call(KVService.range, get("tls"));
    direct.close();
    assert.equal(status.code, StatusCode.OK);
  });

  it("serves only the metrics, health and profile endpoints", async (t) => {
    const page = async (path: string, port = proxy.port): Promise<string> => {
      const { status, body } = await request(port, "GET", path);
      return `${status} ${body}`;
    };
    const healthy = '200 {"health":"true","reason":""}';
    assert.equal(await page("/health"), healthy);
    assert.equal(await page("/proxy/health"), healthy);
    assert.match(await page("/metrics"), /^200 [\s\S]*\netcd_server_has_leader 1\n/);
    const own = await page("/proxy/metrics");
    assert.match(own, /^200 [\s\S]*\netcd_grpc_proxy_cache_keys_total 0\n/);
    assert.match(own, /grpc_server_started_total\{grpc_method="Put"[^}]*\} [1-9]/);
    assert.match(await page("/debug/pprof/cmdline"), /^200 /);
    assert.equal(await page("/version"), "404 404 page not found\n");
    // It has no --cors, so no foreign page may read it.
    const head = await request(proxy.port, "HEAD", "http://proxy.example/health", {
      headers: { origin: "http://page.example" },
    });
    assert.deepEqual([head.status, head.headers["access-control-allow-origin"]], [200, undefined]);
    const port = await freePort();
    const other = await start(`--metrics-addr=http://127.0.0.1:${port}`);
    t.after(() => other.stop());
    assert.equal(await page("/health", port), healthy);
    assert.match(await page("/debug/pprof/cmdline", other.port), /^404 /);
  });

  it("refuses to forward calls to itself", async () => {
    const port = await freePort();
    const flags = [`--endpoints=localhost:${port}`, `--listen-addr=127.0.0.1:${port}`];
    await assert.rejects(startWith(...flags), /Error: the endpoint .* is the address that the proxy listens on/);
  });
});

describe("cli/process-proxy with failures", () => {
  it("continues with the remaining members, and uses new ones", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const [first, ...others] = cluster.members;
    const flags = [`--endpoints=127.0.0.1:${first?.place.clientPort}`, "--endpoints-auto-sync-interval=100ms"];
    const proxy = await LabProxy.start(flags, join(cluster.root, "proxy.log"));
    t.after(() => proxy.stop());
    await waitUntil("the proxy knows all members", WITHIN_MS, () =>
      others.every(({ place }) => proxy.log.includes(`127.0.0.1:${place.clientPort}`)) ? true : undefined,
    );
    const client = proxy.client();
    const load = startFailoverLoad([proxy.port], 8);
    t.after(() => load.stop());
    for (const member of cluster.members) {
      const before = load.acknowledged;
      await member.kill();
      await cluster.wait("writes go on", () => (load.acknowledged > before + 100 ? true : undefined));
      await cluster.boot(member);
      await member.ready();
    }
    await load.stop();
    assert.deepEqual(load.problems, []);
    assert.deepEqual(await load.lostWrites(client), []);
  });

  it("returns a retryable error while no member is available", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const [member] = cluster.members;
    const client = await proxiedClient(t, cluster);
    await client.ok(KVService.put, put("a", "1"));
    const watcher = client.stream(WatchService.watch, Metadata.of([["hasleader", "true"]]));
    watcher.call.write(watchPrefix("a"));
    await watcher.until(1);
    await member?.stop();
    // A client that requires a leader then resumes its watches, at another proxy if it has one.
    assert.equal((await watcher.ended).code, StatusCode.Unavailable);
    assert.equal(await client.failure(KVService.put, put("a", "2")), "14 there is no connection available");
  });

  it("serves more watches and lock waiters than a member allows streams, and frees their watchers", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: ["--max-concurrent-streams=2"] });
    const client = await proxiedClient(t, cluster);
    const hasWatchers = (count: number): Promise<true> =>
      waitUntil(`the member has ${count} watchers`, WITHIN_MS, async () => {
        const { body } = await request(cluster.members[0]!.place.clientPort, "GET", "/metrics");
        return body.includes(`\netcd_debugging_mvcc_watcher_total ${count}\n`) || undefined;
      });
    const options = { timeoutMs: 20_000 };
    const lockInTurn = async (): Promise<void> => {
      const { ID: lease } = await client.ok(LeaseService.leaseGrant, newLeaseGrantRequest({ TTL }), options);
      const { key } = await client.ok(LockService.lock, newLockRequest({ name: encodeUtf8("l"), lease }), options);
      await client.ok(LockService.unlock, newUnlockRequest({ key }), options);
    };
    await Promise.all(Array.from({ length: 20 }, lockInTurn));
    const watcher = client.stream(WatchService.watch);
    for (let i = 0; i < 9; i++) watcher.call.write(watchPrefix(`w${i}`));
    await watcher.until(9);
    await hasWatchers(9);
    watcher.call.pause();
    for (let i = 0; i < 8; i++) await client.ok(KVService.put, put("w0", "x".repeat(1_000_000)), options);
    // The proxy is creating the first of these, and has not read the second.
    for (const prefix of ["late", "later"]) watcher.call.write(watchPrefix(prefix));
    watcher.call.cancel();
    await hasWatchers(0);
  });

  it("forwards the caller's credentials", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags: ["--bcrypt-cost=4"] });
    const client = await proxiedClient(t, cluster);
    await enableAuth(client, "r");
    const metadata = await authenticate(client, "root", "r");
    assert.equal(await client.failure(KVService.put, put("a", "1")), "3 etcdserver: user name is empty");
    const { status } = await client.call(KVService.put, put("a", "1"), { metadata });
    assert.equal(status.code, StatusCode.OK);
  });
});
