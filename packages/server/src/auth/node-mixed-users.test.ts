/** Auth in a mixed cluster: a token from one member works at the other, and both end with the same data. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import { authenticate, LabClient, LabMember, newPlace, put, startEtcd } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { freePort, skipWithoutEtcd, tempFolder } from "@quorate/testkit";

const { AuthService, KVService, MaintenanceService } = proto;
const DENIED = "etcdserver: permission denied";

describe("server/auth, in one cluster with an etcd", { skip: skipWithoutEtcd() }, () => {
  it("accepts the other's tokens, and keeps the same data", async (t) => {
    const ours = new LabMember(await newPlace(tempFolder(), "ours"), "inside");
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
    // Hooks run in order: the directory is removed after the members have stopped.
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

    // etcd waits only for the entry before a token's own, and refuses the token in between. A second login at etcd
    // returns after it has applied the first.
    const logIn = async (at, user, password) => {
      const token = await authenticate(at, user, password);
      if (at !== other) await authenticate(other, user, password);
      return token;
    };
    for (const from of clients) {
      const metadata = await logIn(from, "alice", "a");
      for (const to of clients) {
        const messageOf = async (key) => (await to.call(KVService.put, put(key, "1"), { metadata })).status.message;
        assert.deepEqual([await messageOf("k1"), await messageOf("m1")], ["", DENIED]);
      }
    }
    const metadata = await logIn(ours.client, "root", "r");
    // etcd alone would keep the write access, because the key `m` comes before the range that starts there.
    const { READ, READWRITE } = proto.PermissionType;
    for (const [client, permType, end] of [
      [other, READ, ""],
      [other, READWRITE, "n"],
      [ours.client, READ, "n"],
    ]) {
      const grant = { name: "r", perm: { permType, key: ascii("m"), rangeEnd: ascii(end) } };
      await client.ok(AuthService.roleGrantPermission, grant, { metadata });
    }
    for (const client of clients) {
      const role = await client.ok(AuthService.roleGet, { role: "r" }, { metadata });
      const types = role.perm.map(({ permType }) => permType);
      assert.deepEqual(types, [READWRITE, READ, READ]);
    }
    const hashes = [];
    for (const client of clients) {
      // After a linearizable read, both have applied everything.
      await client.call(KVService.range, proto.newRangeRequest({ key: ascii("k") }), { metadata });
      const { response } = await client.call(MaintenanceService.hashKV, proto.newHashKVRequest(), { metadata });
      hashes.push(response?.hash);
    }
    assert.equal(hashes[0], hashes[1]);
  });
});
