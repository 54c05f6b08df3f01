/**
 * Implements --force-new-cluster, which lets a member continue alone after its cluster has lost its quorum for good.
 *
 * The member applies its whole log, as a new leader would. The commit index on disk lags, so the entries after that
 * index may include acknowledged writes. It then appends and applies configuration changes that remove every other
 * member and set its own peer URLs. Finally it raises the revision, as the lost members may have served later ones.
 *
 * The raise is in no log entry, because etcd has no entry for it. So a new member must get a snapshot, and never the
 * log from its start. The order of the writes ensures this, and that the member is never alone with the old revision,
 * wherever the process is interrupted:
 *
 * 1. Apply the log, and take a raft snapshot, which discards the start of the log.
 * 2. Append the configuration changes, but do not mark them as committed.
 * 3. Commit those changes and the raise to the backend, in one transaction. Only now is the member alone.
 * 4. Take another raft snapshot, so that nobody replays those changes on an older backend.
 *
 * Divergence: etcd drops the entries after the stored commit index, and keeps the old peer URLs and the revision.
 */
import type { AppliedPosition } from "@quorate/base";
import { type Cluster, encodeContext, encodeMember, membershipChangeOf, newMember } from "@quorate/machine";
import { confStateOf, type FoundLog, hardStateOf, type ReplicatedState, v2Document } from "@quorate/member";
import { raiseRevision } from "@quorate/mvcc";
import {
  type ConfChange,
  ConfChangeType,
  type ConfState,
  type Entry,
  EntryType,
  type HardState,
  newConfChange,
  newConfState,
  newEntry,
  newSnapshot,
  newSnapshotMetadata,
  type Snapshot,
} from "@quorate/proto";
import { encodeConfChange } from "@quorate/raft";
import { notListed } from "../start/decide.ts";
import { membershipAfter } from "../start/log-membership.ts";
import { startRevisionOf } from "./start-revision.ts";

/** The backend is committed when the applied entries take this much memory. */
const MAX_BUFFERED_BYTES = 64 * 1024 * 1024;
const NO_CALLERS = { isWanted: () => false, sizeBytes: 0, quotaBytes: Number.POSITIVE_INFINITY };

export type ForcedMember = {
  readonly id: bigint;
  readonly log: FoundLog;
  /** It is outdated afterwards, and must be opened again. */
  readonly state: ReplicatedState;
  /** This member's new peer URLs, at which later members will reach it. Undefined keeps the stored URLs. */
  readonly peerUrls: readonly string[] | undefined;
  readonly keepsRevisions: boolean;
  /** True if the previous start also had --force-new-cluster, and the directory has not been copied since. */
  readonly wasForced: boolean;
  readonly wallMs: number;
};

/** The caller must make each write durable before it takes the next. */
export type ForcedWrite =
  | { readonly kind: "append"; readonly hardState: HardState; readonly entries: readonly Entry[] }
  | { readonly kind: "commitBackend"; readonly applied: AppliedPosition }
  | { readonly kind: "snapshot"; readonly snapshot: Snapshot };

/** `revision` is the revision after the whole log. `raisedTo` is undefined if it stays. */
export type Forced = { readonly index: number; readonly revision: number; readonly raisedTo: number | undefined };

/** @throws StartError `BadCluster` if the member's own log removes it. */
export function* forceNewCluster(member: ForcedMember): Generator<ForcedWrite, Forced, void> {
  const { id, log, state } = member;
  const { cluster, store } = state.machine.parts;
  const unapplied = log.entries.filter(({ index }) => index > state.backend.committed.index);
  // A flag that is left in place must not end all watches at each restart. Nobody else can have served a revision.
  const isStillAlone = member.wasForced && cluster.members.size === 1 && unapplied.every(isNormal);
  const replay = new Replay(log, state);
  // Configuration changes at the end of the log may be those of an interrupted attempt, so they belong to step 3.
  const firstLate = unapplied.findLastIndex(isNormal) + 1;
  for (const entry of unapplied.slice(0, firstLate)) {
    replay.apply(entry);
    if ((state.backend.bufferedBytes ?? 0) >= MAX_BUFFERED_BYTES) yield replay.commitBackend();
  }
  yield* replay.takeSnapshot();
  for (const entry of unapplied.slice(firstLate)) replay.apply(entry);

  yield* replay.appendAndApply(changesToBeAlone(cluster, member));
  replay.setConfState(newConfState({ voters: [id] }));
  const revision = store.currentRev;
  const raisedTo = member.keepsRevisions || isStillAlone ? undefined : startRevisionOf(revision, member.wallMs);
  if (raisedTo !== undefined) raiseRevision(state.backend, raisedTo);
  yield* replay.takeSnapshot();
  return { index: state.machine.appliedIndex, revision, raisedTo };
}

function changesToBeAlone(cluster: Cluster, { id, peerUrls }: ForcedMember): ConfChange[] {
  const own = cluster.members.get(id);
  if (own === undefined) throw notListed(id);
  const changes = cluster
    .list()
    .filter((other) => other.id !== id)
    .map((other) => newConfChange({ type: ConfChangeType.ConfChangeRemoveNode, nodeId: other.id }));
  // If this member is a learner, promote it before removing the others, because the last voter cannot be removed.
  if (own.isLearner) {
    const context = encodeContext({ member: newMember({ id }), isPromote: true });
    changes.unshift(newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: id, context }));
  }
  // The URLs are updated after the removals, because a lost member may have had the same address.
  if (peerUrls !== undefined) {
    const context = encodeMember(newMember({ id, peerUrls: [...peerUrls].sort() }));
    changes.push(newConfChange({ type: ConfChangeType.ConfChangeUpdateNode, nodeId: id, context }));
  }
  return changes;
}

function isNormal({ type }: Entry): boolean {
  return type === EntryType.EntryNormal;
}

/** Applies entries without raft, and keeps track of what raft would: the applied position and the configuration. */
class Replay {
  readonly #state: ReplicatedState;
  readonly #hardState: HardState;
  #applied: AppliedPosition;
  #confState: ConfState;
  #snapshotIndex: number;

  constructor(log: FoundLog, state: ReplicatedState) {
    this.#state = state;
    this.#hardState = hardStateOf(log, state);
    this.#applied = state.backend.committed;
    this.#confState = confStateOf(log, state);
    this.#snapshotIndex = log.snapshot?.index ?? 0;
  }

  apply(entry: Entry): void {
    const { machine } = this.#state;
    if (isNormal(entry)) machine.apply(entry, NO_CALLERS);
    else if (machine.applyConfChange(entry.index, membershipChangeOf(entry))?.kind === "applied") {
      const { voters, learners } = membershipAfter(this.#confState, [entry]);
      this.setConfState(newConfState({ voters: [...voters], learners: [...learners] }));
    }
    this.#applied = { index: entry.index, term: entry.term };
  }

  /** The whole log must have been applied. */
  *appendAndApply(changes: readonly ConfChange[]): Generator<ForcedWrite, void, void> {
    const hardState = this.#committedUpTo(this.#state.backend.committed.index);
    const entries = changes.map((change, i) =>
      newEntry({
        ...encodeConfChange({ kind: "v1", change }),
        term: hardState.term,
        index: this.#applied.index + 1 + i,
      }),
    );
    yield { kind: "append", hardState, entries };
    for (const entry of entries) this.apply(entry);
  }

  setConfState(confState: ConfState): void {
    this.#confState = confState;
    this.#state.machine.parts.cluster.saveConfState(confState);
  }

  commitBackend(): ForcedWrite {
    return { kind: "commitBackend", applied: this.#applied };
  }

  *takeSnapshot(): Generator<ForcedWrite, void, void> {
    yield this.commitBackend();
    const { index } = this.#applied;
    if (index === this.#snapshotIndex) return;
    // A start ignores a snapshot whose index the WAL does not mark as committed.
    yield { kind: "append", hardState: this.#committedUpTo(index), entries: [] };
    const metadata = newSnapshotMetadata({ ...this.#applied, confState: this.#confState });
    yield {
      kind: "snapshot",
      snapshot: newSnapshot({ data: v2Document(this.#state.machine.parts.cluster), metadata }),
    };
    this.#snapshotIndex = index;
  }

  #committedUpTo(index: number): HardState {
    return { ...this.#hardState, commit: Math.max(this.#hardState.commit, index) };
  }
}
