/**
 * Derives a member's starting state from its WAL and its backend. The two are written separately, so after a crash they
 * can be at different positions. This file does no I/O, and both the server and the simulator use it.
 */
import { assert } from "@quorate/base";
import {
  type ConfState,
  type Entry,
  type HardState,
  newConfState,
  newSnapshot,
  newSnapshotMetadata,
  type SnapshotMetadata,
} from "@quorate/proto";
import type { Peer } from "@quorate/raft";
import { commitInLog, PackedLog } from "@quorate/raftkit";
import type { ReplicatedState } from "./applier.ts";
import type { MemberStart } from "./member-options.ts";
import { pastChanges } from "./upkeep/past-changes.ts";

/** What the log on disk holds. */
export type FoundLog = {
  readonly hardState: HardState;
  /** The entries after the snapshot, without gaps. */
  readonly entries: readonly Entry[];
  /** The newest snapshot that the log records. */
  readonly snapshot: SnapshotMetadata | undefined;
};

/** The last index of the log, or of its snapshot. */
export function lastIndexOf({ entries, snapshot }: FoundLog): number {
  return entries[entries.length - 1]?.index ?? snapshot?.index ?? 0;
}

/**
 * Returns the raft configuration at the applied index. It comes from the backend if the backend is ahead of the
 * snapshot, and otherwise from the snapshot. It is empty before the first membership change.
 */
export function confStateOf({ snapshot }: FoundLog, { backend, machine }: ReplicatedState): ConfState {
  const isAhead = backend.committed.index > (snapshot?.index ?? 0);
  const stored = isAhead ? machine.parts.cluster.loadConfState() : undefined;
  return stored ?? snapshot?.confState ?? newConfState();
}

/** Returns the HardState to start with. Applied entries count as committed, even if the WAL's commit index is lower. */
export function hardStateOf(log: FoundLog, { backend }: ReplicatedState): HardState {
  return { ...log.hardState, commit: Math.max(commitInLog(log), backend.committed.index, log.snapshot?.index ?? 0) };
}

/**
 * Builds a member's starting state. The caller has ensured that the backend's applied index is between the log's
 * snapshot and its last entry.
 * @param bootstrap the founding members, if this member is one of them. It is used only if the log is empty.
 */
export function memberStart(
  log: FoundLog,
  state: ReplicatedState,
  bootstrap: readonly Peer[] | undefined,
): MemberStart {
  const { backend, machine } = state;
  const snapshot = log.snapshot ?? newSnapshotMetadata();
  const lastIndex = lastIndexOf(log);
  assert(backend.committed.index <= lastIndex, "the backend holds nothing that the log does not");
  assert(backend.committed.index >= snapshot.index, "the backend reaches back to where the log begins");
  const confState = confStateOf(log, state);
  const memory = new PackedLog();
  memory.applySnapshot(newSnapshot({ metadata: { ...snapshot, confState } }));
  memory.setHardState(hardStateOf(log, state));
  memory.append(log.entries);
  memory.evict(backend.committed.index);
  const isEmpty = lastIndex === 0 && log.hardState.term === 0;
  return {
    log: memory,
    machine,
    backend,
    snapshotIndex: snapshot.index,
    ...pastChanges(machine, log.snapshot, log.entries),
    confState,
    bootstrap: isEmpty ? bootstrap : undefined,
  };
}
