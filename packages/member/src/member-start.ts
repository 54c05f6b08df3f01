/**
 * From what a member finds on its disk to where it starts: log and backend are written apart, and a crash may have come between them.
 * Both the server and the simulator open members this way. It reads no disk.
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
import type { ReplicatedState } from "./applier.ts";
import type { MemberStart } from "./member-options.ts";
import { PackedLog } from "./packed-log.ts";

/** What the log on disk holds. */
export type FoundLog = {
  readonly hardState: HardState;
  /** Behind the snapshot, without gaps. */
  readonly entries: readonly Entry[];
  /** The newest snapshot that the log vouches for. */
  readonly snapshot: SnapshotMetadata | undefined;
};

/** The last index that the log holds, or stands behind. */
export function lastIndexOf({ entries, snapshot }: FoundLog): number {
  return entries[entries.length - 1]?.index ?? snapshot?.index ?? 0;
}

/** The configuration at the applied index: in the backend where that is ahead of the snapshot. Empty before the first change. */
export function confStateOf({ snapshot }: FoundLog, { backend, machine }: ReplicatedState): ConfState {
  const isAhead = backend.committed.index > (snapshot?.index ?? 0);
  const stored = isAhead ? machine.parts.cluster.loadConfState() : undefined;
  return stored ?? snapshot?.confState ?? newConfState();
}

/** What is applied was committed, whether or not the log was told in time. */
export function hardStateOf({ hardState, snapshot }: FoundLog, { backend }: ReplicatedState): HardState {
  return { ...hardState, commit: Math.max(hardState.commit, backend.committed.index, snapshot?.index ?? 0) };
}

/**
 * Where a member starts. @param bootstrap the first members, for one of them; they count only where nothing was ever written.
 * The log must reach as far as the backend, and the backend back to where the log begins: the caller has seen to it.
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
    confState,
    bootstrap: isEmpty ? bootstrap : undefined,
  };
}
