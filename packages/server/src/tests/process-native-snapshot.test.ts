/** Which format a snapshot travels in between real processes, and what a crash during its installation leaves. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { ETCD_RELEASES, getPrefix, LabCluster, LabMember, pairs, put, SERVER_MAIN } from "@quorate/harness";
import { ClusterService, KVService, MaintenanceService, newMemberAddRequest } from "@quorate/proto";

const KEYS = 150;
const FLAGS = ["--snapshot-count=50", "--experimental-snapshot-catchup-entries=5"];

type Pair = { readonly cluster: LabCluster; readonly leader: LabMember; readonly learner: LabMember };

/** A leader with a compacted log, and a learner that was added but not started. */
async function startPair(t: TestContext, program?: readonly string[], flags: readonly string[] = []): Promise<Pair> {
  const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1, flags: [...FLAGS, ...flags] });
  const leader = await cluster.leader();
  const learner = new LabMember((await cluster.place()).place, "spawned", program);
  cluster.members.push(learner);
  await leader.client.ok(
    ClusterService.memberAdd,
    newMemberAddRequest({ peerURLs: [learner.peerUrl], isLearner: true }),
  );
  for (let n = 0; n < KEYS; n++) await leader.client.ok(KVService.put, put(`k/${n}`, `${n}`.repeat(20 * n)));
  await leader.logged("saved snapshot to disk");
  // An image has the backend's last commit, and a hash commits everything.
  await leader.client.ok(MaintenanceService.hash, {});
  return { cluster, leader, learner };
}

async function joinAndCompare({ cluster, leader, learner }: Pair): Promise<void> {
  await cluster.join(learner, [leader]);
  await learner.ready();
  await leader.client.ok(KVService.put, put("k/0", "after the snapshot"));
  await cluster.settled();
  const read = async ({ client }: LabMember): Promise<string[]> =>
    pairs((await client.ok(KVService.range, { ...getPrefix("k/"), serializable: true })).kvs);
  assert.deepEqual(await read(learner), await read(leader));
}

function formatsSent({ log }: LabMember): (string | undefined)[] {
  return [...new Set(Array.from(log.matchAll(/sending the snapshot's backend.*(native|bbolt)/g), (match) => match[1]))];
}

/** The server, killed when it renames a received native image. */
function killedAtRename(moment: "before" | "after"): string[] {
  const hook = `
    import fs from "node:fs/promises";
    import { syncBuiltinESMExports } from "node:module";
    const { rename } = fs;
    fs.rename = async (from, to) => {
      if (!from.endsWith(".snap.lmdb") || !to.endsWith("db.lmdb")) return rename(from, to);
      if (${moment === "after"}) await rename(from, to);
      process.kill(process.pid, "SIGKILL");
    };
    syncBuiltinESMExports();`;
  return [process.execPath, "--import", `data:text/javascript,${encodeURIComponent(hook)}`, SERVER_MAIN];
}

/** The revision that a restore from the directory has. */
function restoredRevision(dataDir: string): number {
  const restore = ["snapshot", "restore", join(dataDir, "member/snap/db"), "--skip-hash-check"];
  const { stderr } = spawnSync(process.execPath, [SERVER_MAIN, ...restore, `--data-dir=${dataDir}.restored`]);
  return Number(/: revision (\d+),/.exec(`${stderr}`)?.[1]);
}

describe("server/process-native-snapshot", () => {
  it("sends another Quorate member the native image", async (t) => {
    const pair = await startPair(t);
    await joinAndCompare(pair);
    assert.deepEqual(formatsSent(pair.leader), ["native"]);
  });

  const etcd = ETCD_RELEASES[0]!;
  it("sends etcd a bbolt image", { skip: etcd.skip }, async (t) => {
    const pair = await startPair(t, etcd.program);
    await joinAndCompare(pair);
    assert.deepEqual(formatsSent(pair.leader), ["bbolt"]);
  });

  for (const { minor, claim, program, skip } of ETCD_RELEASES) {
    it(`leaves nothing that etcd ${minor} starts from if it is killed after an installation`, { skip }, async (t) => {
      const pair = await startPair(t, undefined, [`--advertise-version=${claim}`]);
      await joinAndCompare(pair);
      await pair.learner.kill();
      const theirs = new LabMember(pair.learner.place, "spawned", program);
      t.after(() => theirs.dispose());
      await theirs.start([]);
      await theirs.wait("etcd exits or serves", async () => theirs.exitStatus ?? (await theirs.status()));
      assert.match(theirs.process.output(), /failed to find database snapshot file/);
      await theirs.ended();
      await joinAndCompare(pair);
    });
  }

  for (const moment of ["before", "after"] as const) {
    it(`exports and restarts a member that was killed just ${moment} the image became its backend`, async (t) => {
      const pair = await startPair(t);
      const { cluster, leader, learner } = pair;
      const { dataDir } = learner.place;
      const crashing = new LabMember(learner.place, "spawned", killedAtRename(moment));
      cluster.members.push(crashing);
      await cluster.join(crashing, [leader]);
      assert.deepEqual(await crashing.ended(), { code: null, signal: "SIGKILL" });
      const images = (): string[] => readdirSync(join(dataDir, "member/snap")).filter((name) => name.endsWith(".lmdb"));
      assert.equal(images().length, moment === "before" ? 1 : 0);

      const to = join(cluster.root, "exported");
      execFileSync(process.execPath, [SERVER_MAIN, "export", "--data-dir", dataDir, "--to", to], { stdio: "pipe" });
      assert.ok(readFileSync(join(to, "member/snap/db")).includes("40".repeat(20 * 40)));
      assert.equal(restoredRevision(dataDir), (await leader.status())?.header?.revision);

      await joinAndCompare(pair);
      assert.deepEqual(images(), []);
      assert.equal(readdirSync(join(dataDir, "member/backend")).length, 1);
    });
  }
});
