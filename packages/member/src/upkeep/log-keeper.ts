/**
 * Keeps the in-memory log short, and serves the followers that need what has left it: with entries that are read back
 * from the WAL, or with a snapshot. raft-driver.ts appends to the same log.
 */
import { EMPTY_BYTES } from "@quorate/base";
import type { Cluster } from "@quorate/machine";
import type { Entry, EntryBatch, Message, SnapshotMetadata } from "@quorate/proto";
import { type EntryId, ProgressState, type RawNode, type SnapshotStatus } from "@quorate/raft";
import type { LogRange, PackedLog } from "@quorate/raftkit";
import type { Effects } from "../events.ts";
import { logLimits, type MemberOptions } from "../member-options.ts";
import { SnapshotQueue } from "../replication/snapshot-queue.ts";
import { type FollowerProgress, LogRetention } from "./log-retention.ts";

type LogKeeperDeps = {
  readonly log: PackedLog;
  readonly node: RawNode;
  readonly isLeader: () => boolean;
  readonly backendBytes: () => number;
};

export class LogKeeper {
  readonly #id: bigint;
  readonly #log: PackedLog;
  readonly #node: RawNode;
  readonly #isLeader: () => boolean;
  readonly #retention: LogRetention;
  readonly #residentBytes: number | undefined;
  readonly #snapshots = new SnapshotQueue();

  constructor(options: MemberOptions, { log, node, isLeader, backendBytes }: LogKeeperDeps) {
    this.#id = options.id;
    this.#log = log;
    this.#node = node;
    this.#isLeader = isLeader;
    this.#retention = new LogRetention({ ...logLimits(options), backendBytes }, log);
    this.#residentBytes = options.residentLogBytes;
  }

  get bounds(): { readonly first: number; readonly last: number } {
    return { first: this.#log.firstIndex(), last: this.#log.lastIndex() };
  }

  get lastStoredEntryId(): EntryId {
    const index = this.#log.lastIndex();
    return { term: this.#log.term(index), index };
  }

  lastStoredEntries(count: number): Entry[] {
    const [first, last] = [this.#log.firstResidentIndex, this.#log.lastIndex()];
    return last < first ? [] : this.#log.entries(Math.max(first, last + 1 - count), last + 1, Number.POSITIVE_INFINITY);
  }

  get bytes(): number {
    return this.#log.bytesAfter(this.#log.firstResidentIndex - 1);
  }

  /** Queues a MsgSnap. `releaseSnapshots` starts its transfer. */
  queueSnapshot(message: Message): void {
    this.#snapshots.add(message);
  }

  leaderChanged(): void {
    this.#snapshots.reset();
  }

  reportSnapshot(id: bigint, outcome: SnapshotStatus, nowMs: number): void {
    this.#snapshots.sent(id);
    this.#retention.sent(id, nowMs);
    this.#node.reportSnapshot(id, outcome);
  }

  /** Starts the transfers of the snapshots that need not wait any longer. */
  releaseSnapshots(cluster: Cluster, effects: Pick<Effects<never>, "snapshots">): void {
    if (this.#snapshots.isEmpty) return;
    const awaited: bigint[] = [];
    this.#node.withProgress((id, { state }) => {
      if (state === ProgressState.Snapshot) awaited.push(id);
    });
    for (const m of this.#snapshots.take(
      (id) => cluster.isReplica(id),
      (id) => awaited.includes(id),
    )) {
      this.#retention.sending(m.to, this.#log.snapshot().metadata.index);
      effects.snapshots.push(m);
    }
  }

  /** Stops sending the entries up to `index` to anyone, as soon as a snapshot covers them. */
  retire(index: number): void {
    this.#retention.retiredIndex = index;
  }

  takeRead(): LogRange | undefined {
    return this.#log.reads.start();
  }

  readFinished(lo: number, batch: EntryBatch | undefined): void {
    this.#log.reads.finish(lo, batch);
    this.#node.entriesAvailable();
  }

  snapshotSaved({ index, confState }: SnapshotMetadata, nowMs: number): void {
    if (index > this.#log.snapshot().metadata.index) this.#log.createSnapshot(index, confState, EMPTY_BYTES);
    this.compact(nowMs);
  }

  compact(nowMs: number): void {
    const followers: FollowerProgress[] = [];
    if (this.#isLeader()) {
      this.#node.withProgress((id, { match, recentActive, state }) => {
        // `recentActive` is false for a moment after each quorum check.
        if (id !== this.#id) followers.push({ id, match, isActive: recentActive || state === ProgressState.Replicate });
      });
    }
    this.#retention.compact(followers, nowMs);
    if (this.#residentBytes !== undefined)
      this.#retention.unload(followers, this.#node.basicStatus().applied, this.#residentBytes);
  }
}
