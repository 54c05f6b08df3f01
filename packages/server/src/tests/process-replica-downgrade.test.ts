/** Read replicas beside etcd: no member reaches another membership, and the way back stays open. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ETCD_RELEASES, get, LabCluster, pairs, put, SERVER_MAIN } from "@quorate/harness";
import { ClusterService, KVService } from "@quorate/proto";
import { addReplica, joinFlag, rolesAt } from "../testing/node-replica.ts";

const CURRENT = [process.execPath, SERVER_MAIN];
const ETCDS = [ETCD_RELEASES[0], ETCD_RELEASES.at(-1)].map((etcd) => ({ ...etcd, name: `etcd ${etcd.minor}` }));

async function restartAs(cluster, member, program) {
  if (member.isRunning) await member.stop();
  member.use(program);
  await cluster.boot(member);
}

async function roll(cluster, member, program) {
  await restartAs(cluster, member, program);
  await member.healthy();
}

function awaitRoles(member, roles) {
  return member.waitAlive(`it lists ${roles}`, async () => (await rolesAt(member)) === roles || undefined);
}

/** Returns the result of an addition, once the members have been connected for long enough to allow one. */
function addLearner(through, { peerUrl }) {
  return through.wait("the cluster is healthy", async () => {
    const result = await through.client.call(ClusterService.memberAdd, { peerURLs: [peerUrl], isLearner: true });
    return result.status.message.includes("unhealthy cluster") ? undefined : result.status.message;
  });
}

describe("server/process-replica-downgrade", { concurrency: 2 }, () => {
  for (const { name, program, skip } of ETCDS) {
    it(`refuses a replica beside ${name}, which exits at its entry, and runs after its removal`, {
      skip,
    }, async (t) => {
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3, program });
      const voters = [...cluster.members];
      const [first, second, third] = voters;
      await first.wait(
        "the cluster has a version",
        async () =>
          /"etcdcluster":"3\.[5-9]/.test(await (await fetch(`${first.clientUrl}/version`)).text()) || undefined,
      );
      for (const member of [first, second]) await roll(cluster, member, CURRENT);
      const refused = await cluster.place();
      for (const [through, who] of [
        [first, "(m3)"],
        [third, "--join"],
      ]) {
        await refused.start([joinFlag([through]), "--replica"]);
        await refused.logged(`${who} does not support read replicas`);
        assert.deepEqual(await refused.ended(), { code: 1, signal: null });
      }
      await roll(cluster, third, CURRENT);
      const replicas = [await addReplica(cluster)];
      await awaitRoles(third, "m1 voter, m2 voter, m3 voter, m5 replica");

      await third.stop();
      replicas.push(await addReplica(cluster));
      await restartAs(cluster, third, program);
      await third.logged("EntryConfChangeV2");
      assert.notEqual((await third.ended()).code, 0);
      await roll(cluster, third, CURRENT);
      await awaitRoles(third, "m1 voter, m2 voter, m3 voter, m5 replica, m6 replica");

      for (const replica of replicas) {
        await first.client.ok(ClusterService.memberRemove, { ID: (await replica.ready()).header.memberId });
        await replica.ended();
      }
      await first.client.ok(KVService.put, put("a", "1"));
      const joiner = await cluster.place();
      assert.equal(await addLearner(first, joiner), "");
      await cluster.settled();
      joiner.use(program);
      await cluster.join(joiner, voters);
      await joiner.loggedReady();
      for (const member of voters) await roll(cluster, member, program);
      for (const member of cluster.running) await awaitRoles(member, "m1 voter, m2 voter, m3 voter, m7 learner");
      assert.deepEqual(pairs((await third.client.ok(KVService.range, get("a"))).kvs), ["a=1"]);
    });
  }
});
