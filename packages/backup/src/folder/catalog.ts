/** Computes which revisions a backup folder can restore, and from which files. It relies only on the file names. */
import type { SavedHistory } from "@quorate/control";
import type { Cipher } from "../age/node-keys.ts";
import { BackupError } from "../errors.ts";
import type { Store } from "../store/store.ts";
import type { Gap, Identity, Segment, Snapshot, Span } from "./names.ts";

/** The store that holds a backup's files, and the cipher to decrypt them. */
export type Access = { readonly store: Store; readonly decrypt?: Cipher | undefined };

export type Files = Identity & {
  /** The path or URL, for messages. */
  readonly dir: string;
  readonly access: Access;
  readonly snapshots: readonly Snapshot[];
  readonly segments: readonly Segment[];
  readonly gaps: readonly Gap[];
  /** The names of the files in this folder that belong to other backups. */
  readonly foreign: readonly string[];
};

/** Every revision from `first` to `last` can be restored. */
export type Range = { readonly first: number; readonly last: number; readonly fromMs: number; readonly toMs: number };

/** The backup files of one cluster, and the revisions that they can restore. All lists are in ascending order. */
export type Catalog = Files &
  SavedHistory & {
    readonly ranges: readonly Range[];
    /** Revisions after the oldest snapshot whose log files are lost. This excludes `gaps`, which were never saved. */
    readonly missing: readonly Span[];
  };

/** A restore loads `snapshot`, and then applies the changes in `segments` up to `revision`. */
export type RestorePlan = {
  readonly dir: string;
  readonly access: Access;
  readonly revision: number;
  readonly snapshot: Snapshot;
  readonly segments: readonly Segment[];
};

export function catalogOf(files: Files): Catalog {
  const snapshots = files.snapshots.toSorted((a, b) => a.revision - b.revision || a.timeMs - b.timeMs);
  const segments = logOf(files.segments);
  const sorted = { ...files, snapshots, segments, gaps: files.gaps.toSorted((a, b) => a.after - b.after) };
  return {
    ...sorted,
    ranges: rangesOf(sorted),
    missing: missingIn(sorted),
    firstRevision: snapshots[0]?.revision,
    lastRevision: Math.max(snapshots.at(-1)?.revision ?? 0, segments.at(-1)?.last ?? 0, sorted.gaps.at(-1)?.last ?? 0),
    firstSavedMs: Math.min(snapshots[0]?.timeMs ?? Infinity, segments[0]?.fromMs ?? Infinity),
    answeredMs: segments.at(-1)?.toMs ?? 0,
  };
}

/**
 * Sorts the segments, and drops the redundant ones. The remaining segments can still overlap if an upload's response
 * was lost or a second writer was running. An overlap is harmless, because both segments hold the same changes there.
 */
function logOf(segments: readonly Segment[]): Segment[] {
  const finished = new Map(segments.filter(({ isOpen }) => !isOpen).map((segment) => [segment.sequence, segment]));
  const isReplaced = (segment: Segment): boolean => {
    const other = finished.get(segment.sequence);
    return segment.isOpen && other !== undefined && covers(other, segment);
  };
  const log: Segment[] = [];
  const sorted = segments.toSorted(
    (a, b) => a.after - b.after || a.sequence - b.sequence || a.last - b.last || a.fromMs - b.fromMs,
  );
  for (const segment of sorted) if (!isReplaced(segment) && segment.last >= (log.at(-1)?.last ?? 0)) log.push(segment);
  return log;
}

/** Returns true if `finished` is the completed version of the log segment `open`, and has all its revisions. */
export function covers(finished: Segment, open: Segment): boolean {
  return finished.sequence === open.sequence && finished.after <= open.after && open.last <= finished.last;
}

export function needsIdentity(dir: string): BackupError {
  return new BackupError("BadKey", `${dir} is encrypted: an identity file with its private key is needed`);
}

export function withoutFiles(catalog: Files, names: readonly string[]): Catalog {
  const removed = new Set(names);
  const isKept = ({ name }: { readonly name: string }): boolean => !removed.has(name);
  return catalogOf({
    ...catalog,
    snapshots: catalog.snapshots.filter(isKept),
    segments: catalog.segments.filter(isKept),
  });
}

/**
 * Selects the snapshot and the segments that restore `revision`.
 * @throws BackupError `NotRestorable`, with the reason.
 */
export function planRestore(catalog: Catalog, revision: number): RestorePlan {
  const snapshot = catalog.snapshots.findLast((one) => one.revision <= revision);
  if (snapshot === undefined || !catalog.ranges.some(({ first, last }) => first <= revision && revision <= last)) {
    const ranges = catalog.ranges.map(({ first, last }) => describeSpan({ after: first - 1, last })).join(", ");
    const others = ranges === "" ? "" : `\n${catalog.dir} can restore ${ranges}.`;
    throw new BackupError(
      "NotRestorable",
      `cannot restore revision ${revision}: ${whyNot(catalog, revision)}${others}`,
    );
  }
  const isNeeded = ({ after, last }: Segment): boolean => Math.max(after, snapshot.revision) < Math.min(last, revision);
  return { dir: catalog.dir, access: catalog.access, revision, snapshot, segments: catalog.segments.filter(isNeeded) };
}

export function describeSpan({ after, last }: Span): string {
  return last === after + 1 ? `revision ${last}` : `revisions ${after + 1} to ${last}`;
}

function whyNot({ dir, snapshots, ranges, gaps, missing }: Catalog, revision: number): string {
  if (snapshots.length === 0) return `${dir} has no snapshot`;
  const end = ranges.findLast(({ last }) => last < revision)?.last;
  if (end === undefined) return "it is before the oldest snapshot";
  const isNext = ({ after, last }: Span): boolean => after <= end && end < last;
  const [gap, hole] = [gaps.find(isNext), missing.find(isNext)];
  if (gap !== undefined)
    return `the cluster compacted ${describeSpan(gap)} before the backup could save them, or could not send them`;
  return hole === undefined ? "it is after the last saved one" : `the file with ${describeSpan(hole)} is missing`;
}

function rangesOf({ snapshots, segments }: Files): Range[] {
  const ranges: Range[] = [];
  let next = 0;
  for (const { revision, timeMs } of snapshots) {
    const previous = ranges.at(-1);
    const isInPrevious = previous !== undefined && revision <= previous.last;
    let range = isInPrevious ? ranges.pop()! : { first: revision, last: revision, fromMs: timeMs, toMs: timeMs };
    for (let segment = segments[next]; segment !== undefined && segment.after <= range.last; segment = segments[++next])
      if (segment.last >= range.last)
        range = { ...range, last: segment.last, toMs: Math.max(range.toMs, segment.toMs) };
    ranges.push({ ...range, toMs: Math.max(range.toMs, timeMs) });
  }
  return ranges;
}

function missingIn({ snapshots, segments, gaps }: Files): Span[] {
  const points = snapshots.map(({ revision }) => ({ after: revision, last: revision }));
  const missing: Span[] = [];
  let covered = snapshots[0]?.revision ?? Number.POSITIVE_INFINITY;
  for (const { after, last } of [...segments, ...gaps, ...points].sort((a, b) => a.after - b.after)) {
    if (after > covered) missing.push({ after: covered, last: after });
    covered = Math.max(covered, last);
  }
  return missing;
}
