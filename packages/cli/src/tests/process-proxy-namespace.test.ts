/** What the clients of `grpc-proxy --namespace` can and cannot do to the keys of others. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, before, describe, it } from "node:test";
import { type Client, connect } from "@quorate/client";
import { StatusCode } from "@quorate/grpc";
import { get, type LabClient, LabProxy, put, suiteCluster, urlOf } from "@quorate/harness";
import {
  AuthService,
  ClusterService,
  DashboardService,
  ElectionService,
  encodeUtf8,
  KVService,
  LeaseService,
  LoadService,
  LockService,
  MaintenanceService,
  type Method,
  newCompare,
  newLeaderKey,
  newTxnRequest,
  type RequestOp,
  WarningsService,
} from "@quorate/proto";
import { Ctl } from "../testing/node-ctl.ts";

const TTL = 600;
const timeoutMs = 60_000;
const REFUSED = /^9 .*--namespace.*call a member directly/;
const EMPTY = new Uint8Array();

const nested = (request: RequestOp["request"]) =>
  newTxnRequest({ success: [{ request: { kind: "requestTxn", value: newTxnRequest({ success: [{ request }] }) } }] });

describe("cli/process-proxy-namespace", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1, flags: ["--bcrypt-cost=4"] });
  let proxy: LabProxy;
  let inside: LabClient;
  let direct: Client;
  before(async () => {
    const endpoints = `--endpoints=${cluster.clientUrls[0]}`;
    // `status` needs the real member list.
    const flags = [endpoints, "--namespace=ours/", "--advertise-client-url="];
    proxy = await LabProxy.start(flags, join(cluster.root, "proxy.log"));
    inside = proxy.client();
    direct = await cluster.connect({ timeoutMs });
    await direct.put("theirs/key", "private");
  });
  after(() => proxy.stop());

  /** Grants a lease at the member, and attaches the keys to it. */
  const leaseWith = async (...keys: readonly string[]): Promise<bigint> => {
    const { ID } = await direct.call(LeaseService.leaseGrant, { ID: 0n, TTL });
    for (const key of keys) await direct.put(key, "x", { lease: ID });
    return ID;
  };
  const statusOf = async <Req, Res>(method: Method<Req, Res>, request = method.decodeRequest(EMPTY)) => {
    const stream = inside.stream(method);
    stream.call.send(request);
    const { code, message } = await stream.ended;
    return `${code} ${message}`;
  };

  it("refuses calls about the whole cluster", async () => {
    assert.match(await statusOf(MaintenanceService.snapshot), REFUSED);
    for (const method of [MaintenanceService.hashKV, ClusterService.memberAdd, AuthService.roleGet])
      assert.match(await statusOf(method as Method<unknown, unknown>), REFUSED, method.path);
  });

  it("does not serve Quorate's own services, whose reports name keys", async () => {
    for (const method of [DashboardService, LoadService, WarningsService].flatMap(Object.values))
      assert.match(await statusOf(method), /^12 /, method.path);
  });

  it("does not revoke a lease that has a key of others", async () => {
    for (const keys of [["theirs/a"], ["theirs/b", "ours/b"]]) {
      assert.match(await statusOf(LeaseService.leaseRevoke, { ID: await leaseWith(...keys) }), REFUSED);
      assert.ok(await direct.get(keys[0]!));
    }
  });

  it("does not renew the lease of others, and does not name its keys", async () => {
    const ID = await leaseWith("theirs/c");
    assert.match(await statusOf(LeaseService.leaseKeepAlive, { ID }), REFUSED);
    assert.deepEqual((await inside.ok(LeaseService.leaseTimeToLive, { ID, keys: true })).keys, []);
  });

  it("attaches no key to the lease of others", async () => {
    const lease = await leaseWith("theirs/d");
    const name = encodeUtf8("name");
    const leader = newLeaderKey({ name, key: name, lease });
    const statuses = [
      await statusOf(KVService.put, put("k", "", { lease })),
      await statusOf(KVService.txn, nested({ kind: "requestPut", value: put("k", "", { lease }) })),
      await statusOf(LockService.lock, { name, lease }),
      await statusOf(ElectionService.campaign, { name, lease, value: EMPTY }),
      await statusOf(ElectionService.proclaim, { leader, value: EMPTY }),
    ];
    for (const status of statuses) assert.match(status, REFUSED);
  });

  it("does not let an empty key begin a range below the namespace", async () => {
    const range = get("", { rangeEnd: Uint8Array.of(0) });
    const compare = [newCompare({ rangeEnd: range.rangeEnd })];
    const statuses = [
      await statusOf(KVService.range, range),
      await statusOf(KVService.rangeStream, range),
      await statusOf(KVService.deleteRange, { ...range, prevKv: true }),
      await statusOf(KVService.txn, nested({ kind: "requestRange", value: range })),
      await statusOf(KVService.txn, nested({ kind: "requestDeleteRange", value: { ...range, prevKv: true } })),
      await statusOf(KVService.txn, nested({ kind: "requestTxn", value: newTxnRequest({ compare }) })),
    ];
    for (const status of statuses) assert.equal(status, "3 etcdserver: key is not provided");
  });

  it("serves leases that were granted elsewhere, and leases that do not exist", async () => {
    for (const ID of [await leaseWith(), await leaseWith("ours/e")]) {
      assert.equal(await statusOf(LeaseService.leaseKeepAlive, { ID }), `${StatusCode.OK} `);
      await inside.ok(KVService.put, put("f", "", { lease: ID }));
      await inside.ok(LeaseService.leaseRevoke, { ID });
      assert.equal(await direct.get("ours/f"), undefined);
      assert.match(await statusOf(LeaseService.leaseRevoke, { ID }), /requested lease not found/);
    }
  });

  it("serves locks, queues, compaction and the commands that check health", async (t) => {
    const db = await connect({ endpoints: urlOf(proxy.port), sync: false, timeoutMs });
    t.after(() => db.close({ force: true }));
    await (await db.lock("lock")).release();
    await db.queue("jobs").push("job");
    await (await db.queue("jobs").take()).ack();
    const ctl = new Ctl({ ETCDCTL_ENDPOINTS: urlOf(proxy.port) });
    for (const command of ["status", "endpoint health", "endpoint status", "member list", "compact 2"]) {
      const { code, out, err } = await ctl.run(...command.split(" "));
      assert.equal(code, 0, `${command}: ${out}${err}`);
    }
  });

  it("serves a login, and the leases of a user who may only write", async (t) => {
    const ID = await leaseWith("ours/g");
    const { auth } = direct;
    for (const name of ["root", "writer"]) {
      await auth.roles.add(name);
      await auth.users.add(name, "pw");
      await auth.users.grantRole(name, name);
    }
    await auth.roles.grant("writer", "write", { prefix: "ours/" });
    await auth.enable();
    const db = await connect({ endpoints: urlOf(proxy.port), sync: false, timeoutMs, user: "writer", password: "pw" });
    t.after(() => db.close({ force: true }));
    await db.put("h", "", { lease: ID });
    assert.equal((await db.call(LeaseService.leaseKeepAlive, { ID })).TTL, TTL);
    await db.call(LeaseService.leaseRevoke, { ID });
  });
});
