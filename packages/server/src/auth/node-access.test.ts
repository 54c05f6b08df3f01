/** Logins at real members: after a snapshot, in a crowd, and with credentials that must not end the process. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Metadata } from "@quorate/grpc";
import { authenticate, enableAuth, get, LabCluster, put, urlOf } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { freePort } from "@quorate/testkit";

const { AuthService, ClusterService, KVService, MaintenanceService } = proto;

async function start(t, options) {
  const cluster = await LabCluster.startFor(t, { ...options, flags: ["--bcrypt-cost=4", ...(options.flags ?? [])] });
  return { cluster, leader: await cluster.leader(), followers: await cluster.followers() };
}

async function logIn(client, name) {
  return { metadata: await authenticate(client, name, "old") };
}

describe("server/auth/access", () => {
  it("invalidates exactly the tokens whose revocation a follower skipped through a snapshot", async (t) => {
    const flags = ["--snapshot-count=20", "--experimental-snapshot-catchup-entries=5"];
    const { leader, followers } = await start(t, { mode: "spawned", size: 3, flags });
    const [follower, successor] = followers;
    const targetID = (await successor.status()).header.memberId;
    const names = ["root", "changed", "deleted", "recreated"];
    await enableAuth(leader.client, "old", names);
    const logins = await Promise.all(names.map((name) => logIn(follower.client, name)));
    const byBasic = async (name) => {
      const headers = { authorization: `Basic ${btoa(`${name}:old`)}` };
      const response = await fetch(`${urlOf(follower.place.clientPort)}/kv/k`, { headers });
      await response.text();
      return response.status;
    };
    const asRoot = async (method, request) =>
      assert.equal((await leader.client.call(method, request, logins[0])).status.message, "");
    await asRoot(KVService.put, put("k", "v"));
    assert.deepEqual(await Promise.all(names.map(byBasic)), [200, 200, 200, 200]);

    follower.running.child.kill("SIGSTOP");
    // A new leader sends no entries to a member that has not answered it, so none wait in the sockets.
    await asRoot(MaintenanceService.moveLeader, { targetID });
    const change = proto.newAuthUserChangePasswordRequest({ name: "changed", password: "new" });
    await asRoot(AuthService.userChangePassword, change);
    for (const name of ["deleted", "recreated"]) await asRoot(AuthService.userDelete, { name });
    await asRoot(AuthService.userAdd, proto.newAuthUserAddRequest({ name: "recreated", password: "new" }));
    await asRoot(AuthService.userGrantRole, { user: "recreated", role: "root" });
    for (let i = 0; i < 100; i++) await asRoot(KVService.put, put("fill", "x"));
    follower.running.child.kill("SIGCONT");
    const byToken = async (login) => (await follower.client.call(KVService.range, get("k"), login)).status.message;
    await follower.logged("applied snapshot");
    await follower.wait("the follower has caught up", async () => (await byToken(logins[0])) === "" || undefined);

    const invalid = "etcdserver: invalid auth token";
    assert.deepEqual(await Promise.all(logins.map(byToken)), ["", invalid, invalid, invalid]);
    assert.deepEqual(await Promise.all(names.map(byBasic)), [200, 401, 401, 401]);
  });

  it("checks the passwords of 300 concurrent logins", async (t) => {
    const { leader } = await start(t, { mode: "inside", size: 1 });
    await enableAuth(leader.client, "old");
    const passwords = Array.from({ length: 300 }, (_, i) => (i % 2 === 0 ? `guess ${i}` : "old"));
    const answers = await Promise.all(
      passwords.map((password) => leader.client.call(AuthService.authenticate, { name: "root", password })),
    );
    const failed = "etcdserver: authentication failed, invalid user ID or password";
    assert.deepEqual(
      answers.map(({ status }) => status.message),
      passwords.map((password) => (password === "old" ? "" : failed)),
    );
    assert.equal(new Set(answers.flatMap(({ response }) => response?.token ?? [])).size, 150);
  });

  it("survives a token that cannot be forwarded", async (t) => {
    const { followers } = await start(t, { mode: "spawned", size: 2 });
    const [follower] = followers;
    const metadata = new Metadata([{ ...Metadata.of([["token", "abc"]]).fields[0], value: "a\u0001b" }]);
    const promoted = await follower.client.failure(ClusterService.memberPromote, { ID: 7n }, metadata);
    assert.match(promoted, /member not found/);
  });

  it("survives a peer URL that cannot be dialled", async (t) => {
    const { cluster, leader } = await start(t, { mode: "spawned", size: 1 });
    await leader.client.ok(ClusterService.memberAdd, { peerURLs: [`http://:${await freePort()}`], isLearner: true });
    // A member asks all peers for their versions when it starts.
    await leader.stop();
    await cluster.boot(leader);
    await cluster.leader();
    await leader.client.ok(KVService.put, put("k", "v"));
    const { members } = await leader.client.ok(ClusterService.memberList, { linearizable: true });
    assert.deepEqual(members.map(({ isLearner }) => isLearner).sort(), [false, true]);
  });
});
