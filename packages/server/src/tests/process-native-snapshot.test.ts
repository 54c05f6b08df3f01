/** Which format a snapshot travels in between real processes, and what a crash during its installation leaves. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, it, type TestContext } from "node:test";
import { ETCD_RELEASES, getPrefix, LabCluster, LabMember, pairs, put, putOp, SERVER_MAIN } from "@quorate/harness";
import {
  ClusterService,
  KVService,
  LeaseService,
  MaintenanceService,
  newMemberAddRequest,
  newTxnRequest,
} from "@quorate/proto";
import { dataDir as dataDirOf, findBackend } from "@quorate/storage";
import { checkpointPath } from "../member/node-index-checkpoints.ts";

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

/** Adds a leased key, and enough keys for a checkpoint. Returns the path of the one that the leader then has. */
async function saveCheckpoint(
  { cluster, leader }: Omit<Pair, "learner">,
  program?: readonly string[],
): Promise<string> {
  await leader.client.ok(LeaseService.leaseGrant, { ID: 7n, TTL: 600 });
  await leader.client.ok(KVService.put, put("k/leased", "v", { lease: 7n }));
  for (let first = 0; first < 13_000; first += 100) {
    const success = Array.from({ length: 100 }, (_, i) => putOp(`k/many/${first + i}`, "v"));
    await leader.client.ok(KVService.txn, newTxnRequest({ success }));
  }
  await leader.logged("saved index checkpoint");
  if (program !== undefined) {
    await leader.stop();
    leader.use(program);
    await cluster.boot(leader);
    await leader.ready();
  }
  return checkpointPath(findBackend(dataDirOf(leader.place.dataDir)));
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

  it("sends a new checkpoint after a compaction, which the receiver verifies and keeps", async (t) => {
    const pair = await startPair(t);
    const { cluster, leader, learner } = pair;
    await saveCheckpoint(pair);
    const { revision } = (await leader.client.ok(KVService.put, put("k/1", "newer"))).header;
    await leader.client.ok(KVService.compact, { revision, physical: true });
    await joinAndCompare(pair);
    assert.match(learner.log, new RegExp(`loaded index checkpoint.*"revision":${revision},`));
    await learner.logged("checked all rows");
    await leader.client.ok(LeaseService.leaseRevoke, { ID: 7n });
    await cluster.settled();
    assert.equal((await learner.client.ok(KVService.range, { ...getPrefix("k/leased"), serializable: true })).count, 0);
    await learner.kill();
    await joinAndCompare(pair);
    assert.match(learner.log, /loaded index checkpoint.*index\.checkpoint/);
  });

  it("rebuilds the index if the received checkpoint is damaged", async (t) => {
    const pair = await startPair(t);
    const path = await saveCheckpoint(pair);
    writeFileSync(path, readFileSync(path).fill(1, 5_000, 5_100));
    await joinAndCompare(pair);
    assert.match(pair.learner.log, /ignored index checkpoint.*checksum does not match/);
  });

  it("rebuilds the index in a repair, although the source has a checkpoint", async (t) => {
    const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 3 });
    const leader = await cluster.leader();
    const damaged = cluster.members.find((member) => member !== leader)!;
    await saveCheckpoint({ cluster, leader });
    for (const member of cluster.members) await member.logged("saved index checkpoint");
    await damaged.stop();
    const file = findBackend(dataDirOf(damaged.place.dataDir));
    writeFileSync(file, readFileSync(file).fill(0));
    await cluster.boot(damaged);
    await damaged.ready();
    await cluster.settled();
    assert.match(cluster.members.map(({ log }) => log).join(), /"format":"native".*"with-index":false/);
    assert.doesNotMatch(damaged.log, /(loaded|ignored) index checkpoint/);
  });

  const etcd = ETCD_RELEASES[0]!;
  it("sends etcd a bbolt image", { skip: etcd.skip }, async (t) => {
    const pair = await startPair(t, etcd.program);
    await saveCheckpoint(pair);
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
