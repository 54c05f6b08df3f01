/**
 * The part "streams": etcd's Go client 3.7 lists keys with RangeStream, as Kubernetes does, and never retries that call.
 * No list may fail while a member returns and needs a snapshot, or while it lags. Without `--quick`, etcd 3.7 runs too.
 */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { idToHex } from "@quorate/base";
import { LabCluster, type LabMember, metricSum, moveLeader, put, urlOf } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { etcdRelease, SlowLink, tempFolder } from "@quorate/testkit";
import type { Part, PartResult } from "../../common/part.ts";
import { buildClientv3 } from "./clientv3.ts";
import { type Asked, type Report, runProgram } from "./program.ts";
import { FEW_ENTRIES, leaveBehind } from "./returning.ts";

/** This is longer than a member takes to close, plus the request timeout for which it lets open calls continue. */
const LAG_MS = 13_000;
/** Otherwise the follower that lags could catch up with a snapshot. */
const LONG_LOG = "--snapshot-catchup-entries=5000";
const KEYS = 100;
const REVISION = "etcd_debugging_mvcc_current_revision";

export async function testStreams({ recipes: [, subject], isQuick }: Part): Promise<PartResult> {
  const program = join(tempFolder(), "clientv3");
  const etcd = etcdRelease("3.7");
  const missing = (!isQuick && etcd.skip) || (await buildClientv3(program, "3.7"));
  if (missing !== undefined) throw new Error(missing);
  const faults: string[] = [];
  let count = 0;
  for (const binary of isQuick ? [subject.binary] : [...etcd.program, subject.binary]) {
    for (const { name, saw = 0, failed } of await listOn(binary, program)) {
      count += Number(saw);
      if (failed !== undefined) faults.push(`${name}, on ${binary}: ${failed}`);
    }
  }
  return { count, unit: "lists", failures: faults.map((short) => ({ short, whole: short })) };
}

async function listOn(binary: string, program: string): Promise<Report[]> {
  const cluster = await LabCluster.start({ mode: "spawned", size: 3, flags: FEW_ENTRIES, program: [binary] });
  const link = new SlowLink({});
  try {
    const absent = await leaveBehind(cluster, KEYS);
    const behindLink = `--listen-peer-urls=${urlOf(await link.intercept(absent.place.peerPort))}`;
    const onAsk = async ({ what }: Asked): Promise<void> => {
      if (what === "return") await cluster.boot(absent, [behindLink, LONG_LOG]);
      else if (what === "lead") await moveLeader(cluster.members, absent);
      else await lag(cluster, absent, link);
      await absent.healthy();
    };
    return await runProgram({ program, endpoints: cluster.clientUrls.join(), group: "streams", onAsk });
  } finally {
    link.close();
    await cluster.stop();
  }
}

/** A member dials the stream on which it gets entries, so `link` is in front of the leader, and slows one follower. */
async function lag(cluster: LabCluster, leader: LabMember, link: SlowLink): Promise<void> {
  const slow = cluster.members.find((member) => member !== leader)!;
  const only = `/raft/stream/msgapp/${idToHex((await slow.ready()).header!.memberId)}`;
  link.shape = { bytesPerSecond: 5_000, only };
  await leader.client.ok(KVService.put, put("large", "v".repeat(1_000_000)));
  await delay(LAG_MS);
  const [ahead, behind] = await Promise.all([leader, slow].map((member) => metricSum(member, REVISION)));
  link.shape = {};
  if (ahead === behind) throw new Error("the member did not lag");
  await slow.healthy();
}
