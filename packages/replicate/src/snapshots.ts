/**
 * Decides when this replica saves a snapshot and how much of the log it keeps. A follower that needs a snapshot gets
 * the saved one, so a join costs the state machine nothing.
 */
import { EMPTY_BYTES, type Logger } from "@quorate/base";
import type { ConfState, Message, Snapshot } from "@quorate/proto";
import type { MemoryStorage, Status } from "@quorate/raft";

/** Entries before a snapshot that stay in memory, so that a follower that lags a little needs no snapshot. */
export const SNAPSHOT_CATCH_UP_ENTRIES = 5_000;
/**
 * How much more is kept for a follower that is receiving a snapshot. With less, it needs another snapshot afterwards.
 */
const MAX_RETAINED_BYTES = 64 * 1024 * 1024;
const MAX_RETAINED_ENTRIES = 500_000;

export type SnapshotsDeps = {
  readonly storage: MemoryStorage;
  readonly snapshotCount: number;
  /** Default: SNAPSHOT_CATCH_UP_ENTRIES. */
  readonly catchUpEntries?: number;
  /** Serializes the members and the state, which is at `index` when this is called, for `recover`. */
  readonly getSnapshot: (index: number) => Promise<Uint8Array>;
  readonly log: {
    /** Writes the snapshot file, then its WAL record, both synced. Takes ownership of its data. */
    readonly saveSnapshot: (snapshot: Snapshot) => Promise<void>;
    /** Entries below `index` are covered by a durable snapshot. */
    readonly release: (index: number) => Promise<void>;
  };
  readonly logger: Logger;
};

/** The index of the state, and the configuration at that index. */
type AppliedPoint = { readonly appliedIndex: number; readonly confState: ConfState };

type Loop = {
  /** Undefined while the state cannot be read. */
  readonly applied: () => AppliedPoint | undefined;
  readonly status: () => Status | undefined;
  readonly onFailed: (error: unknown) => void;
};

export class Snapshots {
  readonly #deps: SnapshotsDeps;
  readonly #loop: Loop;
  /** The index of the snapshot that each follower was sent, until it has caught up. */
  readonly #sent = new Map<bigint, number>();
  #saved: Snapshot | undefined;
  #lastIndex: number;
  #receivedIndex = 0;
  #saving: Promise<void> | undefined;

  constructor(
    deps: SnapshotsDeps,
    start: { readonly snapshotIndex: number; readonly snapshot?: Snapshot | undefined },
    loop: Loop,
  ) {
    this.#deps = deps;
    this.#loop = loop;
    this.#lastIndex = start.snapshotIndex;
    this.#saved = start.snapshot;
  }

  /** A snapshot from the leader is on its way to the log. A snapshot of an older state must not follow it. */
  received(index: number): void {
    this.#lastIndex = index;
    this.#receivedIndex = index;
  }

  saved(snapshot: Snapshot): void {
    this.#saved = snapshot;
  }

  /** Starts a snapshot if one is due and none is in progress. Later entries are applied meanwhile. */
  maybeSave(): void {
    const { applied, onFailed } = this.#loop;
    const point = this.#saving === undefined ? applied() : undefined;
    if (point === undefined || point.appliedIndex - this.#lastIndex < this.#deps.snapshotCount) return;
    this.#saving = this.#save(point).then(() => {
      this.#saving = undefined;
      this.maybeSave();
    }, onFailed);
  }

  async settled(): Promise<void> {
    await this.#saving;
  }

  /** Puts the saved snapshot into a MsgSnap. */
  withSaved(m: Message): Message | undefined {
    const saved = this.#saved;
    if (saved === undefined) return undefined;
    const { index, confState } = saved.metadata;
    this.#sent.set(m.to, index);
    if (confState.voters.includes(m.to) || confState.learners.includes(m.to)) return { ...m, snapshot: saved };
    // Raft refuses a snapshot that lacks its recipient. A learner changes no quorum, and the entry that added it
    // follows.
    const metadata = { ...saved.metadata, confState: { ...confState, learners: [...confState.learners, m.to] } };
    return { ...m, snapshot: { ...saved, metadata } };
  }

  async #save({ appliedIndex: index, confState }: AppliedPoint): Promise<void> {
    const { storage, log, logger, getSnapshot, catchUpEntries = SNAPSHOT_CATCH_UP_ENTRIES } = this.#deps;
    logger.info(`start snapshot [applied index: ${index} | last snapshot index: ${this.#lastIndex}]`);
    this.#lastIndex = index;
    const data = await getSnapshot(index);
    if (index <= this.#receivedIndex) return;
    const snapshot = storage.createSnapshot(index, confState, EMPTY_BYTES);
    this.#saved = { ...snapshot, data };
    await log.saveSnapshot({ ...snapshot, data: new Uint8Array(data) });
    const compactIndex = this.#retainForFollowers(index - catchUpEntries);
    if (compactIndex >= storage.firstIndex()) {
      storage.compact(compactIndex);
      logger.info(`compacted log at index ${compactIndex}`);
    }
    await log.release(index);
  }

  /** Returns the index up to which the log in memory can be compacted. */
  #retainForFollowers(wanted: number): number {
    const progress = this.#loop.status()?.progress;
    let index = wanted;
    for (const [id, sent] of this.#sent) {
      const match = progress?.get(id)?.match;
      const needed = Math.max(sent, match ?? wanted);
      if (match === undefined || match >= Math.max(sent, wanted) || !this.#canRetain(needed, wanted))
        this.#sent.delete(id);
      else index = Math.min(index, needed);
    }
    return index;
  }

  #canRetain(after: number, upTo: number): boolean {
    const { storage } = this.#deps;
    const count = upTo - after;
    if (count <= 0) return true;
    if (count > MAX_RETAINED_ENTRIES || after + 1 < storage.firstIndex()) return false;
    return storage.entries(after + 1, upTo + 1, MAX_RETAINED_BYTES).length === count;
  }
}
