/**
 * Decides when a store's next checkpoint is due. Writing one costs time in proportion to the index, so one is due when
 * a start would have a fixed share of that to replay: the cost per write stays constant as the store grows.
 */
import type { Store } from "./store.ts";

/** Replaying a row takes about as long as reading this many bytes. */
const ROW_COST_BYTES = 1024;
/** On an idle member, replay may cost this share of the index's size; on a busy one that many times more. */
const IDLE_SHARE = 1 / 4;
const BUSY_FACTOR = 16;

type Position = {
  readonly revision: number;
  readonly finishedCompactRev: number;
  readonly changes: number;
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
    this.#saved = { revision, finishedCompactRev, changes: 0 };
  }

  /** Polled at regular intervals. @param backendBytes in use by all rows. */
  isDue(backendBytes: number): boolean {
    const { index, currentRev } = this.#store;
    const isIdle = currentRev === this.#revisionAtLastPoll;
    this.#revisionAtLastPoll = currentRev;
    const idleLimit = Math.max(this.#minReplayBytes, (index.allocatedBytes - index.freeBytes) * IDLE_SHARE);
    return this.#replayBytes(backendBytes, isIdle) >= idleLimit * (isIdle ? 1 : BUSY_FACTOR);
  }

  isDueAtShutdown(backendBytes: number): boolean {
    return this.#replayBytes(backendBytes, true) >= this.#minReplayBytes;
  }

  /** Call when a checkpoint begins. Returns a function to call once it is published. */
  begin(): () => void {
    const { currentRev: revision, finishedCompactRev, index } = this.#store;
    const position = { revision, finishedCompactRev, changes: index.changes };
    return () => {
      this.#saved = position;
    };
  }

  /** Estimates the work of a start from the last checkpoint. */
  #replayBytes(backendBytes: number, countsRepeatedCompaction: boolean): number {
    const { index, compactRev, finishedCompactRev } = this.#store;
    const saved = this.#saved;
    const repeats = countsRepeatedCompaction && finishedCompactRev > saved.finishedCompactRev;
    // An outdated checkpoint is replaced however small the store has become: a start would load all of it.
    if (saved.revision >= 0 && (compactRev > saved.revision || repeats)) return Number.POSITIVE_INFINITY;
    const rows = index.changes - saved.changes;
    return rows * ROW_COST_BYTES + backendBytes * Math.min(1, rows / Math.max(1, index.size));
  }
}
