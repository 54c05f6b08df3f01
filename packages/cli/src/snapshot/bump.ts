/**
 * Decides by how much a restore raises the revision, so that it exceeds any that clients may have seen. By default the
 * clock decides. But the members of a cluster are restored at different times, and must agree. So they need the same
 * --bump-revision, and the current time then affects only the advice, and never causes an error. Does no I/O.
 */
import { startRevisionOf } from "@quorate/control";
import type { RestoreRequest } from "./command.ts";

export type Revisions = {
  /** The revision of the restored data. */
  readonly saved: number;
  /** The revision that the bump is added to. It is below `saved` if a compaction has removed the last rows. */
  readonly base: number;
  /** The highest revision that the cluster is known to have reached, including before earlier restores. */
  readonly highest: number;
  readonly nowMs: number;
  /** The flags that select the same data, if the source may have changed by the next member's restore. */
  readonly sameData?: string;
};

/** With a bump of 0, the revisions are kept. */
export type Bump = { readonly bump: number; readonly warning?: string };

/**
 * The suggested --bump-revision is derived from the clock, so it grows over time. But the operator must restore all
 * members with the same value. A suggestion therefore stays good for this long, and causes no warning.
 */
const ADVICE_LASTS_MS = 24 * 60 * 60_000;

/** @throws Error if the given bump is too small, or if several members have none. */
export function chooseBump(
  { bumpRevision, keepsRevisions, cluster }: Pick<RestoreRequest, "bumpRevision" | "keepsRevisions" | "cluster">,
  revisions: Revisions,
): Bump {
  const { saved, base, highest, nowMs, sameData } = revisions;
  const enough = startRevisionOf(highest, nowMs) - base;
  const flags = `--bump-revision ${enough} --mark-compacted`;
  const remedy = `give all members the same bump, such as ${flags}`;
  if (bumpRevision > 0) return checkGiven(bumpRevision, revisions, remedy);
  if (keepsRevisions) {
    const change = highest > saved ? `goes back from ${highest} to ${saved}` : "is not raised";
    const risk = "so clients that have seen a later one can miss changes";
    return { bump: 0, warning: `Warning: the revision ${change}, ${risk}. Restart them, or ${remedy}.` };
  }
  const members = cluster.initialCluster.size;
  if (members === 1) return { bump: enough };
  throw new Error(
    `a restore raises the revision, and all ${members} members must agree on it. ` +
      "Restore this member and all the others with these same flags, and use them for this recovery only:\n" +
      `  ${sameData === undefined ? flags : `${sameData} ${flags}`}\n` +
      "To keep the revisions instead, which is safe only if no client has seen a later one, add --keep-revisions.",
  );
}

function checkGiven(bump: number, { base, highest, nowMs }: Revisions, remedy: string): Bump {
  if (base + bump <= highest)
    throw new Error(
      `--bump-revision ${bump} is too small: it gives revision ${base + bump}, but the cluster has reached revision ` +
        `${highest}, so resumed watches would hang; ${remedy}`,
    );
  if (base + bump >= startRevisionOf(0, nowMs - ADVICE_LASTS_MS)) return { bump };
  // An earlier recovery has taken its revision from the clock, so clients have seen revisions far above `highest`.
  const cause = "If the cluster has been restored or forced since this data was saved";
  return { bump, warning: `${cause}, this bump is too small: ${remedy}.` };
}
