/**
 * Decides when a store should write its next checkpoint. A checkpoint is a copy of the key index on disk, which speeds
 * up a restart. A larger index costs more to write, so it is written less often: the changes since the previous
 * checkpoint must reach a fixed share of the index's size. The cost per change then stays constant as the store grows.
 */
import type { Store } from "../store.ts";

/** At startup, adding one backend row to the index takes about as long as reading this many bytes. */
const ROW_COST_BYTES = 1024;
/**
 * A restart loads the checkpoint, and then replays all newer rows. The cost of that replay is measured in bytes read.
 * An idle member writes a new checkpoint once the cost reaches this share of the index's size. A busy member waits
 * until the cost is `BUSY_FACTOR` times as high.
 */
const IDLE_SHARE = 1 / 4;
const BUSY_FACTOR = 16;
/** If the index has shrunk by this factor since it was saved, it is saved again, so that a restart loads less. */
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

  /** @param minReplayBytes A replay that reads fewer bytes than this is too short to justify a new checkpoint. */
  constructor(store: Store, minReplayBytes: number) {
    const { revision, finishedCompactRev } = store.openedWith;
    this.#store = store;
    this.#minReplayBytes = minReplayBytes;
    this.#saved = { revision, finishedCompactRev, changes: 0, indexBytes: this.#indexBytes };
  }

  /**
   * Returns true if a checkpoint of the index should be written now. Call it at regular intervals.
   * @param backendBytes The bytes that all rows occupy in the backend.
   */
  isDue(backendBytes: number): boolean {
    const { index, currentRev, compactRev } = this.#store;
    const isIdle = currentRev === this.#revisionAtLastPoll;
    this.#revisionAtLastPoll = currentRev;
    const saved = this.#saved;
    if (saved.revision >= 0 && saved.indexBytes > SHRUNK_FACTOR * this.#indexBytes) return true;
    const idleLimit = this.#idleLimit;
    const changed = this.#replayBytes(index.changes - saved.changes, backendBytes);
    // A compaction past the checkpoint's revision makes the checkpoint unusable, so a restart would read every row.
    // Even then, a new checkpoint is only worth its cost once enough has changed.
    const isUnusable = saved.revision >= 0 && compactRev > saved.revision;
    const atStart = isUnusable ? Math.max(changed, this.#replayBytes(index.size, backendBytes)) : changed;
    return changed >= idleLimit && (isIdle || atStart >= idleLimit * BUSY_FACTOR);
  }

  isDueAtShutdown(backendBytes: number): boolean {
    return this.#isDueBeforeLoad(backendBytes, this.#minReplayBytes);
  }

  /**
   * Returns true if a new checkpoint of the index should be written before a snapshot is sent. Otherwise the snapshot
   * includes the existing checkpoint, if there is one.
   */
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

  /** Call this before writing a checkpoint of the index. Call the returned function once the checkpoint is saved. */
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

  /** Estimates the cost, in bytes read, of replaying this many rows at startup. */
  #replayBytes(rows: number, backendBytes: number): number {
    return rows * ROW_COST_BYTES + backendBytes * Math.min(1, rows / Math.max(1, this.#store.index.size));
  }
}
