/** Downgrades a cluster from 3.6 to 3.5, member by member, following etcd's procedure. */
import assert from "node:assert/strict";
import { it } from "node:test";
import { LabCluster, put } from "@quorate/harness";
import { DowngradeAction, KVService, MaintenanceService } from "@quorate/proto";
import { request } from "@quorate/testkit";

const NEWER = "--advertise-version=3.6.4";
const OLDER = "--advertise-version=3.5.30";

it("server: a downgrade lowers the cluster's version, admits members of the target version, and completes by itself", async (t) => {
  const cluster = await LabCluster.startFor(t, { mode: "inside", size: 3, flags: [] });
  for (const member of cluster.members) {
    await member.stop();
    await cluster.boot(member, [NEWER]);
    await cluster.leader();
  }
  const versionOf = async ({ place }) =>
    JSON.parse((await request(place.clientPort, "GET", "/version")).body).etcdcluster;
  const claimOf = async ({ place }) => JSON.parse((await request(place.clientPort, "GET", "/version")).body).etcdserver;
  const untilVersion = (version) =>
    cluster.wait(`the cluster speaks ${version}`, async () =>
      (await Promise.all(cluster.members.map(versionOf))).every((one) => one === version) ? true : undefined,
    );
  const isUnderWay = async () => {
    const answers = await Promise.all(
      cluster.members.map(({ place }) => request(place.peerPort, "GET", "/downgrade/enabled")),
    );
    return answers.map(({ body }) => body.trim());
  };
  const ask = async (action, version = "") =>
    (await cluster.leader()).client.ok(MaintenanceService.downgrade, { action, version });
  await untilVersion("3.6.0");

  const [member] = await cluster.followers();
  await member.stop();
  await assert.rejects(cluster.boot(member, [OLDER]), { code: "Incompatible", message: /downgrade enable 3\.5$/ });
  await cluster.boot(member);
  assert.equal(await claimOf(member), "3.6.14");

  await ask(DowngradeAction.ENABLE, "3.5");
  assert.deepEqual(await isUnderWay(), ["true", "true", "true"]);
  await untilVersion("3.5.0");
  await ask(DowngradeAction.CANCEL);
  assert.deepEqual(await isUnderWay(), ["false", "false", "false"]);
  await untilVersion("3.6.0");

  await ask(DowngradeAction.ENABLE, "3.5");
  await untilVersion("3.5.0");
  for (const next of cluster.members) {
    await next.stop();
    await cluster.boot(next);
    assert.equal(await claimOf(next), "3.5.30");
    await cluster.leader();
  }
  await cluster.wait("the end of the downgrade", async () =>
    (await isUnderWay()).every((text) => text === "false") ? true : undefined,
  );
  await (await cluster.leader()).client.ok(KVService.put, put("a", "1"));
  await untilVersion("3.5.0");
});
