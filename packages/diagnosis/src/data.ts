/** Checks the cluster's data: its alarms, its size and its old revisions. */
import { idToHex } from "@quorate/base";
import { hasLeader, labelOf, type MemberState, type Observations } from "./observations.ts";
import type { Problem, Step } from "./problem.ts";

/** A database counts as nearly full when it exceeds this fraction of its quota. */
export const NEARLY_FULL = 0.8;
const DISARM: Step = { text: "Allow writes again", command: ["alarm", "disarm"] };
/** Fewer leases than this explain no shortage of space or memory. */
const MANY_LEASES = 1_000;
const FIND_PREFIXES = "Space in the Keys view of the dashboard (`quorate ui`) shows the largest prefixes";

export function checkCorruption(cluster: Observations): Problem[] {
  const { alarms = [], members } = cluster;
  const ids = alarms.filter(({ type }) => type === "CORRUPT").map(({ memberId }) => memberId);
  const [id] = ids;
  if (id === undefined) return [];
  const problem = (what: string, ...advice: Step[]): Problem[] => [
    { code: "Corrupt", severity: "error", summary: `The CORRUPT alarm blocks all writes: ${what}`, advice },
  ];
  const damaged = members.find((member) => member.id === id);
  if (id === 0n || ids.length > 1 || (damaged !== undefined && members.length === 1))
    return problem("no majority agrees on the data", { text: "Restore every member from a snapshot" });
  // Do not advise removing the corrupt member yet. A removal needs a leader, and electing a leader may need the corrupt
  // member's vote.
  if (!hasLeader(cluster)) {
    const text = "Keep all data directories. When the cluster has a leader again, run this check again";
    return problem(`it names ${damaged === undefined ? idToHex(id) : labelOf(damaged)}`, { text });
  }
  if (damaged === undefined) return problem(`it names ${idToHex(id)}, which is no longer a member`, DISARM);
  const label = labelOf(damaged);
  return problem(
    `the data of ${label} differs from the others'`,
    { text: `Stop ${label} and move its data directory aside` },
    { text: "Remove it", command: ["member", "remove", idToHex(id)] },
    DISARM,
    { text: `Start ${label} with --join ENDPOINTS --replace. Keep the old directory until the cluster is healthy` },
  );
}

export function checkSpace({ alarms = [], members: all }: Observations): Problem[] {
  // A read replica ignores its quota.
  const members = all.filter(({ isReplica }) => !isReplica);
  const states = members.flatMap(({ state }) => state ?? []);
  const full = members.flatMap((member) => {
    const { dbSize = 0, quota = Number.POSITIVE_INFINITY } = member.state ?? {};
    return dbSize > quota * NEARLY_FULL ? [`${labelOf(member)} uses ${Math.round((100 * dbSize) / quota)}%`] : [];
  });
  const usage = full.length === 0 ? "" : `${full.join(", ")} of the quota`;
  const isAlarmed = alarms.some(({ type }) => type === "NOSPACE");
  if (!isAlarmed && full.length === 0) return [];
  const advice = [...leaseAdvice(states), ...spaceAdvice(states, isAlarmed)];
  if (!isAlarmed) return [{ code: "NearQuota", severity: "warning", summary: usage, advice }];
  const cause = usage || "a database reached its quota, or a disk was full";
  const summary = `The NOSPACE alarm blocks all writes except deletions: ${cause}`;
  return [{ code: "NoSpace", severity: "error", summary, advice }];
}

/** Points to the leases if there is about one for each key, or more. */
export function leaseAdvice(states: readonly MemberState[]): Step[] {
  const { keys = 0, leases = 0 } = states.find(({ counts }) => counts?.leases)?.counts ?? {};
  if (leases < Math.max(MANY_LEASES, keys / 2)) return [];
  const text =
    `There are ${leases} leases for ${keys} keys. A lease takes space until it expires or is revoked, and a ` +
    "compaction does not free it. Let the client share or revoke its leases. This lists them";
  return [{ text, command: ["lease", "list"] }];
}

/** A compaction cannot be undone, so the advice begins with whether it can help. */
function spaceAdvice(states: readonly MemberState[], isAlarmed: boolean): Step[] {
  const revision = Math.max(0, ...states.map((state) => state.revision));
  // A member that lags may not have seen the latest deletions.
  const hasNothingToDiscard = ({ compactRevision = 0, hasFewOldRevisions, revision: own }: MemberState): boolean =>
    compactRevision >= revision || (hasFewOldRevisions === true && own === revision);
  const release = [
    { text: "Release the free space", command: ["defrag", "--cluster"] },
    ...(isAlarmed ? [DISARM] : []),
    { text: "If that is not enough, delete keys and repeat, or raise --quota-backend-bytes on each member" },
  ];
  if (!states.some(hasNothingToDiscard)) return [...compactionAdvice(states, revision), ...release];
  const verdict = { text: "A compaction cannot help, because there are hardly any old revisions" };
  // After a compaction, or once the quota has been raised, no key has to go.
  if (!states.some(isFullOfKeys)) return [verdict, ...release];
  const text = `Raise --quota-backend-bytes on each member, or delete keys and run this check again. ${FIND_PREFIXES}`;
  const disarm = { ...DISARM, text: "Only after you have raised the quota, allow writes again" };
  return [verdict, { text }, ...(isAlarmed ? [disarm] : [])];
}

/** Whether the data in use nearly fills both the quota and the file, so that a defragmentation would free little. */
function isFullOfKeys({ dbSize, dbSizeInUse, quota = 0 }: MemberState): boolean {
  return dbSizeInUse >= NEARLY_FULL * Math.max(dbSize, quota);
}

function compactionAdvice(states: readonly MemberState[], revision: number): Step[] {
  const text = states.some(({ needsRetention }) => needsRetention)
    ? "A compaction will help, because most of the data is old revisions"
    : `A compaction frees only old revisions. If current keys fill the database, delete some first. ${FIND_PREFIXES}`;
  return [{ text }, { text: "Discard the old revisions", command: ["compact", `${revision}`, "--physical"] }];
}

export function checkRetention({ members }: Observations): Problem[] {
  if (!members.some(({ state, isReplica }) => state?.needsRetention && !isReplica)) return [];
  const summary = "The database is over half full, mostly with old revisions, and nothing compacts them";
  const text =
    "Restart the members one at a time with --auto-compaction-retention=1h to keep old revisions for an hour. " +
    "A compaction by hand helps only until the database has filled again";
  return [{ code: "NoRetention", severity: "warning", summary, advice: [{ text }] }];
}
