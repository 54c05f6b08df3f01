/**
 * Derives a member's starting state from its log and backend, which are written separately, so a crash may have come
 * between them. Used by the server and the simulator. Does no I/O.
 */
import { assert } from "@quorate/base";
import {
  type ConfState,
  type Entry,
  EntryType,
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
import { pastChanges } from "./past-changes.ts";

/** What the log on disk holds. */
export type FoundLog = {
  readonly hardState: HardState;
  /** After the snapshot, without gaps. */
  readonly entries: readonly Entry[];
  /** The newest snapshot that the log records. */
  readonly snapshot: SnapshotMetadata | undefined;
};

/** The last index of the log, or of its snapshot. */
export function lastIndexOf({ entries, snapshot }: FoundLog): number {
  return entries[entries.length - 1]?.index ?? snapshot?.index ?? 0;
}

/** The configuration at the applied index: the backend's if it is ahead of the snapshot. Empty before any change. */
export function confStateOf({ snapshot }: FoundLog, { backend, machine }: ReplicatedState): ConfState {
  const isAhead = backend.committed.index > (snapshot?.index ?? 0);
  const stored = isAhead ? machine.parts.cluster.loadConfState() : undefined;
  return stored ?? snapshot?.confState ?? newConfState();
}

/**
 * The commit index that the log proves. A bootstrap commits its entries in the write that appends them, so the WAL
 * holds that index back. After a crash before the first election, no member would know the voters, and none would ever
 * campaign. Term 1 is stored after all of those entries, and no leader has it, so it shows that they are complete.
 */
export function commitInLog({ hardState, entries }: Pick<FoundLog, "hardState" | "entries">): number {
  const isBootstrap = hardState.term === 1 && entries.every(({ type }) => type === EntryType.EntryConfChange);
  return (isBootstrap ? entries.at(-1)?.index : undefined) ?? hardState.commit;
}

/** Applied entries were committed, even if the log's commit index is older. */
export function hardStateOf(log: FoundLog, { backend }: ReplicatedState): HardState {
  return { ...log.hardState, commit: Math.max(commitInLog(log), backend.committed.index, log.snapshot?.index ?? 0) };
}

/**
 * A member's starting state. The caller has ensured that the log reaches the backend's index, and the backend the log's
 * start. @param bootstrap the founding members, if this is one; used only if nothing was ever written.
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
