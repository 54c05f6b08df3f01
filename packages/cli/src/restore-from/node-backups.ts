/** Implements the two calls of the server's `BackupPort` with the code of `quorate backup restore`. */
import { type Catalog, formatTime, needsIdentity, openAccess, openBackups, scanHistories } from "@quorate/backup";
import { UNKNOWN_TTL_SECONDS } from "@quorate/client";
import { sourceOf } from "@quorate/control";
import type { BackupAccess, ClusterPlan, MemberRestore } from "@quorate/server";
import { restoreMember } from "../backup/restore/node-member.ts";
import { Source } from "../backup/restore/node-source.ts";
import { Output } from "../ctl/output.ts";
import { formatAge } from "./age.ts";
import { type BackupPoint, choosePoint } from "./choose-point.ts";

export type Log = (level: "info" | "warn", line: string) => void;
type Ids = Pick<ClusterPlan, "id" | "clusterId">;

export async function findLatest(
  { location, identityFile, history }: BackupAccess,
  log: Log,
): Promise<BackupPoint | undefined> {
  const access = await openAccess(location, { identityFile });
  const scans = await scanHistories(access);
  const histories = scans.map(({ catalog }) => catalog);
  const point = choosePoint(histories, (line) => log("warn", line), history);
  const chosen = scans.find(({ catalog }) => catalog.history === point?.history);
  // Fail if a file is damaged. The restore would otherwise stop before that file, and silently lose all later writes.
  if (chosen?.damage[0] !== undefined) throw chosen.damage[0];
  if (chosen?.catalog.recipients !== undefined && access.decrypt === undefined)
    throw new Error(`${needsIdentity(location).message}; give it as --restore-identity`);
  return point;
}

export async function restorePlan(request: MemberRestore, log: Log): Promise<Ids> {
  const { location, identityFile, plan, cluster, dataDir } = request;
  const histories = await openBackups(location, { identityFile });
  const observation = sourceOf(plan.history, histories, Date.now());
  const catalog = histories.find(({ history }) => history === plan.history);
  const snapshot = catalog?.snapshots.find(({ name }) => name === plan.snapshot);
  if (catalog === undefined || snapshot === undefined) throw new Error(`${location} lacks ${plan.snapshot}`);
  const out = loggedOutput(log);
  // Ignore backup files that were saved after the members chose what to restore. Otherwise members that read the backup
  // at different times could restore different users and lease TTLs.
  const source = Source.pinned(catalog, snapshot, { revision: plan.revision, observation }, out);
  const savedMs = savedMsOf(catalog, source);
  log("warn", `restoring the state of ${formatTime(savedMs)}, which is ${formatAge(savedMs, Date.now())} old`);
  const member = { file: "", savedMs, dataDir, walDir: undefined, cluster, skipHashCheck: false };
  const options = { keepHistory: false, unknownTtl: UNKNOWN_TTL_SECONDS };
  const bumpRevision = plan.startRevision - plan.revision;
  const { id, clusterId } = (await restoreMember(source, { ...member, ...options, bumpRevision }, out)).plan;
  return { id, clusterId };
}

/**
 * Returns the last time at which the backup saw the cluster at the restored revision. If the backup has saved later
 * revisions meanwhile, it returns the end time of the file that holds the restored revision.
 */
function savedMsOf({ ranges }: Catalog, { plan }: Source): number {
  return (ranges.findLast(({ last }) => last === plan.revision) ?? plan.segments.at(-1))?.toMs ?? plan.snapshot.timeMs;
}

/**
 * Sends a restore's progress and warnings to the member's log. Other notes are dropped, because they are advice for an
 * operator who runs the restore by hand.
 */
function loggedOutput(log: Log): Pick<Output, "progress" | "note" | "result"> {
  const write = (text: unknown): void => log("info", String(text).trim());
  const sink = { isTerminal: false, columns: 0, write, flush: () => Promise.resolve() };
  const out = new Output(sink, sink, { format: "simple", isHex: false, now: () => performance.now() });
  return {
    progress: (message) => out.progress(message),
    note: (message) => (message.startsWith("Warning") ? log("warn", message) : undefined),
    result() {},
  };
}
