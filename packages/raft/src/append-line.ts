/**
 * Orders the log writes of a raft node that uses asynchronous storage writes. The server, the simulator and
 * `quorate/replicate` all write through this class.
 *
 * The class passes each append to the log at once and in order, and the log makes the append durable. The class calls
 * `onAppended` only when the append and all earlier appends are durable.
 */
import { assert, RingQueue } from "@quorate/base";
import type { Entry, HardState, Message, Snapshot } from "@quorate/proto";

/** Bound on appends in flight. Raft normally has only a few. */
const MAX_APPENDS = 16_384;

/** One write to the log: the contents of a MsgStorageAppend. */
export type Append = {
  readonly hardState: HardState | undefined;
  readonly entries: readonly Entry[];
  /** A snapshot from the leader, if there is one. It must be saved before the entries. */
  readonly snapshot: Snapshot | undefined;
  readonly mustSync: boolean;
  /** Messages to deliver once the write is durable. */
  readonly responses: readonly Message[];
};

/**
 * A member's persistent log. It performs writes in the order of the calls. It calls `done` once the data is written
 * and, if `mustSync` is set, synced.
 *
 * If a write fails, the log does not call `done` for that write or for any later write. The log's owner must then stop
 * the member.
 */
export type DurableLog = {
  readonly save: (
    hardState: HardState | undefined,
    entries: readonly Entry[],
    mustSync: boolean,
    done: () => void,
  ) => void;
  /**
   * Saves a snapshot and syncs it. If this member created the snapshot itself, later writes may complete before this
   * write does.
   */
  readonly saveSnapshot: (snapshot: Snapshot, done: () => void) => void;
};

/** One pending write in the queue. The `then` callback runs once this slot and all earlier slots are done. */
type Slot = { isDone: boolean; readonly then: () => void };

export class AppendLine {
  readonly #log: DurableLog;
  readonly #onAppended: (append: Append) => void;
  readonly #slots = new RingQueue<Slot>(MAX_APPENDS);
  /** Appends that wait until a snapshot from the leader is saved, because they may depend on that snapshot. */
  readonly #held = new RingQueue<Append>(MAX_APPENDS);
  #isSavingSnapshot = false;

  /**
   * @param onAppended Called for each append once it is durable, unless it only carries a commit index.
   */
  constructor(log: DurableLog, onAppended: (append: Append) => void) {
    this.#log = log;
    this.#onAppended = onAppended;
  }

  add(append: Append): void {
    if (!this.#isSavingSnapshot) return this.#submit(append);
    assert(this.#held.push(append), "the number of appends in flight is bounded");
  }

  /** Calls `then` once all writes submitted to the log so far are durable; synchronously if they already are. */
  whenDurable(then: () => void): void {
    this.#enqueue(then).isDone = true;
    this.#advance();
  }

  #submit(append: Append): void {
    const { snapshot, hardState, entries, mustSync, responses } = append;
    if (snapshot !== undefined) return this.#saveReceived(append, snapshot);
    if (mustSync || entries.length > 0) {
      const slot = this.#enqueue(() => this.#onAppended(append));
      return this.#log.save(hardState, entries, mustSync, () => this.#finish(slot));
    }
    // This append has at most a new commit index, which needs no sync. Its responses must still wait until all earlier
    // writes are durable, because they may acknowledge those writes.
    if (hardState !== undefined) this.#log.save(hardState, [], false, () => {});
    if (responses.length > 0) this.whenDurable(() => this.#onAppended(append));
  }

  /**
   * Saves a snapshot from the leader, then the HardState, then the entries. Later appends wait until all three are
   * saved.
   */
  #saveReceived(append: Append, snapshot: Snapshot): void {
    const { hardState, entries } = append;
    this.#isSavingSnapshot = true;
    const finish = (): void => this.#finish(slot);
    const saveEntries = (): void => {
      if (entries.length === 0) finish();
      else this.#log.save(undefined, entries, true, finish);
    };
    // Save the commit index before the entries. A restart ignores a snapshot that is ahead of the saved commit index,
    // so with the opposite order a crash could leave a gap in the log before the new entries.
    const saveState = (): void => this.#log.save(hardState, [], true, saveEntries);
    const start = this.#enqueue(() => this.#log.saveSnapshot(snapshot, saveState));
    const slot = this.#enqueue(() => {
      this.#isSavingSnapshot = false;
      this.#onAppended(append);
      while (!this.#isSavingSnapshot && this.#held.length > 0) this.#submit(this.#held.shift()!);
    });
    this.#finish(start);
  }

  #enqueue(then: () => void): Slot {
    const slot = { isDone: false, then };
    assert(this.#slots.push(slot), "the number of appends in flight is bounded");
    return slot;
  }

  #finish(slot: Slot): void {
    slot.isDone = true;
    this.#advance();
  }

  #advance(): void {
    while (this.#slots.peek()?.isDone) this.#slots.shift()!.then();
  }
}
