/**
 * Saves this replica's snapshots, retries those that fail, and replaces one that has become unreadable. schedule.ts
 * says when one is due, and log-retention.ts how much of the log stays. A follower that needs a snapshot gets the last
 * saved one, so the state machine does no extra work when a member joins.
 *
 * If the state machine fails to produce a snapshot, the replica keeps its log and retries later. Stopping instead could
 * take down the whole cluster, because all replicas take snapshots at about the same index.
 */

import { EMPTY_BYTES, hasCode, messageOf } from "@quorate/base";
import type { ConfState, Message, Snapshot } from "@quorate/proto";
import type { Status } from "@quorate/raft";
import { ReplicaError } from "../errors.ts";
import { LogRetention, type RetentionDeps } from "./log-retention.ts";
import { isSnapshotDue } from "./schedule.ts";

/** The pause after a failed snapshot starts at `MIN_RETRY_TICKS`, and doubles up to `MAX_RETRY_TICKS`. */
const MIN_RETRY_TICKS = 10;
const MAX_RETRY_TICKS = 600;
/** The minimum time between attempts to replace an unreadable snapshot. The pause spares a disk that may be failing. */
const REPAIR_TICKS = 100;
/** After this many ticks, the log no longer waits for a snapshot. */
const HUNG_TICKS = 300;
const MAX_REQUESTS = 1_024;

export type SnapshotsDeps = RetentionDeps & {
  /** Whether to retry after this error from `getSnapshot`. Retries require that `tick` is called. Default: never. */
  readonly isTransient?: (error: unknown) => boolean;
  /**
   * Serializes the members and the state in the format that `recover` reads. The state is at `index` during the call.
   */
  readonly getSnapshot: (index: number) => Promise<Uint8Array>;
  readonly storage: {
    /** Writes the snapshot file, then its WAL record, both synced. Takes ownership of its data. */
    readonly saveSnapshot: (snapshot: Snapshot) => Promise<void>;
    /** Entries below `index` are covered by a durable snapshot. */
    readonly release: (index: number) => Promise<void>;
  };
};

/** The state machine's applied index, and raft's configuration at that index. */
type AppliedPoint = { readonly appliedIndex: number; readonly confState: ConfState };

type Loop = {
  /** Returns the applied index and configuration, or undefined during a restore and after the member has stopped. */
  readonly applied: () => AppliedPoint | undefined;
  readonly status: () => Status | undefined;
  readonly onFailed: (error: unknown) => void;
};

/** A caller who waits for a durable snapshot at `index` or later. */
type Request = {
  readonly index: number;
  readonly resolve: (snapshot: Snapshot) => void;
  readonly reject: (error: unknown) => void;
};

export class Snapshots {
  readonly #deps: SnapshotsDeps;
  readonly #loop: Loop;
  readonly #retention: LogRetention;
  readonly #requests = new Set<Request>();
  /** The newest snapshot. It is durable unless `#saving` is set. */
  #saved: Snapshot | undefined;
  /** The index of the newest durable snapshot. */
  #savedIndex: number;
  #receivedIndex = 0;
  /** The index of the last received snapshot whose predecessors were released. */
  #releasedIndex = 0;
  #saving: Promise<void> | undefined;
  /** The snapshot that this replica is taking, until the log before it is released. It lasts across retries. */
  #taking: { readonly index: number; ticks: number } | undefined;
  /** True if the newest snapshot's file could not be read. A new snapshot is then due even without a new entry. */
  #isUnreadable = false;
  #problem: string | undefined;
  /** Failed attempts in a row. */
  #failures = 0;
  #hasFailed = false;
  /** Ticks until a failed snapshot is retried. `#repairTicks` likewise delays replacing an unreadable snapshot. */
  #retryTicks = 0;
  #repairTicks = 0;

  constructor(
    deps: SnapshotsDeps,
    start: { readonly snapshotIndex: number; readonly snapshot?: Snapshot | undefined },
    loop: Loop,
  ) {
    this.#deps = deps;
    this.#loop = loop;
    this.#retention = new LogRetention(deps);
    this.#savedIndex = start.snapshotIndex;
    this.#saved = start.snapshot;
  }

  get newest(): Snapshot | undefined {
    return this.#saved;
  }

  get savedIndex(): number {
    return this.#savedIndex;
  }

  get savingIndex(): number | undefined {
    return this.#taking !== undefined && this.#taking.ticks < HUNG_TICKS ? this.#taking.index : undefined;
  }

  /** Why the last snapshot failed or cannot be read. The next successful snapshot clears the problem. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** True if a snapshot has failed since the last one that was saved, and not for lack of space or for a stop. */
  get hasFailed(): boolean {
    return this.#hasFailed;
  }

  /** Records that a snapshot from the leader is being saved, so that no older local snapshot is saved after it. */
  received(index: number): void {
    this.#receivedIndex = index;
  }

  /** Records that a snapshot is durable. */
  saved(snapshot: Snapshot): void {
    const { index } = snapshot.metadata;
    if (index < this.#savedIndex) return;
    this.#saved = snapshot;
    this.#savedIndex = index;
    this.#isUnreadable = false;
    this.#problem = undefined;
    this.#failures = 0;
    this.#hasFailed = false;
    this.#retryTicks = 0;
    for (const request of this.#requests)
      if (request.index <= index && this.#requests.delete(request)) request.resolve(snapshot);
  }

  reportUnreadable(index: number, error: unknown): void {
    if (index !== this.#savedIndex || this.#isUnreadable) return;
    this.#isUnreadable = true;
    this.#problem = `the snapshot at index ${index} cannot be read, so a new one is taken: ${messageOf(error)}`;
    this.#deps.logger.error(this.#problem);
  }

  reportNotReceived(index: number, error: unknown): void {
    const problem = `the leader's snapshot at index ${index} cannot be saved: ${messageOf(error)}`;
    if (problem !== this.#problem) this.#deps.logger.error(problem);
    this.#problem = problem;
  }

  /** Resolves with a durable snapshot at `index` or later. `maybeSave` takes the snapshot once `index` is applied. */
  async request(index: number): Promise<Snapshot> {
    if (this.#saved?.metadata.index === index && index === this.#savedIndex && !this.#isUnreadable) return this.#saved;
    if (this.#requests.size >= MAX_REQUESTS) throw new ReplicaError("Busy", "too many calls wait for a snapshot");
    return new Promise((resolve, reject) => void this.#requests.add({ index, resolve, reject }));
  }

  rejectRequests(error: unknown): void {
    for (const { reject } of this.#requests) reject(error);
    this.#requests.clear();
  }

  tick(): void {
    if (this.#taking !== undefined) this.#taking.ticks++;
    if (this.#retryTicks > 0) this.#retryTicks--;
    if (this.#repairTicks > 0 && this.#saving === undefined) this.#repairTicks--;
    this.maybeSave();
  }

  /** Starts a snapshot if one is due and none is in progress. Later entries are applied meanwhile. */
  maybeSave(): void {
    const point = this.#saving === undefined ? this.#loop.applied() : undefined;
    if (point === undefined) return;
    if (!this.#isDue(point.appliedIndex)) return this.#releaseReplaced(point);
    if (this.#isUnreadable) this.#repairTicks = REPAIR_TICKS;
    this.#taking ??= { index: point.appliedIndex, ticks: 0 };
    this.#track(this.#save(point));
  }

  async settled(): Promise<void> {
    await this.#saving;
  }

  /** Puts the saved snapshot into a MsgSnap. Returns undefined if there is none to send now. */
  withSaved(m: Message): Message | undefined {
    const saved = this.#saved;
    // Do not send a snapshot that could not be read, because it is about to be replaced. If taking a new snapshot has
    // failed too, try the old snapshot again, since the read error may have been temporary.
    if (saved === undefined || (this.#isUnreadable && this.#failures === 0)) return undefined;
    const { index, confState } = saved.metadata;
    this.#retention.snapshotSent(m.to, index);
    if (confState.voters.includes(m.to) || confState.learners.includes(m.to)) return { ...m, snapshot: saved };
    // The follower joined after this snapshot was taken. Raft refuses a snapshot whose configuration lacks the
    // recipient, so add the follower as a learner, which changes no quorum. The follower will find its real membership
    // change in the entries after the snapshot.
    const metadata = { ...saved.metadata, confState: { ...confState, learners: [...confState.learners, m.to] } };
    return { ...m, snapshot: { ...saved, metadata } };
  }

  /** Frees what a received snapshot has replaced. It waits for the restore, because an earlier one may be reading. */
  #releaseReplaced({ appliedIndex }: AppliedPoint): void {
    const index = this.#receivedIndex;
    if (index === this.#releasedIndex || appliedIndex < index) return;
    this.#releasedIndex = index;
    this.#track(this.#deps.storage.release(index));
  }

  #track(work: Promise<void>): void {
    this.#saving = work.then(() => {
      this.#saving = undefined;
      if (this.#failures === 0) this.#taking = undefined;
      this.maybeSave();
    }, this.#loop.onFailed);
  }

  #isDue(index: number): boolean {
    if (index < this.#receivedIndex) return false;
    for (const request of this.#requests) if (request.index <= index) return true;
    if (this.#retryTicks > 0) return false;
    if (this.#failures > 0 || (this.#isUnreadable && this.#repairTicks === 0)) return true;
    return isSnapshotDue(this.#deps, this.#savedIndex, index);
  }

  async #save({ appliedIndex: index, confState }: AppliedPoint): Promise<void> {
    const { log, storage, logger, getSnapshot } = this.#deps;
    logger.info(`start snapshot [applied index: ${index} | last snapshot index: ${this.#savedIndex}]`);
    const data = await getSnapshot(index).catch((error: unknown) => this.#retryLater(index, error));
    if (data === undefined || index < this.#receivedIndex) return;
    // The same index means that an unreadable state file was rewritten. The WAL already records this snapshot.
    if (index === this.#saved?.metadata.index) return this.saved({ ...this.#saved, data });
    const snapshot = { ...log.createSnapshot(index, confState, EMPTY_BYTES), data };
    this.#saved = snapshot;
    await storage.saveSnapshot({ ...snapshot, data: new Uint8Array(data) });
    this.saved(snapshot);
    this.#retention.compact(index, this.#loop.status()?.progress);
    await storage.release(index);
  }

  #retryLater(index: number, error: unknown): undefined {
    this.#hasFailed ||= index >= this.#receivedIndex && !hasCode(error, "NoSpace") && !hasCode(error, "Stopped");
    if (!this.#deps.isTransient?.(error)) throw error;
    // No retry is needed if a newer snapshot from the leader has replaced the state that was being saved.
    if (index < this.#receivedIndex) return;
    // The log waits for a retry, unless it has already taken the snapshot's space.
    if (hasCode(error, "NoSpace")) this.#taking = undefined;
    this.#retryTicks = Math.min(MIN_RETRY_TICKS * 2 ** this.#failures++, MAX_RETRY_TICKS);
    this.#problem = `the snapshot at index ${index} failed: ${messageOf(error)}`;
    this.#deps.logger.error(`${this.#problem}; the log is kept until a later attempt succeeds`);
    this.rejectRequests(error);
  }
}
