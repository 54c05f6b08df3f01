/** One round: etcd's traffic runs against a fresh cluster under faults, and then its checker validates the history. */
import { setTimeout as delay } from "node:timers/promises";
import { messageOf, type Prng } from "@quorate/base";
import { type LabCluster, put } from "@quorate/harness";
import { KVService } from "@quorate/proto";
import { type Running, readHistories, startTraffic, validate } from "./checker.ts";
import { FaultyCluster, type Plan } from "./faulty-cluster.ts";
import { type ProgramOutput, verdictOf } from "./verdict.ts";

/** The cluster makes this many revisions before each fault, so that a slow machine gets fewer faults. */
const REVISIONS_BETWEEN_FAULTS = 40;
const POLL_MS = 100;

export type RoundResult = {
  readonly summary: string;
  readonly problems: readonly string[];
  /** It has the logs, the history and the copies of the WALs. The caller removes it. */
  readonly folder: string;
};

export async function runRound(plan: Plan, prng: Prng): Promise<RoundResult> {
  const cluster = new FaultyCluster(plan);
  const { lab } = cluster;
  try {
    await cluster.start();
    const { faults, output } = await recordHistory(cluster, prng);
    await lab.settled();
    await lab.dispose();
    const histories = readHistories(lab);
    const { traffic, successes, defragmentations, problems } = verdictOf(output, await validate(lab), histories);
    const defragmented = `${defragmentations.successes} of ${defragmentations.calls} defragmentations`;
    return {
      summary: `${successes} requests of ${traffic} traffic, ${defragmented}; ${faults.join(", ")}`,
      problems:
        faults.length > 0 ? problems : [...problems, "the traffic ended before the first fault; is the machine busy?"],
      folder: lab.root,
    };
  } catch (error) {
    return { summary: "not completed", problems: [messageOf(error)], folder: lab.root };
  } finally {
    await cluster.dispose();
  }
}

async function recordHistory(cluster: FaultyCluster, prng: Prng): Promise<{ faults: string[]; output: ProgramOutput }> {
  const traffic = startTraffic(cluster.lab);
  const faults: string[] = [];
  try {
    while (await awaitWrites(cluster.lab, traffic)) faults.push(await cluster.injectFault(prng));
    await writeLastKey(cluster.lab);
    return { faults, output: await traffic.output };
  } finally {
    await traffic.stop();
  }
}

/**
 * `traffic` exits once each member's watch has reported the last revision. If that revision was compacted while a member
 * was away, its watch continues after it, and gets no response until the next write. The same would happen with etcd.
 */
function writeLastKey(lab: LabCluster): Promise<unknown> {
  const write = async (): Promise<unknown> =>
    (await lab.members[0]!.client.call(KVService.put, put("end", "1"))).response;
  return lab.wait("a write succeeds after the faults", write);
}

/**
 * Waits until the next fault is due. Returns false if the traffic ends first.
 * @throws if a member has exited.
 */
async function awaitWrites({ members }: LabCluster, traffic: Running): Promise<boolean> {
  const revision = async (): Promise<number> => {
    const statuses = await Promise.all(members.map((member) => member.ready()));
    return Math.max(...statuses.map(({ header }) => header!.revision));
  };
  const due = (await revision()) + REVISIONS_BETWEEN_FAULTS;
  while (!traffic.isOver() && (await revision()) < due) await delay(POLL_MS);
  return !traffic.isOver();
}
