/** A client whose endpoints belong to two clusters, or to two histories of one. */
import assert from "node:assert/strict";
import { it, type TestContext } from "node:test";
import { initialCluster, LabMember, newPlace, spawnMember } from "@quorate/harness";
import { tempFolder, waitUntil } from "@quorate/testkit";
import { Restorable, ROOT } from "../testing/node-restorable.ts";
import { failsWith, forEachTarget, PATIENT_MS, SINGLE_FLAGS, type Target } from "../testing/node-suite.ts";

async function start(t: TestContext, { lab }: Target): Promise<Restorable> {
  const cluster = await Restorable.start(lab);
  t.after(() => cluster.stop());
  return cluster;
}

/** Starts with one endpoint, because `connect` fails only if both have responded by then. */
async function expectRefusal(t: TestContext, target: Target, [first, second]: readonly [string, string]) {
  const db = await target.connect(t, { ...ROOT, endpoints: [first], sync: false });
  db.setEndpoints([first, second]);
  await waitUntil("both respond", PATIENT_MS, () => db.endpoints.every(({ state }) => state === "ready") || undefined);
  const { message } = await failsWith("ClusterMismatch", db.put("key", "value"));
  assert.ok(message.includes(first) && message.includes(second), message);
  return db;
}

forEachTarget("client, two clusters", (target) => {
  it("refuses two cluster IDs with auth enabled, until one cluster is gone", async (t) => {
    const [a, b] = await Promise.all([start(t, target), start(t, target)]);
    await b.asRoot(async ({ auth }) => {
      await auth.users.add("root", "secret");
      await auth.users.grantRole("root", "root");
      await auth.enable();
    });
    const db = await expectRefusal(t, target, [a.endpoint, b.endpoint]);
    await a.member.kill();
    await b.member.wait("the client notices", () => db.endpoints[0]?.state === "down" || undefined);
    assert.equal(await db.get("key"), undefined);
  });

  if (target.server !== "quorate" || target.transport !== "gRPC") return;

  it("refuses two histories of one cluster ID, and `status` names the other endpoint", async (t) => {
    const { member, endpoint } = await start(t, target);
    // The IDs come from the advertised peer URL, on which a single member need not listen.
    const twin = new LabMember(await newPlace(tempFolder(), member.place.name), "spawned");
    t.after(() => twin.dispose());
    await twin.start([
      ...SINGLE_FLAGS,
      initialCluster([member.place]),
      `--initial-advertise-peer-urls=${member.peerUrl}`,
    ]);
    assert.equal((await twin.ready()).header?.clusterId, (await member.ready()).header?.clusterId);
    await Promise.all([member, twin].map((one) => one.logged("this member holds")));
    await expectRefusal(t, target, [endpoint, twin.clientUrl]);
    const flags = ["status", "--json", `--endpoints=${endpoint},${twin.clientUrl}`];
    const status = spawnMember(flags, `${member.place.dataDir}-status.log`);
    await status.exited;
    const { historyId, problems } = JSON.parse(status.output());
    assert.deepEqual(
      [typeof historyId, problems.map(({ code }: { code: string }) => code)],
      ["string", ["ForeignEndpoint"]],
    );
  });
});
