/** What the files of a folder can restore, and which of them a revision needs. It trusts their names. */
import { BackupError } from "../errors.ts";
import type { Gap, Identity, Segment, Snapshot, Span } from "./names.ts";

export type Files = Identity & {
  readonly dir: string;
  readonly snapshots: readonly Snapshot[];
  readonly segments: readonly Segment[];
  readonly gaps: readonly Gap[];
  /** The names of files of other backups. */
  readonly foreign: readonly string[];
};

/** Every revision from `first` to `last` can be restored. */
export type Range = { readonly first: number; readonly last: number; readonly fromMs: number; readonly toMs: number };

/** All lists are in ascending order. */
export type Catalog = Files & {
  readonly ranges: readonly Range[];
  /** Revisions after the oldest snapshot that are in no segment and in no recorded gap. */
  readonly missing: readonly Span[];
};

/** The snapshot, and then the changes of the segments up to `revision`. */
export type RestorePlan = {
  readonly dir: string;
  readonly revision: number;
  readonly snapshot: Snapshot;
  readonly segments: readonly Segment[];
};

export function catalogOf(files: Files): Catalog {
  const snapshots = files.snapshots.toSorted((a, b) => a.revision - b.revision || a.timeMs - b.timeMs);
  const segments = files.segments.toSorted((a, b) => a.sequence - b.sequence);
  const sorted = { ...files, snapshots, segments, gaps: files.gaps.toSorted((a, b) => a.after - b.after) };
  return { ...sorted, ranges: rangesOf(sorted), missing: missingIn(sorted) };
}

export function withoutFiles(catalog: Files, names: readonly string[]): Catalog {
  const isKept = ({ name }: { readonly name: string }): boolean => !names.includes(name);
  return catalogOf({
    ...catalog,
    snapshots: catalog.snapshots.filter(isKept),
    segments: catalog.segments.filter(isKept),
  });
}

/** @throws BackupError `NotRestorable`, with the reason. */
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
  return { dir: catalog.dir, revision, snapshot, segments: catalog.segments.filter(isNeeded) };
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
