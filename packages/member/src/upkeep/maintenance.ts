/** The periodic work at the end of `Member.step`: backend commits, raft snapshots, and continuing a compaction. */
import type { HostBackend } from "@quorate/base";
import { type ConfChangeOutcome, hasReplicaFormat } from "@quorate/machine";
import type { ConfChange, ConfState, Snapshot, SnapshotMetadata } from "@quorate/proto";
import type { Applier } from "../applier.ts";
import type { Effects } from "../events.ts";
import { logLimits, type MemberOptions, type MemberPorts, type MemberStart } from "../member-options.ts";
import type { RaftDriver } from "../raft-driver.ts";
import { BackendCommits } from "./backend-commits.ts";
import { CompactionSchedule } from "./compaction-schedule.ts";
import { SnapshotPolicy } from "./snapshots.ts";
import { v2Document } from "./v2-document.ts";

export class Maintenance {
  readonly #commits: BackendCommits;
  readonly #compaction: CompactionSchedule;
  readonly #snapshots: SnapshotPolicy;
  readonly #raft: RaftDriver;
  readonly #minCompactionCommit: number;
  /**
   * The index of the last applied membership entry that uses Quorate's own format for read replicas, or 0 if the log
   * has no such entry. etcd cannot apply entries in that format.
   */
  #replicaFormatIndex: number;

  constructor(
    options: MemberOptions,
    start: MemberStart,
    raft: RaftDriver,
    ports: Pick<MemberPorts, "backendBytes" | "now">,
  ) {
    this.#raft = raft;
    this.#minCompactionCommit = options.compactionBatchRows / 2;
    this.#commits = new BackendCommits(options, ports.backendBytes);
    this.#compaction = new CompactionSchedule(options, ports.now);
    this.#snapshots = new SnapshotPolicy(logLimits(options), start.snapshotIndex);
    if (start.needsSnapshot === true) this.#snapshots.require(start.machine.appliedIndex);
    this.#replicaFormatIndex = start.replicaFormatIndex ?? 0;
  }

  /** Does the commit, snapshot and compaction work that is due. If a compaction has finished, returns its duration. */
  step<W>(applier: Applier<W>, confState: ConfState, nowMs: number, effects: Effects<W>): number | undefined {
    if (applier.isInstalling || applier.isFrozen) return undefined;
    // The backend must commit all changes of an entry together with its index, so wait for the end of the entry.
    if (applier.isMidEntry) return undefined;
    const { index, term, backend, machine } = applier;
    this.#commits.step(backend, { index, term }, nowMs);
    const { store, cluster } = machine.parts;
    this.#snapshots.require(machine.downgradeIndex);
    // Once all read replicas are removed, an etcd member may join. etcd cannot apply the entries that added the
    // replicas, so drop those entries from the log.
    if (this.#replicaFormatIndex > 0 && cluster.replicaCount === 0) this.#raft.log.retire(this.#replicaFormatIndex);
    // Take no snapshot in term 1. Peers treat a snapshot of that term as a sign that the cluster was restored from a
    // backup. A founding member that starts late has no restored data, so they would refuse it.
    const isDue = term > 1 && this.#snapshots.isDue(index, this.#raft.bytesSinceSnapshot);
    if (isDue) {
      this.#snapshots.capture({ index, term }, confState, v2Document(cluster));
      backend.requestCommit();
    }
    effects.saveSnapshot = this.#snapshots.takeSavable(backend.committed);
    // Many batches of a compaction remove almost nothing. Their few changes wait for the regular commit.
    const commit = (): boolean =>
      backend.bufferedChanges < this.#minCompactionCommit || this.#commits.start(backend, { index, term }, nowMs);
    return this.#compaction.step(store, nowMs, effects, commit);
  }

  /**
   * Returns the snapshot to save when the member stops, if any. etcd must not replay the entries of a downgrade or of a
   * change of read replicas, so a snapshot must cover those entries. This method returns that snapshot if it is still
   * unsaved, provided that the backend has committed all applied entries.
   */
  lastSnapshot<W>(applier: Applier<W>, confState: ConfState): Snapshot | undefined {
    const { index, term, backend, machine, isInstalling, isMidEntry } = applier;
    if (!this.#snapshots.lacksRequired || isInstalling || isMidEntry || term <= 1) return undefined;
    this.#snapshots.capture({ index, term }, confState, v2Document(machine.parts.cluster));
    return this.#snapshots.takeSavable(backend.committed);
  }

  /** Notes the membership change that was applied at `index`. */
  membershipChanged(index: number, change: ConfChange, outcome: ConfChangeOutcome): void {
    const isNewFormat = hasReplicaFormat(change);
    if (isNewFormat) this.#replicaFormatIndex = index;
    if (isNewFormat || (outcome.kind === "applied" && outcome.member.isReplica === true))
      this.#snapshots.require(index);
  }

  commitStartedMs(backend: HostBackend): number | undefined {
    return this.#commits.inProgressSinceMs(backend);
  }

  /** A snapshot file is durable. */
  snapshotSaved(metadata: SnapshotMetadata, nowMs: number): void {
    this.#snapshots.saved(metadata);
    this.#raft.log.snapshotSaved(metadata, nowMs);
  }

  /** A snapshot came from the leader. */
  snapshotReceived({ index }: SnapshotMetadata): void {
    this.#snapshots.received(index);
  }
}
