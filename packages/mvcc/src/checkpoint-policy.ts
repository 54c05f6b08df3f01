/**
 * Decides when a store's next checkpoint is due. Writing one costs time in proportion to the index, so one is due when
 * the changes since the last one are a fixed share of that: the cost per write stays constant as the store grows.
 */
import type { Store } from "./store.ts";

/** Replaying a row takes about as long as reading this many bytes. */
const ROW_COST_BYTES = 1024;
/** On an idle member, replay may cost this share of the index's size; on a busy one that many times more. */
const IDLE_SHARE = 1 / 4;
const BUSY_FACTOR = 16;
/** A checkpoint this many times the size of the index is replaced: a start would load all of it. */
const SHRUNK_FACTOR = 2;

type Position = {
  readonly revision: number;
  readonly finishedCompactRev: number;
  readonly changes: number;
  readonly indexBytes: number;
};

export class CheckpointPolicy {
  readonly #store: Store;
  readonly #minReplayBytes: number;
  #saved: Position;
  #revisionAtLastPoll = -1;

  /** @param minReplayBytes less replay than this is not worth a checkpoint. */
  constructor(store: Store, minReplayBytes: number) {
    const { revision, finishedCompactRev } = store.openedWith;
    this.#store = store;
    this.#minReplayBytes = minReplayBytes;
    this.#saved = { revision, finishedCompactRev, changes: 0, indexBytes: this.#indexBytes };
  }

  /** Polled at regular intervals. @param backendBytes in use by all rows. */
  isDue(backendBytes: number): boolean {
    const { index, currentRev, compactRev } = this.#store;
    const isIdle = currentRev === this.#revisionAtLastPoll;
    this.#revisionAtLastPoll = currentRev;
    const saved = this.#saved;
    if (saved.revision >= 0 && saved.indexBytes > SHRUNK_FACTOR * this.#indexBytes) return true;
    const idleLimit = this.#idleLimit;
    const changed = this.#replayBytes(index.changes - saved.changes, backendBytes);
    // After a compaction beyond the checkpoint a start reads every row. That alone does not pay for a new one.
    const isUnusable = saved.revision >= 0 && compactRev > saved.revision;
    const atStart = isUnusable ? Math.max(changed, this.#replayBytes(index.size, backendBytes)) : changed;
    return changed >= idleLimit && (isIdle || atStart >= idleLimit * BUSY_FACTOR);
  }

  isDueAtShutdown(backendBytes: number): boolean {
    return this.#isDueBeforeLoad(backendBytes, this.#minReplayBytes);
  }

  /** Whether a snapshot should wait for a new checkpoint. Otherwise it takes the last one along, if there is one. */
  isDueForSnapshot(backendBytes: number): boolean {
    return this.#isDueBeforeLoad(backendBytes, this.#idleLimit);
  }

  #isDueBeforeLoad(backendBytes: number, maxReplayBytes: number): boolean {
    const { index, compactRev, finishedCompactRev } = this.#store;
    const saved = this.#saved;
    const isOutdated = compactRev > saved.revision || finishedCompactRev > saved.finishedCompactRev;
    if (saved.revision >= 0 && isOutdated) return true;
    return this.#replayBytes(index.changes - saved.changes, backendBytes) >= maxReplayBytes;
  }

  /** Call when a checkpoint begins. Returns a function to call once it is published. */
  begin(): () => void {
    const { currentRev: revision, finishedCompactRev, index } = this.#store;
    const position = { revision, finishedCompactRev, changes: index.changes, indexBytes: this.#indexBytes };
    return () => {
      this.#saved = position;
    };
  }

  get #idleLimit(): number {
    return Math.max(this.#minReplayBytes, this.#indexBytes * IDLE_SHARE);
  }

  get #indexBytes(): number {
    const { allocatedBytes, freeBytes } = this.#store.index;
    return allocatedBytes - freeBytes;
  }

  /** Estimates the work of a start that reads this many rows. */
  #replayBytes(rows: number, backendBytes: number): number {
    return rows * ROW_COST_BYTES + backendBytes * Math.min(1, rows / Math.max(1, this.#store.index.size));
  }
}
