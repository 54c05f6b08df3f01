/** Power cuts during and after ordinary writes, and the control, which shows that a cut loses what was not synced. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { LabMember } from "@quorate/harness";
import { DiskCluster, writeAt } from "../disk-cluster.ts";
import type { Round } from "../round.ts";

const WRITES = 100;
/** A member syncs its commit index after one second. The rest is for a busy machine. */
const IDLE_MS = 5_000;

/** The directory is made with real syncs, so that the member can start again and show what it has lost. */
export async function control(round: Round): Promise<void> {
  // LMDB writes its header with O_DSYNC, so a commit without syncs would leave a damaged backend.
  const cluster = await DiskCluster.withData(round, 1, ["--backend-batch-interval=1h"]);
  const member = cluster.members[0]!;
  await member.stop();
  cluster.setSyncs(member, "skipped");
  await cluster.recover([member]);
  await cluster.write(WRITES);
  await cluster.cut([member], () => true);
  cluster.setSyncs(member, "real");
  await cluster.boot(member);
  const lost = await cluster.lostWrites(member);
  assert.ok(lost.length > 0, "a member without syncs has lost nothing, so these cuts prove nothing");
}

export async function oneMember(round: Round): Promise<void> {
  const cluster = await DiskCluster.withData(round, 1);
  await cutUnderWrites(round, cluster, cluster.members);
  await cluster.recover(cluster.members);
}

/** Any two members must have every write, so the third returns later. */
export async function threeMembers(round: Round): Promise<void> {
  const cluster = await DiskCluster.withData(round, 3);
  await cutUnderWrites(round, cluster, cluster.members);
  const last = round.prng.pick(cluster.members);
  await cluster.recover(cluster.members.filter((member) => member !== last));
  await cluster.recover([last]);
}

export async function oneOfThree(round: Round): Promise<void> {
  const cluster = await DiskCluster.withData(round, 3);
  const victims = [round.prng.pick(cluster.members)];
  await cutUnderWrites(round, cluster, victims);
  await cluster.recover(victims);
}

/** A member that starts without a quorum must report the revision that it acknowledged seconds before the cut. */
export async function survivor(round: Round): Promise<void> {
  // A commit of the backend would save the revision too.
  const cluster = await DiskCluster.withData(round, 3, ["--backend-batch-interval=1h"]);
  const member = round.prng.pick(cluster.members);
  const revision = await writeAt(member);
  await sleep(IDLE_MS);
  await cluster.cut(cluster.members, () => true);
  await cluster.boot(member);
  const { header } = await member.waitAlive("it has applied its log", async () => {
    const status = await member.status();
    return status?.raftAppliedIndex === status?.raftIndex ? status : undefined;
  });
  assert.equal(header?.revision, revision, "the survivor reports an old revision");
}

function cutUnderWrites(round: Round, cluster: DiskCluster, victims: readonly LabMember[]): Promise<void> {
  round.arm(round.prng.pick(victims).place.dataDir);
  const load = cluster.startWrites();
  return cluster.cut(victims, () => load.acknowledged >= WRITES);
}
