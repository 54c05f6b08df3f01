/**
 * A member behaves as the version that it claims: the same requests go to ours and, where its binary is at hand, to
 * that release of etcd.
 */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { promisify } from "node:util";
import { Metadata } from "@quorate/grpc";
import { authenticate, ETCD_RELEASES, enableAuth, LabCluster, LabMember, put, urlOf } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { freePort, request } from "@quorate/testkit";

const { AuthService, ClusterService, KVService, MaintenanceService } = proto;
const OK = "0 ";
const NO_USER = "3 etcdserver: user name is empty";
const BAD_TOKEN = "16 etcdserver: invalid auth token";

const AS_35 = {
  learner: "14 etcdserver: rpc not supported for learner",
  alarm: "memberID:7 alarm:NOSPACE ",
  hashRevision: 0,
  hasDowngradeInfo: false,
  storageOfVersionPage: undefined,
  downgradeFrom: "3.5.0",
  rootPermissions: [],
  authStatus: { anonymous: NO_USER, user: "7 etcdserver: permission denied", badToken: BAD_TOKEN },
};
const AS_36 = {
  ...AS_35,
  learner: "9 etcdserver: rpc not supported for learner",
  hashRevision: 1,
  hasDowngradeInfo: true,
  storageOfVersionPage: "3.6.0",
  downgradeFrom: "3.6",
  rootPermissions: ["READWRITE  0"],
};
const AS_37 = {
  ...AS_36,
  alarm: "memberID:7 alarm:NOSPACE",
  storageOfVersionPage: "3.7.0",
  downgradeFrom: "3.7",
  authStatus: { anonymous: OK, user: OK, badToken: BAD_TOKEN },
};
const EXPECTED: Readonly<Record<string, object>> = { "3.5": AS_35, "3.6": AS_36, "3.7": AS_37 };

type Subject = { readonly minor: string; readonly flags: readonly string[]; readonly program?: readonly string[] };
type Pair = { readonly voter: LabMember; readonly learner: LabMember };

async function startWithLearner(t: TestContext, { minor, flags, program }: Subject): Promise<Pair> {
  const mode = program === undefined ? "inside" : "spawned";
  const all = ["--bcrypt-cost=4", ...flags];
  const cluster = await LabCluster.startFor(t, { mode, size: 1, flags: all, ...(program && { program }) });
  const voter = cluster.members[0]!;
  await cluster.wait("the cluster has its version", async () => {
    const { etcdcluster, storage = `${minor}.0` } = await versionPage(voter);
    return etcdcluster === `${minor}.0` && storage === etcdcluster ? true : undefined;
  });
  const ports = { clientPort: await freePort(), peerPort: await freePort() };
  const learner = new LabMember({ name: "learner", dataDir: join(cluster.root, "learner"), ...ports }, mode, program);
  cluster.members.push(learner);
  await voter.client.ok(ClusterService.memberAdd, { peerURLs: [learner.peerUrl], isLearner: true });
  await cluster.join(learner, [voter]);
  await cluster.wait("the learner knows it", async () => ((await learner.status())?.isLearner ? true : undefined));
  return { voter, learner };
}

async function versionPage({ place }: LabMember): Promise<{ etcdcluster: string; storage?: string }> {
  return JSON.parse((await request(place.clientPort, "GET", "/version")).body);
}

/** Enables auth, and returns the metadata of a user without roles. */
async function enableAuthWithUser({ client }: LabMember): Promise<Metadata> {
  await client.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name: "user", password: "p" }));
  await enableAuth(client, "p");
  return authenticate(client, "user", "p");
}

async function behaviorOf({ voter, learner }: Pair, minor: string): Promise<object> {
  const { client } = voter;
  const alarm = { memberID: 7n, alarm: proto.AlarmType.NOSPACE };
  await client.ok(MaintenanceService.alarm, { action: proto.AlarmAction.ACTIVATE, ...alarm });
  const status = await client.ok(MaintenanceService.status, {});
  await client.ok(MaintenanceService.alarm, { action: proto.AlarmAction.DEACTIVATE, ...alarm });
  const downgrade = { action: proto.DowngradeAction.VALIDATE, version: `3.${Number(minor.slice(2)) - 1}` };
  await client.ok(AuthService.roleAdd, { name: "root" });
  const { perm } = await client.ok(AuthService.roleGet, { role: "root" });
  const withoutAuth = {
    learner: await learner.client.failure(KVService.put, put("a", "1")),
    // Go's protobuf library doubles the space in some builds.
    alarm: status.errors[0]?.replace("  ", " "),
    hashRevision: (await client.ok(MaintenanceService.hashKV, { revision: 0 })).hashRevision,
    hasDowngradeInfo: status.downgradeInfo !== undefined,
    storageOfVersionPage: (await versionPage(voter)).storage,
    downgradeFrom: (await client.ok(MaintenanceService.downgrade, downgrade)).version,
    rootPermissions: perm.map((one) => `${proto.permissionTypeName(one.permType)} ${one.key} ${one.rangeEnd}`),
  };
  const user = await enableAuthWithUser(voter);
  const authStatus = {
    anonymous: await client.failure(AuthService.authStatus, {}),
    user: await client.failure(AuthService.authStatus, {}, user),
    badToken: await client.failure(AuthService.authStatus, {}, Metadata.of([["token", "wrong.1"]])),
  };
  return { ...withoutAuth, authStatus };
}

describe("server, the claimed version", () => {
  for (const { minor, claim, program, skip } of ETCD_RELEASES) {
    it(`etcd ${minor} behaves as the test expects`, { skip }, async (t) => {
      const pair = await startWithLearner(t, { minor, flags: [], program });
      assert.deepEqual(await behaviorOf(pair, minor), EXPECTED[minor]);
    });

    it(`a member that claims ${claim} behaves as etcd ${minor}`, async (t) => {
      const pair = await startWithLearner(t, { minor, flags: [`--advertise-version=${claim}`] });
      assert.deepEqual(await behaviorOf(pair, minor), EXPECTED[minor]);
    });

    it(`Status of ${claim} needs only a login, and shows quota and storage version`, async (t) => {
      const flags = ["--bcrypt-cost=4", `--advertise-version=${claim}`, "--quota-backend-bytes=50000000"];
      const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1, flags });
      const member = cluster.members[0]!;
      await member.logged("published local member");
      const user = await enableAuthWithUser(member);
      assert.equal(await member.client.failure(MaintenanceService.status, {}), NO_USER);
      const { response } = await member.client.call(MaintenanceService.status, {}, { metadata: user });
      assert.deepEqual([response?.dbSizeQuota, response?.storageVersion], [50_000_000, `${minor}.0`]);
    });
  }

  const newest = ETCD_RELEASES.at(-1)!;
  const etcdctl = join(dirname(newest.program[0]!), "etcdctl");
  const skip = newest.skip || (!existsSync(etcdctl) && `there is no ${etcdctl}`);
  it(`etcdctl ${newest.minor} writes although a learner is among its endpoints`, { skip }, async (t) => {
    const flags = [`--advertise-version=${newest.claim}`];
    const { voter, learner } = await startWithLearner(t, { minor: newest.minor, flags });
    const endpoints = [learner, voter].map(({ place }) => urlOf(place.clientPort)).join(",");
    const args = [`--endpoints=${endpoints}`, "--command-timeout=60s", "--dial-timeout=60s", "put", "a", "1"];
    for (let i = 0; i < 12; i++) assert.equal((await promisify(execFile)(etcdctl, args)).stdout, "OK\n");
  });
});
