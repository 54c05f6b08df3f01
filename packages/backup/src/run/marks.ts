/**
 * Decides which marks go into the change log, and when. A mark records which revision the cluster had at a certain
 * time. A point-in-time restore uses the marks to find its revision.
 *
 * A mark is written only once the log contains the mark's revision. Otherwise the cluster could be lost before that
 * revision is saved. The restored cluster would reuse the revision number, and the mark would refer to the wrong
 * change.
 *
 * While the cluster is idle, all marks have the same revision. The log then gets only the first mark, the last mark,
 * and one mark every `IDLE_INTERVAL_MS`.
 */
import { assert } from "@quorate/base";
import type { Mark } from "../folder/block.ts";

/**
 * The limit on queued marks (timed readings of the cluster's revision). Further marks are dropped, so a restore to
 * their times is not possible.
 */
const MAX_WAITING = 1_200;
/** While the cluster's revision does not change, it is recorded in the change log only this often. */
export const IDLE_INTERVAL_MS = 5_000;

/**
 * `marks` must be written now. `newest` is the latest mark whose revision is in the log. If `newest` only repeats the
 * revision of a recent mark, `marks` does not include it.
 */
export type DueMarks<M> = { readonly marks: readonly Mark[]; readonly newest: M | undefined };

export class MarkQueue<M extends Mark = Mark> {
  /** Readings of the cluster's revision that wait until the log has that revision, oldest first. */
  readonly #waiting: M[] = [];
  /** The last mark that `take` has returned for writing. */
  #written: Mark | undefined;
  /**
   * The latest mark that was skipped for having the same revision as `#written`. When the revision changes, this mark
   * is written after all, to record how long the cluster stayed idle.
   */
  #skipped: Mark | undefined;

  add(mark: M): void {
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push(mark);
  }

  /**
   * Dequeues the marks (timed readings of the cluster's revision) up to `revision`, and returns those to write. Marks
   * that repeat a revision are thinned out, but with `isFinal` the newest is always included.
   */
  take(revision: number, isFinal: boolean): DueMarks<M> {
    const reached = this.#waiting.splice(0, this.#waiting.findLastIndex((mark) => mark.revision <= revision) + 1);
    const marks: Mark[] = [];
    for (const mark of reached) {
      const written = this.#written;
      const isIdle = mark.revision === written?.revision;
      if (!isIdle && this.#skipped !== undefined) marks.push(this.#skipped);
      this.#skipped = isIdle && Math.abs(mark.sentMs - written.sentMs) < IDLE_INTERVAL_MS ? mark : undefined;
      if (this.#skipped !== undefined) continue;
      marks.push(mark);
      this.#written = mark;
    }
    if (this.#skipped !== undefined && (isFinal || revision > this.#skipped.revision)) {
      marks.push(this.#skipped);
      assert(this.#skipped.revision === this.#written?.revision, "only a mark that repeats a revision is left out");
      [this.#written, this.#skipped] = [this.#skipped, undefined];
    }
    return { marks, newest: reached.at(-1) };
  }
}
