/** --force-new-cluster beside members that still respond. */
import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { cpSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it } from "node:test";
import { ETCD_RELEASES, LabCluster, LabMember, newPlace, put } from "@quorate/harness";
import { ClusterService, KVService, newMemberAddRequest, newMemberListRequest } from "@quorate/proto";

const FORCE = "--force-new-cluster";
const OVERRIDE = "--force-new-cluster-ignore-quorum";

async function namesIn(member: LabMember): Promise<string[]> {
  await member.ready();
  const { members } = await member.client.ok(ClusterService.memberList, newMemberListRequest({ linearizable: true }));
  return members.map(({ name }) => name).sort();
}

function filesOf({ place }: LabMember): string[] {
  return readdirSync(join(place.dataDir, "member"), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => join(parentPath, name))
    .map((path) => `${path} ${createHash("sha1").update(readFileSync(path)).digest("hex")}`);
}

function published(cluster: LabCluster, member: LabMember, names: string): Promise<true> {
  return cluster.wait(`${names} have published`, async () => (await namesIn(member)).join() === names || undefined);
}

describe("server/forced-quorum", () => {
  const { minor, program, skip } = ETCD_RELEASES[0]!;
  for (const isEtcd of [false, true]) {
    const peers = isEtcd ? `etcd ${minor}` : "Quorate";
    it(`refuses while a quorum of ${peers} responds, and changes nothing`, { skip: isEtcd && skip }, async (t) => {
      const options = isEtcd ? ({ mode: "spawned", program: program! } as const) : ({ mode: "inside" } as const);
      const cluster = await LabCluster.startFor(t, { ...options, size: 3 });
      const [first, second, third] = cluster.members as [LabMember, LabMember, LabMember];
      await published(cluster, first, "m1,m2,m3");
      await first.stop();
      const forced = new LabMember(first.place, "inside");
      const copy = new LabMember(await newPlace(cluster.root, "copy"), "inside");
      cluster.members.push(forced, copy);
      const before = filesOf(first);
      const message = /refused: a quorum .* responds: (m[23] \(\w+ at [^)]+\)(, )?){2}.*remove the flag.*copy.*-quorum/;
      await assert.rejects(forced.start([FORCE]), { message });
      assert.deepEqual(filesOf(first), before);

      // One peer and this member are a quorum too.
      await third.stop();
      cpSync(first.place.dataDir, copy.place.dataDir, { recursive: true });
      await assert.rejects(copy.start([FORCE]), { message: /responds: m2 \([^)]+\)\. / });
      if (!isEtcd) {
        await copy.start([FORCE, OVERRIDE]);
        await published(cluster, copy, "copy");
      }
      await second.stop();
      await forced.start([FORCE]);
      assert.deepEqual(await namesIn(forced), ["m1"]);
    });
  }

  it("refuses a flag that was left in place while the cluster grew, even if nobody responds", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "inside", size: 1 });
    const [first, second] = [cluster.members[0]!, await cluster.place()];
    const restart = async (flags: readonly string[]): Promise<void> => {
      await first.stop();
      await first.start(flags);
    };
    // It is harmless as long as the member is alone.
    await restart([FORCE]);
    await restart([FORCE]);
    await published(cluster, first, "m1");
    await first.client.ok(ClusterService.memberAdd, newMemberAddRequest({ peerURLs: [second.peerUrl] }));
    await cluster.join(second, [first]);
    await published(cluster, second, "m1,m2");
    await second.stop();
    await assert.rejects(restart([FORCE]), { message: /refused: .* every start since .* remove the flag/i });

    // After a start without it, the flag is meant anew.
    await first.start([]);
    await restart([FORCE]);
    assert.deepEqual(await namesIn(first), ["m1"]);
    await first.client.ok(KVService.put, put("a", "1"));
  });
});
