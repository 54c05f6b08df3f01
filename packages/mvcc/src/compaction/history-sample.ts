/** Estimates how much of a store a compaction would remove, from the rows of a few revisions. */
import { mainOf } from "../rows/revision.ts";
import { RowWalk, revisionsOfRow } from "../rows/row-walk.ts";
import type { Store } from "../store.ts";

/** The estimated bytes written since the last compaction, split into old revisions and the keys' current values. */
export type HistoryEstimate = { readonly obsoleteBytes: number; readonly currentBytes: number };

const SAMPLES = 256;
const SAMPLES_PER_STEP = 16;
const MAX_ROWS_PER_REVISION = 128;
const MAX_STEP_BYTES = 256 * 1024;
/**
 * The distance between samples, as a fraction of all revisions. Multiples of the golden ratio spread evenly, and do not
 * line up with a periodic workload.
 */
const STRIDE = (Math.sqrt(5) - 1) / 2;

export class HistorySample {
  #taken = 0;
  #obsoleteBytes = 0;
  #currentBytes = 0;

  /**
   * Samples a few more revisions. Returns the estimate once all samples are taken, and undefined until then.
   * @throws if a row is damaged.
   */
  step(store: Store): HistoryEstimate | undefined {
    const first = Math.max(1, store.compactRev) + 1;
    const revisions = store.currentRev + 1 - first;
    const end = Math.min(SAMPLES, this.#taken + SAMPLES_PER_STEP);
    for (let bytes = 0; this.#taken < end && bytes < MAX_STEP_BYTES; this.#taken++)
      bytes += this.#read(store, first + Math.floor(((this.#taken * STRIDE) % 1) * revisions));
    if (this.#taken < SAMPLES) return undefined;
    const scale = revisions / SAMPLES;
    return { obsoleteBytes: this.#obsoleteBytes * scale, currentBytes: this.#currentBytes * scale };
  }

  /** Counts each row of one revision as current or obsolete. Returns the number of bytes read. */
  #read({ backend, index }: Store, revision: number): number {
    let bytes = 0;
    new RowWalk(backend, revision, revision).step(MAX_ROWS_PER_REVISION, (key, row) => {
      const latest = revisionsOfRow(index, row);
      const size = key.length + row.length;
      if (latest !== undefined && latest.version > 0 && latest.modMain === mainOf(key)) this.#currentBytes += size;
      else this.#obsoleteBytes += size;
      bytes += size;
    });
    return bytes;
  }
}
