// @ts-nocheck: a test needs no annotations.
/**
 * Users of a cluster that has a member of etcd too: who logs in at one may go to the other, and both come to the same.
 */
import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import { Metadata } from "@quorate/grpc";
import { LabClient, LabMember, put, startEtcd } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { freePort, skipWithoutEtcd } from "@quorate/testkit";

const { AuthService, KVService, MaintenanceService } = proto;
const DENIED = "etcdserver: permission denied";

describe("server/auth, in one cluster with an etcd", { skip: skipWithoutEtcd() }, () => {
  it("takes the logins of the other, and keeps the same data", async (t) => {
    const root = mkdtempSync(join(tmpdir(), "quorate-mixed-users-"));
    const ports = { clientPort: await freePort(), peerPort: await freePort() };
    const ours = new LabMember({ name: "ours", ...ports, dataDir: join(root, "ours") }, "inside");
    const theirs = `http://127.0.0.1:${await freePort()}`;
    const cluster = `--initial-cluster=ours=${ours.peerUrl},theirs=${theirs}`;
    // Neither serves without the other.
    const starting = startEtcd([
      "--name=theirs",
      `--listen-peer-urls=${theirs}`,
      `--initial-advertise-peer-urls=${theirs}`,
      cluster,
    ]);
    await ours.start([cluster, "--bcrypt-cost=4"]);
    t.after(() => ours.stop());
    const etcd = await starting;
    t.after(() => etcd.stop());
    await ours.ready();
    const other = new LabClient(etcd.clientPort);
    t.after(() => other.close());
    // What is registered first is done first: the folder goes when nobody writes there any more.
    t.after(() => rmSync(root, { recursive: true, force: true }));
    const clients = [ours.client, other];

    const perm = proto.newPermission({
      permType: proto.PermissionType.READWRITE,
      key: ascii("k"),
      rangeEnd: ascii("l"),
    });
    await ours.client.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name: "root", password: "r" }));
    await other.ok(AuthService.userGrantRole, proto.newAuthUserGrantRoleRequest({ user: "root", role: "root" }));
    await other.ok(AuthService.roleAdd, proto.newAuthRoleAddRequest({ name: "r" }));
    await ours.client.ok(AuthService.roleGrantPermission, proto.newAuthRoleGrantPermissionRequest({ name: "r", perm }));
    await other.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name: "alice", password: "a" }));
    await ours.client.ok(AuthService.userGrantRole, proto.newAuthUserGrantRoleRequest({ user: "alice", role: "r" }));
    await other.ok(AuthService.authEnable, proto.newAuthEnableRequest());

    const logIn = async (client, name, password) => {
      const { token } = await client.ok(AuthService.authenticate, proto.newAuthenticateRequest({ name, password }));
      return Metadata.of([["token", token]]);
    };
    for (const from of clients) {
      const metadata = await logIn(from, "alice", "a");
      for (const to of clients) {
        const messageOf = async (key) => (await to.call(KVService.put, put(key, "1"), { metadata })).status.message;
        assert.deepEqual([await messageOf("k1"), await messageOf("m1")], ["", DENIED]);
      }
    }
    const metadata = await logIn(ours.client, "root", "r");
    const hashes = [];
    for (const client of clients) {
      // A read that is up to date: both have applied everything then.
      await client.call(KVService.range, proto.newRangeRequest({ key: ascii("k") }), { metadata });
      const { response } = await client.call(MaintenanceService.hashKV, proto.newHashKVRequest(), { metadata });
      hashes.push(response?.hash);
    }
    assert.equal(hashes[0], hashes[1]);
  });
});
