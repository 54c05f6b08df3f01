/** Power cuts inside the procedures in which a member creates or replaces its files. It must return without help. */
import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { dirname } from "node:path";
import { compactAll, getPrefix, type LabMember, putOp } from "@quorate/harness";
import {
  ClusterService,
  KVService,
  MaintenanceService,
  newDefragmentRequest,
  newMemberListRequest,
  newTxnRequest,
} from "@quorate/proto";
import { dataDir, findBackend } from "@quorate/storage";
import { DiskCluster, hasServed } from "../disk-cluster.ts";
import type { Round } from "../round.ts";

const FREQUENT_SNAPSHOTS = ["--snapshot-count=20", "--snapshot-catchup-entries=5", "--max-snapshots=1"];
const [KEYS, VERSIONS] = [100, 10];

export async function firstStart(round: Round): Promise<void> {
  const cluster = new DiskCluster(round, round.prng.pick([1, 3]));
  const members = await cluster.placeAll();
  round.arm(cluster.diskOf(members[0]!).path);
  for (const member of members) await cluster.boot(member);
  await cluster.cut(members, () => members.every(hasServed));
  await cluster.recover(members);
}

export async function localSnapshots(round: Round): Promise<void> {
  const cluster = await DiskCluster.withData(round, 1, FREQUENT_SNAPSHOTS);
  const member = cluster.members[0]!;
  const saved = (): number => member.log.split("saved snapshot to disk").length;
  const goal = saved() + 3;
  round.arm(dataDir(member.place.dataDir).snap);
  cluster.startWrites();
  await cluster.cut([member], () => saved() >= goal);
  await cluster.recover([member]);
}

export async function receivedSnapshot(round: Round, isLarge = false): Promise<void> {
  const cluster = await DiskCluster.withData(round, 3, FREQUENT_SNAPSHOTS);
  const member = (await cluster.followers())[0]!;
  await member.kill();
  if (isLarge) await cluster.grow();
  await cluster.write(100);
  // After a restart the others have only the entries since their last snapshot.
  const others = cluster.running;
  await Promise.all(others.map((other) => other.kill()));
  await cluster.recover(others);
  await cutDuringStart(round, cluster, member, "applied snapshot at index");
}

export function compaction(round: Round): Promise<void> {
  return maintain(round, ({ client }) => compactAll(client));
}

export function defragmentation(round: Round, isLarge = false): Promise<void> {
  return maintain(round, ({ client }) => client.ok(MaintenanceService.defragment, newDefragmentRequest()), isLarge);
}

export async function repair(round: Round): Promise<void> {
  const cluster = await DiskCluster.withData(round, 3, FREQUENT_SNAPSHOTS);
  const member = (await cluster.followers())[0]!;
  await member.logged("saved snapshot to disk");
  await member.stop();
  truncateSync(findBackend(dataDir(member.place.dataDir))!, 8_192);
  await cluster.write(20);
  await cutDuringStart(round, cluster, member, "repaired the backend");
}

export async function joining(round: Round): Promise<void> {
  const cluster = await DiskCluster.withData(round, 1, FREQUENT_SNAPSHOTS);
  const [first, member] = [cluster.members[0]!, await cluster.place()];
  const hasJoined = async (): Promise<boolean> => {
    const { response } = await first.client.call(ClusterService.memberList, newMemberListRequest());
    return response?.members.length === 2 && !response.members.some(({ isLearner }) => isLearner);
  };
  const flags = [`--join=${first.clientUrl}`];
  round.arm(cluster.diskOf(member).path);
  await member.start(flags);
  await cluster.cut([member], async () => hasServed(member) && (await hasJoined()));
  await member.start(flags);
  await round.until("it is a voter", hasJoined, [member.process]);
  await cluster.verify();
}

async function cutDuringStart(round: Round, cluster: DiskCluster, member: LabMember, lastLine: string): Promise<void> {
  round.arm(member.place.dataDir);
  await cluster.boot(member);
  await cluster.cut([member], () => member.process.output().includes(lastLine) && hasServed(member));
  await cluster.recover([member]);
}

/** Runs `work` under writes, on a single member that has old revisions, so no peer can repair what it loses. */
async function maintain(round: Round, work: (member: LabMember) => Promise<unknown>, isLarge = false): Promise<void> {
  const flags = [...FREQUENT_SNAPSHOTS, "--compaction-batch-limit=50"];
  const cluster = await DiskCluster.withData(round, 1, flags);
  const member = cluster.members[0]!;
  if (isLarge) await cluster.grow();
  for (let version = 0; version < VERSIONS; version++) {
    const success = Array.from({ length: KEYS }, (_, i) => putOp(`old/${i}`, `${version}`.repeat(1_000)));
    await member.client.ok(KVService.txn, newTxnRequest({ success }));
  }
  const read = async (): Promise<unknown> => (await member.client.ok(KVService.range, getPrefix("old/"))).kvs;
  const before = await read();
  round.arm(dirname(findBackend(dataDir(member.place.dataDir))!));
  cluster.startWrites();
  const working = work(member).then(() => true);
  // A failure before the cut fails the round below. The cut itself may make the call fail too.
  working.catch(() => {});
  await cluster.cut([member], () => Promise.race([working, Promise.resolve(false)]));
  await cluster.recover([member]);
  await work(member);
  assert.deepEqual(await read(), before);
}
