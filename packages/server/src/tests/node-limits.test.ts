import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { type ClientHttp2Stream, connect } from "node:http2";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { gzipSync } from "node:zlib";
import { type Metadata, NO_METADATA } from "@quorate/grpc";
import {
  authenticate,
  deleteOp,
  enableAuth,
  get,
  LabCluster,
  type LabMember,
  metricSum,
  put,
  urlOf,
  watchPrefix,
} from "@quorate/harness";
import {
  AuthService,
  ElectionService,
  encodeUtf8,
  KVService,
  LeaseService,
  LockService,
  MaintenanceService,
  newDeleteRangeRequest,
  newStatusRequest,
  newTxnRequest,
  WatchService,
} from "@quorate/proto";
import { tempFolder } from "@quorate/testkit";

/** One call passes, and the next would after a quarter of an hour. */
const CRAWL = "calls-per-second: 0.001";

async function start(t: TestContext, rules: string, flags: readonly string[] = [], size = 1) {
  const file = join(tempFolder(), "limits.yaml");
  writeFileSync(file, `rules: [${rules}]`);
  const cluster = await LabCluster.startFor(t, { mode: "inside", size, flags: [`--limits=${file}`, ...flags] });
  return { cluster, file, member: await cluster.leader() };
}

function reaches(member: LabMember, metric: string, value: number): Promise<true> {
  return member.wait(`${metric} is ${value}`, async () => (await metricSum(member, metric)) === value || undefined);
}

/** Returns the tokens of two users with the root role. */
async function enableAuthWithTwoRoots({ client }: LabMember): Promise<Metadata[]> {
  const names = ["noisy", "root"];
  await client.ok(AuthService.roleAdd, { name: "root" });
  await enableAuth(client, "p", names);
  return Promise.all(names.map((name) => authenticate(client, name, "p")));
}

function jwtFlag(): string {
  const file = join(tempFolder(), "key.pem");
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  writeFileSync(file, privateKey.export({ type: "sec1", format: "pem" }));
  return `--auth-token=jwt,sign-method=ES256,priv-key=${file}`;
}

describe("server/node-limits", () => {
  for (const auth of ["off", "simple", "jwt"]) {
    it(`delays neither a limited client's exempt calls nor others on its connection, with auth ${auth}`, async (t) => {
      const who = auth === "off" ? "address: 127.0.0.0/8" : "user: noisy";
      const flags = ["--bcrypt-cost=4", ...(auth === "jwt" ? [jwtFlag()] : [])];
      const { member } = await start(t, `{name: slow, ${who}, ${CRAWL}, max-queued-calls: 50}`, flags);
      const { client } = member;
      const [metadata = NO_METADATA, other] = auth === "off" ? [] : await enableAuthWithTwoRoots(member);
      await client.ok(LeaseService.leaseGrant, { ID: 7n, TTL: 600 }, { metadata });
      const puts = Array.from({ length: 50 }, () => client.call(KVService.put, put("k", "v"), { metadata }));
      await reaches(member, "quorate_limit_queued_calls", 50);
      const refusal = await client.failure(KVService.range, get("k"), metadata);
      assert.equal(refusal, '8 quorate: rate limit exceeded: the queue of rule "slow" is full');

      const renewals = client.stream(LeaseService.leaseKeepAlive, metadata);
      renewals.call.write({ ID: 7n });
      assert.equal((await renewals.until(1))[0]?.TTL, 600);
      await client.ok(LeaseService.leaseRevoke, { ID: 7n }, { metadata });
      await client.ok(KVService.deleteRange, newDeleteRangeRequest({ key: encodeUtf8("k") }), { metadata });
      await client.ok(KVService.txn, newTxnRequest({ success: [deleteOp("k")] }), { metadata });
      await client.ok(KVService.compact, { revision: 1, physical: false }, { metadata });
      await client.ok(KVService.range, get("health"), { metadata });
      await client.ok(MaintenanceService.status, newStatusRequest(), { metadata });
      if (other !== undefined) await client.ok(KVService.put, put("k", "v"), { metadata: other });

      const { running } = member;
      assert.ok(running.kind === "inside");
      running.server.stop();
      for (const { status } of await Promise.all(puts)) assert.equal(status.message, "etcdserver: server stopped");
      await member.ended();
    });
  }

  it("does not count calls as running that are delayed after their token was verified", async (t) => {
    const { member } = await start(t, `{name: slow, user: noisy, ${CRAWL}}`, ["--bcrypt-cost=4", jwtFlag()]);
    await enableAuthWithTwoRoots(member);
    // A token that was verified before is accepted at once, so each call needs its own.
    const login = () => member.client.ok(AuthService.authenticate, { name: "noisy", password: "p" });
    const tokens: string[] = [];
    while (tokens.length <= 100) tokens.push((await login()).token);
    const session = connect(urlOf(member.place.clientPort));
    t.after(() => session.destroy());
    // Only about 64 compressed requests of a connection run at once.
    const send = (path: string, request: Uint8Array): ClientHttp2Stream => {
      const grpc = { "content-type": "application/grpc", "grpc-encoding": "gzip", te: "trailers" };
      const stream = session.request({ ":method": "POST", ":path": path, ...grpc, token: tokens.pop() });
      const message = Buffer.concat([Buffer.from([1, 0, 0, 0, 0]), gzipSync(request)]);
      message.writeUInt32BE(message.length - 5, 1);
      stream.on("error", () => {}).end(message);
      return stream.resume();
    };
    for (let i = 0; i < 100; i++) send(KVService.put.path, KVService.put.encodeRequest(put("k", "v")));
    const status = once(send(MaintenanceService.status.path, new Uint8Array(0)), "trailers");
    await reaches(member, "quorate_limit_queued_calls", 99);
    assert.equal((await status)[0]["grpc-status"], "0");
    session.destroy();
    await reaches(member, "quorate_limit_queued_calls", 0);
  });

  it("paces a watch, keeps its limits beside a bad file, and releases calls and streams at a reload", async (t) => {
    const rules = (bytes: string, mode: string): string =>
      `{name: events, prefix: w/, only: reads, bytes-per-second: ${bytes}}, {name: k, prefix: k, ${CRAWL}, mode: ${mode}}`;
    const { member, file } = await start(t, rules("1", "enforce"));
    const { client } = member;
    const watch = client.stream(WatchService.watch);
    watch.call.write(watchPrefix("w/"));
    await watch.until(1);
    await client.ok(KVService.put, put("w/1", "x".repeat(10_000)));
    await client.ok(KVService.put, put("w/2", "x"));
    await client.ok(KVService.put, put("k", "1"));
    const delayed = client.ok(KVService.put, put("k", "2"));
    await member.logged("delayed a call over a rate limit");

    writeFileSync(file, "rules:\n  - nmae: x\n");
    await member.logged("limits.yaml:2:11: unknown key");
    assert.equal(await metricSum(member, "quorate_limits_file_valid"), 0);
    assert.equal(await metricSum(member, 'quorate_limit_queued_calls{rule="k"}'), 1);
    const keys = (): number => watch.messages.flatMap(({ events }) => events).length;
    assert.ok(keys() < 2);

    writeFileSync(file, `rules: [${rules("1GB", "report")}]`);
    await delayed;
    await member.wait("the watch has both events", () => keys() === 2 || undefined);
    await client.ok(KVService.put, put("k", "3"));
    await member.logged("would delay a call over a rate limit");
    assert.equal(await metricSum(member, 'quorate_limit_calls_total{mode="report",outcome="delayed",rule="k"}'), 1);
  });

  it("holds a quota against concurrent writes, locks and elections, across members and a restart", async (t) => {
    const { cluster, member } = await start(t, "{name: team, prefix: q/, max-keys: 5, max-bytes: 1kB}", [], 2);
    const other = cluster.members.find((one) => one !== member)!;
    await member.client.ok(LeaseService.leaseGrant, { ID: 7n, TTL: 600 });
    const writes = Array.from({ length: 9 }, (_, i) => put(`q/${i}`, "value", { lease: 7n }));
    const results = await Promise.all(writes.map((write) => member.client.call(KVService.put, write)));
    assert.deepEqual(
      results.map(({ status }) => status.code),
      [0, 0, 0, 0, 0, 8, 8, 8, 8],
    );

    await other.stop();
    await cluster.boot(other);
    await cluster.leader();
    await reaches(other, "quorate_limit_stored_bytes", 40);
    const full = '8 quorate: prefix quota exceeded: rule "team" has max-keys 5';
    const queue = { name: encodeUtf8("q/lock"), lease: 7n };
    assert.equal(await other.client.failure(KVService.put, put("q/new", "")), full);
    assert.equal(await other.client.failure(LockService.lock, queue), full);
    assert.equal(await other.client.failure(ElectionService.campaign, { ...queue, value: encodeUtf8("v") }), full);
    await other.client.ok(KVService.put, put("q/0", "other"));
    await other.client.ok(LeaseService.leaseRevoke, { ID: 7n });
    await reaches(member, "quorate_limit_stored_keys", 1);
  });
});
