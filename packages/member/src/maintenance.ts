/** The periodic work at the end of a step: backend commits, raft snapshots, and the slices of a compaction. */
import type { HostBackend } from "@quorate/base";
import { type ConfChangeOutcome, hasReplicaFormat } from "@quorate/machine";
import type { ConfChange, ConfState, Snapshot, SnapshotMetadata } from "@quorate/proto";
import type { Applier } from "./applier.ts";
import { BackendCommits } from "./backend-commits.ts";
import { CompactionSchedule } from "./compaction-schedule.ts";
import type { Effects } from "./events.ts";
import { logLimits, type MemberOptions, type MemberPorts, type MemberStart } from "./member-options.ts";
import type { RaftDriver } from "./raft-driver.ts";
import { SnapshotPolicy } from "./snapshots.ts";
import { v2Document } from "./v2-document.ts";

export class Maintenance {
  readonly #commits: BackendCommits;
  readonly #compaction: CompactionSchedule;
  readonly #snapshots: SnapshotPolicy;
  readonly #raft: RaftDriver;
  readonly #minCompactionCommit: number;
  /** The index of the last applied entry in the replica format that may still be in the log, or 0. */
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

  /** Returns the duration of a compaction that ended in this step. */
  step<W>(applier: Applier<W>, confState: ConfState, nowMs: number, effects: Effects<W>): number | undefined {
    if (applier.isInstalling || applier.isFrozen) return undefined;
    // An entry is committed together with its index, entirely or not at all.
    if (applier.isMidEntry) return undefined;
    const { index, term, backend, machine } = applier;
    this.#commits.step(backend, { index, term }, nowMs);
    const { store, cluster } = machine.parts;
    this.#snapshots.require(machine.downgradeIndex);
    // Once the replicas are gone, an etcd may join, and must not be sent their entries.
    if (this.#replicaFormatIndex > 0 && cluster.replicaCount === 0) this.#raft.retireLog(this.#replicaFormatIndex);
    // A snapshot of term 1 marks a restored member, and would make peers refuse a founder that starts late.
    const isDue = term > 1 && this.#snapshots.isDue(index, this.#raft.bytesSinceSnapshot);
    if (isDue) {
      this.#snapshots.capture({ index, term }, confState, v2Document(cluster));
      backend.requestCommit();
    }
    effects.saveSnapshot = this.#snapshots.takeSavable(backend.committed);
    // Much of a compaction removes nothing. Commits of a few changes are left to the interval.
    const commit = (): boolean =>
      backend.bufferedChanges < this.#minCompactionCommit || this.#commits.start(backend, { index, term }, nowMs);
    return this.#compaction.step(store, nowMs, effects, commit);
  }

  /** Returns the snapshot that is still required when the member stops, if the backend has committed enough. */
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
    this.#raft.snapshotSaved(metadata, nowMs);
  }

  /** A snapshot came from the leader. */
  snapshotReceived({ index }: SnapshotMetadata): void {
    this.#snapshots.received(index);
  }
}
