/**
 * One of our members joins three of etcd, for each available version. It advertises their version and takes part in
 * everything.
 */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 as ascii } from "@quorate/base";
import { ETCD_RELEASES, get, haveEqualHashes, LabCluster, put, swap } from "@quorate/harness";
import * as proto from "@quorate/proto";
import { request } from "@quorate/testkit";

const { AuthService, ClusterService, KVService, LeaseService, MaintenanceService } = proto;

describe("server/process-mixed-versions", () => {
  for (const { minor, claim, program, skip } of ETCD_RELEASES) {
    it(`is a full member beside those of etcd ${minor}`, { skip }, async (t) => {
      // By default etcd adds no member until its peers have been connected for five seconds.
      const flags = ["--strict-reconfig-check=false"];
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, flags, program });
      const theirs = cluster.members.slice();
      const [first, second] = theirs;
      const ours = await cluster.place();
      const added = await first.client.ok(
        ClusterService.memberAdd,
        proto.newMemberAddRequest({ peerURLs: [ours.peerUrl] }),
      );
      await cluster.join(ours, theirs);
      await ours.ready();

      const versions = async () => {
        const { etcdserver, etcdcluster } = JSON.parse((await request(ours.place.peerPort, "GET", "/version")).body);
        const { version } = await ours.client.ok(MaintenanceService.status, proto.newStatusRequest());
        return { etcdserver, etcdcluster, version };
      };
      const same = { etcdserver: claim, etcdcluster: `${minor}.0`, version: claim };
      await ours.wait("it knows what the cluster speaks", async () =>
        (await versions()).etcdcluster === same.etcdcluster ? true : undefined,
      );
      assert.deepEqual(await versions(), same);

      const write = async (from, to) => {
        const { ID } = await from.client.ok(LeaseService.leaseGrant, proto.newLeaseGrantRequest({ TTL: 600 }));
        await from.client.ok(KVService.put, put("a", from.place.name, { lease: ID }));
        const { succeeded } = await to.client.ok(KVService.txn, swap("a", from.place.name, to.place.name));
        assert.ok(succeeded);
        const renewals = to.client.stream(LeaseService.leaseKeepAlive);
        renewals.call.write(proto.newLeaseKeepAliveRequest({ ID }));
        const [renewed] = await renewals.until(1);
        assert.equal(renewed.TTL, 600);
        renewals.call.cancel();
        const user = `${from.place.name}-${ID}`;
        await from.client.ok(AuthService.userAdd, proto.newAuthUserAddRequest({ name: user, password: "p" }));
        await to.client.ok(AuthService.roleAdd, proto.newAuthRoleAddRequest({ name: user }));
        await from.client.ok(AuthService.userGrantRole, proto.newAuthUserGrantRoleRequest({ user, role: user }));
        const { kvs } = await from.client.ok(KVService.range, get("a"));
        assert.deepEqual(kvs[0].value, ascii(to.place.name));
      };
      await write(ours, first);
      await write(second, ours);
      assert.equal(await haveEqualHashes(cluster.members), true);

      const leader = await cluster.leader();
      await leader.client.ok(MaintenanceService.moveLeader, { targetID: added.member.ID });
      assert.equal(await cluster.leader(), ours);
      await write(first, second);
      await write(ours, first);
      assert.equal(await haveEqualHashes(cluster.members), true);

      await ours.stop();
      await ours.start(["--initial-cluster-state=existing", ...flags]);
      await ours.ready();
      assert.deepEqual(await versions(), same);
      await write(ours, second);
      assert.equal(await haveEqualHashes(cluster.members), true);
      for (const { log } of theirs) assert.doesNotMatch(log, /"level":"(?:panic|fatal)"|^panic:/m);
    });
  }
});
