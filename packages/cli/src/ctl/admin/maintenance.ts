/** `alarm`, `compact` and `defrag`. */
import { formatBytes, idToHex, messageOf } from "@quorate/base";
import type { Alarm, Client, Member } from "@quorate/client";
import { type Command, type Context, command } from "../command.ts";
import { Failure, failureOf, hasCode } from "../failure.ts";
import type { Output } from "../output.ts";
import { toggle, whole } from "../values.ts";
import { givenUrls, type Located, locate, memberLabel, statusAt } from "./members.ts";

const PROGRESS_TICK_MS = 250;

export const alarm: Command = {
  name: "alarm",
  summary: "list and disarm alarms",
  commands: [
    command({
      name: "list",
      aliases: ["ls"],
      summary: "list the active alarms",
      async run({ connect, out }) {
        const db = await connect();
        await printAlarms(out, db, await db.maintenance.alarms());
      },
    }),
    command({
      name: "disarm",
      summary: "disarm all alarms",
      about: "Disarms all alarms, and prints them. Remove their causes first: `quorate status` says how.",
      async run({ connect, out }) {
        const db = await connect();
        const alarms = await db.maintenance.alarms();
        for (const one of alarms) await db.maintenance.disarm(one);
        await printAlarms(out, db, alarms);
      },
    }),
  ],
};

async function printAlarms(out: Output, db: Client, alarms: readonly Alarm[]): Promise<void> {
  if (out.isJson) return out.json({ alarms });
  if (alarms.length === 0) return out.isTerminal ? out.note("There are no alarms.") : undefined;
  const members = await db.cluster.members({ serializable: true });
  const nameOf = (memberId: bigint): string => members.find(({ id }) => id === memberId)?.name || "-";
  const rows = alarms.map(({ type, memberId }) => [type, idToHex(memberId), nameOf(memberId)]);
  out.table(["ALARM", "ID", "NAME"], rows);
}

export const compact: Command = command({
  name: "compact",
  aliases: ["compaction"],
  summary: "discard old revisions",
  about: "Discards the old revisions before the given one. `quorate status` shows the current one.",
  args: "<revision>",
  flags: { physical: toggle("wait until the old revisions are removed from the database") },
  async run(context, [given = ""], { physical }) {
    const revision = whole(given, "the revision");
    await compactTo(context, revision, physical).catch((error: unknown) => {
      throw hasCode(error, "Compacted") ? new Failure(`revision ${revision} has been compacted already`) : error;
    });
    context.out.result({ revision }, `compacted revision ${revision}`);
  },
});

export async function compactTo(
  { connect, out, timeoutMs }: Context,
  revision: number,
  physical: boolean,
): Promise<void> {
  const db = await connect();
  // A physical compaction has no timeout by default, so it could hang without a quorum. Check for a quorum first, with
  // a call that does time out.
  if (physical) await db.cluster.members();
  const options = physical ? { physical, timeoutMs: timeoutMs ?? Number.POSITIVE_INFINITY } : {};
  await withProgress(out, "compacting", db.compact(revision, options));
}

export const defrag: Command = command({
  name: "defrag",
  summary: "release free space",
  about:
    "Shrinks the database files of the members at the endpoints: one at a time, and the leader last. " +
    "It skips learners, and has no time limit without --command-timeout. A member of etcd serves no requests meanwhile.",
  flags: { cluster: toggle("all members; read replicas come after the leader, and are skipped if they fail") },
  async run(context, _, { cluster }) {
    const { out } = context;
    const db = await context.connect();
    const members = await db.cluster.members({ serializable: true });
    const found = await Promise.allSettled(
      cluster
        ? members.filter(({ isReplica }) => !isReplica).map((member) => locate(db, member))
        : givenUrls(db).map(async (url) => ({ url, status: await statusAt(db, url) })),
    );
    const reached = found.flatMap((result) => (result.status === "fulfilled" ? [result.value] : []));
    const targets = [...new Map(reached.map((target) => [target.status.memberId, target])).values()];
    const rank = ({ status }: Located): number => Number(status.leader === status.memberId);
    // Stop at the first failure. That member may still be busy, and blocking a second member could lose the quorum.
    for (const target of targets.sort((a, b) => rank(a) - rank(b))) {
      const name = members.find(({ id }) => id === target.status.memberId)?.name || target.url;
      if (target.status.isLearner && !target.status.isReplica)
        out.note(`Skipped ${name}: a learner refuses to defragment.`);
      else await defragment(context, db, target, name);
    }
    for (const member of members) if (cluster && member.isReplica) await defragmentReplica(context, db, member);
    const failures = found.flatMap((result) => (result.status === "rejected" ? [failureOf(result.reason)] : []));
    if (failures.length > 0)
      throw new Failure(
        `not defragmented: ${failures.map(({ message }) => message).join("; ")}`,
        failures[0]!.exitCode,
      );
  },
});

/** Defragments a read replica. A failure only prints a note, because the cluster does not depend on replicas. */
async function defragmentReplica(context: Context, db: Client, replica: Member): Promise<void> {
  try {
    await defragment(context, db, await locate(db, replica), replica.name);
  } catch (error) {
    context.out.note(`Skipped the read replica ${memberLabel(replica)}: ${messageOf(error)}`);
  }
}

async function defragment({ out, timeoutMs }: Context, db: Client, target: Located, name: string): Promise<void> {
  const { url: endpoint, status } = target;
  await withProgress(out, `defragmenting ${name}`, db.maintenance.defragment(endpoint, { timeoutMs }));
  const { dbSize } = await statusAt(db, endpoint);
  out.result(
    { id: status.memberId, name, endpoint, dbSizeBefore: status.dbSize, dbSize },
    `Defragmented ${name}: ${formatBytes(status.dbSize)} -> ${formatBytes(dbSize)}`,
  );
}

/** Members report no progress, so this shows the elapsed time. */
function withProgress<T>(out: Output, what: string, work: Promise<T>): Promise<T> {
  const startMs = Date.now();
  const timer = setInterval(
    () => out.progress(`${what}: ${Math.floor((Date.now() - startMs) / 1000)} s`),
    PROGRESS_TICK_MS,
  );
  return work.finally(() => clearInterval(timer));
}
