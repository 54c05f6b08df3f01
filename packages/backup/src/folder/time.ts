/**
 * Maps a time to a revision. etcd's revisions have no timestamps, so all times come from the backup's clock. These
 * times give two bounds for the revision at a time T:
 *
 * - Lower bound: if the backup received a change before T, the cluster had committed that change before T.
 * - Upper bound: if the backup sent a linearizable read after T, the result includes every change committed before T.
 */
import { BackupError } from "../errors.ts";
import type { Block, Mark } from "./block.ts";
import type { Catalog } from "./catalog.ts";
import type { Segment } from "./names.ts";

/**
 * `revision` includes no change from after the requested time. If `isExact` is false, it may lack changes from the two
 * seconds before that time.
 */
export type RevisionAtTime = { readonly revision: number; readonly isExact: boolean };
export type Period = { readonly fromMs: number; readonly toMs: number };

const TOLERANCE_MS = 2_000;
/**
 * While the cluster responds, the backup records the cluster's revision in the change log at least this often. After a
 * longer silence, the backup starts a new segment file.
 */
export const MAX_SILENCE_MS = 15_000;

/**
 * Finds the revision at a given time from the blocks of the change log. If the caller leaves out blocks, `result` may
 * throw, but never returns a wrong revision.
 */
export class TimeBounds {
  readonly #timeMs: number;
  #atLeast = 0;
  #before: Mark | undefined;
  #after: Mark | undefined;

  constructor(timeMs: number) {
    this.#timeMs = timeMs;
  }

  /** Blocks must be added in the order of the log. */
  add({ changes, marks }: Block): void {
    for (const { revision, receivedMs } of [...changes, ...marks])
      if (receivedMs < this.#timeMs) this.#atLeast = Math.max(this.#atLeast, revision);
    for (const mark of marks) {
      if (mark.receivedMs < this.#timeMs) this.#before = mark;
      else if (mark.sentMs > this.#timeMs) this.#after ??= mark;
    }
  }

  /**
   * @throws BackupError `UnknownTime`, with the reason.
   */
  result(): RevisionAtTime {
    const [revision, before, after] = [this.#atLeast, this.#before, this.#after];
    if (after !== undefined && revision > after.revision) {
      const between = `between revisions ${after.revision} and ${revision}`;
      throw this.#unknown(`the clock of the backup's host was set back, so that time occurred twice, ${between}`);
    }
    if (revision === after?.revision) return { revision, isExact: true };
    if (before !== undefined && this.#timeMs - before.sentMs <= TOLERANCE_MS) return { revision, isExact: false };
    if (before === undefined)
      throw this.#unknown(after === undefined ? "the backup has no times" : `the backup begins with ${shown(after)}`);
    if (after === undefined) throw this.#unknown(`the backup last saw the cluster at ${shown(before)}`);
    throw this.#unknown(
      `the backup was stopped, cut off or behind then; it saw ${shown(before)}, and next ${shown(after)}`,
    );
  }

  #unknown(reason: string): BackupError {
    return new BackupError("UnknownTime", `the revision at ${formatTime(this.#timeMs)} is not known: ${reason}`);
  }
}

/**
 * Returns the segments that contain `timeMs`, and their neighbours. If the clock was set back, such segments can be in
 * several parts of the log.
 */
export function segmentsAround({ segments }: Catalog, timeMs: number): Segment[] {
  const isNear = (index: number): boolean =>
    (segments[index - 1]?.fromMs ?? 0) <= timeMs && timeMs <= (segments[index + 1]?.toMs ?? Number.POSITIVE_INFINITY);
  const contains = ({ fromMs, toMs }: Segment): boolean => fromMs <= timeMs && timeMs <= toMs;
  return segments.filter((segment, index) => contains(segment) || isNear(index));
}

/**
 * Returns the periods within the restorable ranges in which the backup had no contact with the cluster. The times of
 * changes in those periods are unknown.
 */
export function unobservedPeriods({ segments, ranges }: Catalog): Period[] {
  return segments
    .slice(1)
    .map(({ fromMs }, index) => ({ fromMs: segments[index]!.toMs, toMs: fromMs }))
    .filter(({ fromMs, toMs }) => toMs - fromMs > MAX_SILENCE_MS)
    .filter(({ fromMs, toMs }) => ranges.some((range) => range.fromMs <= fromMs && toMs <= range.toMs));
}

export function formatTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

function shown({ revision, receivedMs }: Mark): string {
  return `revision ${revision} (${formatTime(receivedMs)})`;
}
