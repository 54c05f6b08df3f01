/** Builds the notes that tell the user how a restored member differs from the original cluster. Does no I/O. */
import { type AuthState, formatTime, type RestorePlan, type Snapshot } from "@quorate/backup";
import { type Contents, describeAuth, describeSize } from "../../snapshot/contents.ts";
import { describeCompaction, type HistorySizes } from "./history.ts";

export type MemberOptions = {
  readonly keepHistory: boolean;
  readonly unknownTtl: number;
  readonly bumpRevision: number;
};

export type MemberReport = {
  readonly plan: RestorePlan;
  /** All snapshots that have the same revision as `plan.snapshot`, oldest first. */
  readonly peers: readonly Snapshot[];
  /** The value of --time. */
  readonly timeMs: number | undefined;
  /** The --history flag to append to suggested commands, or "" if they need no such flag. */
  readonly seriesFlag: string;
  readonly contents: Contents;
  /** The snapshot that follows `plan.snapshot`, with its auth state. */
  readonly next: { readonly snapshot: Snapshot; readonly auth: AuthState | undefined } | undefined;
  readonly sizes: HistorySizes;
  readonly isCompacted: boolean;
  readonly options: MemberOptions;
};

type Selection = Pick<MemberReport, "plan" | "timeMs" | "seriesFlag"> & { readonly nextSnapshot: Snapshot | undefined };

export function notesOf(
  report: MemberReport,
  made: { readonly sizeBytes: number; readonly members: number },
): string[] {
  const { plan, contents } = report;
  const version =
    contents.clusterVersion === undefined ? "" : ` So is the cluster version, ${contents.clusterVersion}.`;
  return [
    `${describeAuth(contents.isAuthEnabled)} ` +
      `Users and roles are as of the snapshot of ${formatTime(plan.snapshot.timeMs)}.${version}`,
    ...laterAuth(report),
    ...earlierAuth(report),
    "Leases start their TTL again. Those without keys are as of that snapshot, also if they have ended since.",
    ...history(report),
    describeSize(made.sizeBytes, savedBytes(report)),
    made.members > 1
      ? `Restore every other member with ${sameFlags(report)}.`
      : `To restore this state for a cluster of several members, give each of them ${sameFlags(report)}.`,
  ];
}

/**
 * Warns if the auth state differs in the next snapshot. Auth changes do not create a revision, so the change may have
 * happened before the restored revision.
 */
function laterAuth({ contents, next }: MemberReport): string[] {
  if (next?.auth === undefined) return [];
  const { enabled: isAuthEnabled, revision: authRevision } = next.auth;
  if (isAuthEnabled === contents.isAuthEnabled && BigInt(authRevision) === contents.authRevision) return [];
  const state = isAuthEnabled ? "enabled" : "disabled";
  const change = isAuthEnabled === contents.isAuthEnabled ? "users or roles were changed" : `auth was ${state}`;
  const { timeMs, revision } = next.snapshot;
  return [
    `Warning: ${change} before the next snapshot, of ${formatTime(timeMs)} and revision ${revision}. ` +
      "That change is not restored, and may be older than the restored keys.",
  ];
}

function earlierAuth({ plan, peers, timeMs }: MemberReport): string[] {
  if (timeMs !== undefined || peers.length < 2 || plan.snapshot.revision !== plan.revision) return [];
  return [
    `That is the last of ${peers.length} snapshots with revision ${plan.revision}. ` +
      `For earlier users and roles, give a --time after ${formatTime(peers[0]!.timeMs)}.`,
  ];
}

function history({ plan, sizes, isCompacted, options }: MemberReport): string[] {
  if (options.bumpRevision > 0) return [];
  if (isCompacted) return [describeCompaction(sizes, plan.revision)];
  return sizes.changeBytes === 0 ? [] : ["Compactions since that snapshot are not repeated."];
}

function savedBytes({ plan: { snapshot }, sizes, isCompacted }: MemberReport): number {
  return isCompacted ? Math.max(snapshot.bytes, sizes.currentBytes) : snapshot.bytes + sizes.changeBytes;
}

/**
 * Returns the flags that restore the same state on the other members. All members must start from the same snapshot.
 * Usually --revision is enough: it selects the last snapshot at or before the revision. But --time can select an
 * earlier snapshot. If that may have happened, the other members need the same --time.
 */
export function sameDataFlags({ plan, timeMs, seriesFlag, nextSnapshot }: Selection): string {
  const needsTime = timeMs !== undefined && (nextSnapshot === undefined || nextSnapshot.revision <= plan.revision);
  return `${needsTime ? `--time ${formatTime(timeMs)}` : `--revision ${plan.revision}`}${seriesFlag}`;
}

function sameFlags(report: MemberReport): string {
  const { keepHistory, bumpRevision } = report.options;
  const keep = keepHistory ? " --keep-history" : "";
  const revisions =
    bumpRevision > 0 ? ` --bump-revision ${bumpRevision} --mark-compacted${keep}` : keep || " --keep-revisions";
  return `${sameDataFlags({ ...report, nextSnapshot: report.next?.snapshot })}${revisions}`;
}
