/**
 * JSON Web Tokens compared with a real etcd: which keys work, and what each method answers to a token with an old
 * revision.
 */
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii, EMPTY_BYTES } from "@quorate/base";
import { Metadata } from "@quorate/grpc";
import { get, LabClient, LabCluster, put, startEtcd, swap, watchPrefix } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { skipWithoutEtcd, tempFolder } from "@quorate/testkit";
import { NodeSignedTokens } from "./node-signed-tokens.ts";

const { AuthService, ClusterService, ElectionService, KVService, LeaseService, LockService } = proto;
const { MaintenanceService, WatchService } = proto;
const [EMPTY_LEASE, KEYED_LEASE] = [1n, 2n];
const K = ascii("k");

const pem = (kind, options, type = "pkcs8") =>
  generateKeyPairSync(kind, options).privateKey.export({ type, format: "pem" });
const RSA_1024 = pem("rsa", { modulusLength: 1_024 }, "pkcs1");
const KEYS = {
  RS384: RSA_1024,
  RS512: RSA_1024,
  PS256: RSA_1024,
  PS384: RSA_1024,
  PS512: pem("rsa", { modulusLength: 1_040 }),
  ES256: pem("ec", { namedCurve: "P-256" }, "sec1"),
  ES384: pem("ec", { namedCurve: "P-384" }),
  ES512: pem("ec", { namedCurve: "P-521" }),
  HS256: "short",
  HS384: "with a newline\n",
  HS512: "k".repeat(200),
};

const empty = (method) => [method, method.decodeRequest(EMPTY_BYTES)];
const leader = { name: K, key: K, rev: 1, lease: EMPTY_LEASE };
const CALLS = [
  [KVService.range, get("k")],
  [KVService.put, put("k", "v")],
  [KVService.deleteRange, proto.newDeleteRangeRequest({ key: K })],
  [KVService.txn, swap("k", "a", "b")],
  [KVService.compact, proto.newCompactionRequest({ revision: 1 })],
  [WatchService.watch, watchPrefix("k")],
  [LeaseService.leaseGrant, { ID: 0n, TTL: 600 }],
  ...[EMPTY_LEASE, KEYED_LEASE].flatMap((ID) => [
    [LeaseService.leaseKeepAlive, { ID }],
    [LeaseService.leaseTimeToLive, { ID, keys: false }],
    [LeaseService.leaseTimeToLive, { ID, keys: true }],
  ]),
  empty(LeaseService.leaseLeases),
  empty(ClusterService.memberList),
  [ClusterService.memberRemove, { ID: 7n }],
  ...["alarm", "status", "hash", "hashKV", "defragment"].map((name) => empty(MaintenanceService[name])),
  [MaintenanceService.alarm, proto.newAlarmRequest({ action: proto.AlarmAction.DEACTIVATE })],
  ...["authStatus", "userList", "roleList"].map((name) => empty(AuthService[name])),
  [AuthService.userGet, { name: "alice" }],
  [AuthService.roleGet, { role: "k" }],
  [AuthService.roleDelete, { role: "none" }],
  [LockService.lock, { name: K, lease: EMPTY_LEASE }],
  [LockService.unlock, { key: K }],
  [ElectionService.campaign, { name: K, lease: EMPTY_LEASE, value: K }],
  [ElectionService.proclaim, { leader, value: K }],
  [ElectionService.resign, { leader }],
  [ElectionService.leader, { name: K }],
  [LeaseService.leaseRevoke, { ID: KEYED_LEASE }],
  [LeaseService.leaseRevoke, { ID: EMPTY_LEASE }],
];

const withToken = (token) => Metadata.of([["token", token]]);

/** Enables auth, and returns the tokens of alice and root. */
async function setUp(client) {
  const perm = proto.newPermission({ permType: proto.PermissionType.READWRITE, key: K, rangeEnd: ascii("l") });
  await client.ok(AuthService.roleAdd, { name: "k" });
  await client.ok(AuthService.roleGrantPermission, { name: "k", perm });
  for (const [name, role] of Object.entries({ alice: "k", root: "root" })) {
    await client.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name, password: "p" }));
    await client.ok(AuthService.userGrantRole, { user: name, role });
  }
  for (const ID of [EMPTY_LEASE, KEYED_LEASE]) await client.ok(LeaseService.leaseGrant, { ID, TTL: 600 });
  await client.ok(KVService.put, put("k", "v", { lease: KEYED_LEASE }));
  await client.ok(AuthService.authEnable, {});
  const logIn = async (name) => (await client.ok(AuthService.authenticate, { name, password: "p" })).token;
  return { alice: await logIn("alice"), root: await logIn("root") };
}

/** The refusal without its prefixes, in which versions of etcd differ; "" for none. */
async function refusalOf(client, [method, request], token) {
  const plain = (message) => message.replace(/^.*: /, "").replace("in header is old", "of auth store is old");
  if (!method.isServerStreaming)
    return plain((await client.call(method, request, { metadata: withToken(token) })).status.message);
  const stream = client.stream(method, withToken(token));
  stream.call.write(request);
  const [first] = await stream.until(1);
  const message = first === undefined ? stream.status.message : (first.cancelReason ?? "");
  stream.call.cancel();
  return plain(message);
}

describe("server/auth/jwt, beside an etcd", { skip: skipWithoutEtcd() }, () => {
  const root = tempFolder();
  const flagsFor = (method, key) => {
    writeFileSync(join(root, method), key);
    return ["--bcrypt-cost=4", `--auth-token=jwt,sign-method=${method},priv-key=${join(root, method)}`];
  };
  const etcdClient = async (t, flags) => {
    const etcd = await startEtcd([...flags, "--heartbeat-interval=10", "--election-timeout=100"]);
    const client = new LabClient(etcd.clientPort);
    t.after(() => client.close());
    t.after(() => etcd.stop());
    return client;
  };

  it("answers every method as etcd does after a role was added, with a key of 1024 bits", async (t) => {
    const flags = flagsFor("RS256", RSA_1024);
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags });
    const clients = [cluster.members[0].client, await etcdClient(t, flags)];
    const tokens = await Promise.all(clients.map(setUp));
    const [ours, theirs] = await Promise.all(
      clients.map(async (client, i) => {
        // Each gets the tokens that the other signed.
        const given = { ...tokens[1 - i], wrong: `${tokens[i].root.slice(0, -8)}AAAAAAAA` };
        const answers = [await refusalOf(client, [AuthService.roleAdd, { name: "new" }], given.root)];
        for (const [who, token] of Object.entries(given))
          for (const call of CALLS) answers.push(`${who} ${call[0].path}: ${await refusalOf(client, call, token)}`);
        return answers;
      }),
    );
    assert.equal(theirs[0], "");
    // Status needs only a login, as in later releases of etcd; 3.5.30 serves it to root alone.
    const status = `alice ${MaintenanceService.status.path}: `;
    const expected = theirs.map((answer) => (answer.startsWith(status) ? status : answer));
    assert.deepEqual(ours, expected);
  });

  for (const [signMethod, privateKey] of Object.entries(KEYS)) {
    it(`exchanges tokens of ${signMethod}`, async (t) => {
      const etcd = await etcdClient(t, flagsFor(signMethod, privateKey));
      const { alice } = await setUp(etcd);
      const tokens = new NodeSignedTokens({ kind: "jwt", signMethod, privateKey, ttlMs: 600_000 });
      const caller = await new Promise((done) => tokens.verify(alice, done));
      assert.equal(caller?.user, "alice");
      const token = await new Promise((done) => tokens.sign({ ...caller, passwordStamp: 1 }, done));
      assert.equal(await refusalOf(etcd, [KVService.range, get("k")], token), "");
    });
  }
});
