/** --restore-from on three members, with a folder. suites/contrib has a bucket, and writes during the loss. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, mkdirSync, renameSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { type LabCluster, type LabMember, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { freePort } from "@quorate/testkit";
import { backUp, logs, loseVolumes, placeCluster, read } from "../testing/node-restore-from.ts";

type Three = [LabMember, LabMember, LabMember];
type Setup = { cluster: LabCluster; members: Three; location: string; joins: string[]; flags: string[] };

async function place(t: TestContext): Promise<Setup> {
  const cluster = await placeCluster(t, 3);
  const members = cluster.members as Three;
  const location = join(cluster.root, "backup");
  mkdirSync(location);
  const joins = [`--join=${members.map(({ place }) => `127.0.0.1:${place.clientPort}`).join(",")}`, "--replace"];
  return { cluster, members, location, joins, flags: [...joins, `--restore-from=${location}`] };
}

/** Returns the revision at which all members have the saved value. */
async function restoredRevision(members: readonly LabMember[]): Promise<number> {
  const results = await Promise.all(members.map((member) => read(member, "a")));
  const { revision } = results[0]!;
  for (const result of results) assert.deepEqual(result, { found: ["a=saved"], revision });
  return revision;
}

function hasData({ place }: LabMember): boolean {
  return existsSync(join(place.dataDir, "member/wal"));
}

describe("cli/process-restore-from-cluster", () => {
  it("starts empty, lets one empty member join, and restores when the last volume is lost too", async (t) => {
    const { cluster, members, location, flags } = await place(t);
    const [first, second, third] = members;
    for (const member of members) await cluster.boot(member, flags);
    for (const member of members) await member.loggedReady();
    const saved = await backUp(cluster, location, "a");
    await first.client.ok(KVService.put, put("a", "unsaved"));

    await loseVolumes([third]);
    await cluster.boot(third, flags);
    await logs(third, /joined the cluster as a voter/);
    assert.deepEqual(await read(third, "a"), { found: ["a=unsaved"], revision: saved + 1 });

    await loseVolumes([second, third]);
    for (const member of [second, third]) await cluster.boot(member, flags);
    for (const member of [second, third]) await logs(member, /waiting to join the cluster/);
    await loseVolumes([first]);
    await cluster.boot(first, flags);
    const revision = await restoredRevision(members);
    assert.ok(revision > saved + 1);

    // The backup has never seen this cluster.
    await first.client.ok(KVService.put, put("a", "unsaved"));
    await loseVolumes(members);
    // Members that were empty at their start ignore this flag, and so stay one cluster.
    for (const member of members) await cluster.boot(member, [...flags, "--force-new-cluster"]);
    assert.ok((await restoredRevision(members)) > revision + 1);
    await cluster.leader();
  });

  it("waits for a member with other flags", async (t) => {
    const { cluster, members, location, joins, flags } = await place(t);
    const [first, second, odd] = members;
    for (const member of members) await cluster.boot(member);
    await cluster.leader();
    await backUp(cluster, location, "a");
    await loseVolumes(members);

    for (const member of [first, second]) await cluster.boot(member, flags);
    await cluster.boot(odd, joins);
    await logs(first, /lacks --restore-from/);
    await logs(odd, /waiting for the other members/);
    await odd.kill();
    mkdirSync(`${location}-other`);
    await cluster.boot(odd, [...joins, `--restore-from=${location}-other`]);
    await logs(first, /finds no backup.*all need the same --restore-from/);
    assert.deepEqual(members.filter(hasData), []);
    await odd.kill();
    await cluster.boot(odd, flags);
    await restoredRevision(members);
  });

  it("finishes without --join or the backup, after all members crashed when one had its data", async (t) => {
    const { cluster, members, location } = await place(t);
    const flags = [`--restore-from=${location}`];
    for (const member of members) await cluster.boot(member, flags);
    for (const member of members) await member.loggedReady();
    await backUp(cluster, location, "a");
    await loseVolumes(members);

    renameSync(location, `${location}-away`);
    const port = await freePort();
    for (const member of members)
      await cluster.boot(member, [...flags, `--listen-metrics-urls=http://127.0.0.1:${port}`]);
    for (const member of members) await logs(member, /cannot use the backup: .*ENOENT/);
    // With this port taken, the first member that has its data exits.
    const squatter = createServer().listen(port, "127.0.0.1").unref();
    t.after(() => squatter.close());
    await once(squatter, "listening");
    renameSync(`${location}-away`, location);
    await Promise.race(members.map((member) => member.process.exited));
    for (const member of members) await member.kill();
    assert.ok(members.some(hasData));

    renameSync(location, `${location}-away`);
    for (const member of members) await cluster.boot(member, flags);
    await restoredRevision(members);
  });
});
