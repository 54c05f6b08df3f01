/**
 * Decides which marks go into the change log, and when. A mark says that the cluster was at a revision at a certain
 * time, which a restore by time needs.
 *
 * Writing each mark at once would be wrong: it could name a revision that is never saved, and that a restored cluster
 * later uses for another change. So a mark waits until the log has its revision. Of the marks of an idle cluster, only
 * the first, the last and one in each `IDLE_INTERVAL_MS` are written.
 */
import { assert } from "@quorate/base";
import type { Mark } from "../folder/block.ts";

/** The limit on marks that wait for the log. Further marks are dropped, so a restore to their times is not possible. */
const MAX_WAITING = 1_200;
/** An idle cluster gets a mark this often. */
export const IDLE_INTERVAL_MS = 5_000;

/** The marks to write. Once they are written, the log is current as of `newest`, which need not be among them. */
export type DueMarks<M> = { readonly marks: readonly Mark[]; readonly newest: M | undefined };

export class MarkQueue<M extends Mark = Mark> {
  /** The marks that `take` has not reached yet, oldest first. There are at most `MAX_WAITING`. */
  readonly #waiting: M[] = [];
  /** The last mark that `take` has returned for writing. */
  #written: Mark | undefined;
  /** The latest mark that was left out. It has the revision of `#written`, and is written when the revision changes. */
  #skipped: Mark | undefined;

  add(mark: M): void {
    if (this.#waiting.length < MAX_WAITING) this.#waiting.push(mark);
  }

  /** Returns the marks for a block that ends at `revision`. With `isFinal`, the newest mark is always included. */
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
