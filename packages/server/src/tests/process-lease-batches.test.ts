/** Keep-alive streams with auth, beside a member of each kind, while the leadership moves and the leader is killed. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StatusCode } from "@quorate/base";
import { authenticate, ETCD_RELEASES, enableAuth, LabCluster, LabMember, moveLeader } from "@quorate/harness";
import { AuthService, KVService, LeaseService, newAuthUserAddRequest, newPutRequest } from "@quorate/proto";
import { findInstalled, notInstalled } from "@quorate/testkit";

const RELEASED = findInstalled("quorate-1466ccf/dist/quorate.js");
const OTHERS = [
  { name: "this release", program: undefined, skip: false },
  {
    name: "0.6.0",
    program: [process.execPath, RELEASED],
    skip: !RELEASED && notInstalled("earlier release", "releases"),
  },
  { ...ETCD_RELEASES[2], name: "etcd" },
];
/** The first two leases exist. There are more renewals than a stream reads ahead. */
const IDS = Array.from({ length: 270 }, (_, i) => BigInt(1 + (i % 3)));
const ttlOf = (id: bigint): number => (id < 3n ? 600 + Number(id) : 0);

async function renew({ client }: LabMember, ids: readonly bigint[], metadata?) {
  const stream = client.stream(LeaseService.leaseKeepAlive, metadata);
  for (const ID of ids) stream.call.write({ ID });
  stream.call.end();
  const { code } = await stream.ended;
  return { code, ttls: stream.messages.map(({ TTL }) => TTL) };
}

async function assertRenews(member: LabMember, metadata?): Promise<void> {
  assert.deepEqual(await renew(member, IDS, metadata), { code: StatusCode.OK, ttls: IDS.map(ttlOf) });
}

describe("server/process-lease-batches", () => {
  for (const { name, program, skip } of OTHERS) {
    it(`renews in order beside a member of ${name}, whoever leads`, { skip }, async (t) => {
      const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 3, flags: ["--bcrypt-cost=4"] });
      const { members } = cluster;
      members[0] = new LabMember(members[0].place, "spawned", program);
      const [other, next, follower] = members;
      // While a founder is missing, the others must write nothing on which etcd 3.7 panics.
      await Promise.all([cluster.boot(next), cluster.boot(follower)]);
      await follower.logged("published local member");
      await cluster.boot(other);
      await cluster.leader();
      const { client } = follower;
      for (const ID of [1n, 2n]) await client.ok(LeaseService.leaseGrant, { ID, TTL: ttlOf(ID) });
      await client.ok(KVService.put, newPutRequest({ key: Uint8Array.of(1), lease: 2n }));

      await Promise.all([moveLeader(members, next), assertRenews(follower)]);
      await Promise.all(members.map((member) => assertRenews(member)));
      await moveLeader(members, other);

      await client.ok(AuthService.userAdd, newAuthUserAddRequest({ name: "guest", password: "secret" }));
      await enableAuth(client, "secret");
      const root = await authenticate(client, "root", "secret");
      await assertRenews(follower, root);
      const denied = await renew(follower, [1n, 2n, 1n], await authenticate(client, "guest", "secret"));
      assert.deepEqual(denied, { code: StatusCode.PermissionDenied, ttls: [ttlOf(1n)] });

      await Promise.all([assertRenews(follower, root), other.dispose()]);
      await Promise.all([assertRenews(follower, root), assertRenews(next, root)]);
    });
  }
});
