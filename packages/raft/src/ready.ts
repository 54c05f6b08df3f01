/** Defines Ready, the output of raft, and builds one from raft's state without modifying that state. */
import type { Entry, HardState, Message, Snapshot } from "@quorate/proto";
import { MessageType, newHardState, newMessage } from "@quorate/proto";
import { commitSyncedResponse, isGuardingRemoval } from "./last-voter.ts";
import { hardState, type Raft, softState } from "./raft.ts";
import { LOCAL_APPEND_THREAD, LOCAL_APPLY_THREAD, type ReadState, type SoftState } from "./types.ts";

/**
 * A batch of work for the application; do not modify it. Handle it in this order: make `hardState`, `entries` and
 * `snapshot` durable; send `messages`; apply `snapshot` and `committedEntries`; call `advance`.
 *
 * With async storage writes, the application only delivers `messages`, and never calls `advance`. Some messages are
 * addressed to one of two local storage threads. Each thread must process its messages in order:
 * - The append thread makes the message's `entries`, `snapshot` and HardState (`storedHardState`) durable.
 * - The apply thread applies the message's `entries`.
 *
 * When a thread has finished a message, it delivers the message's `responses` to this member and to peers. Those
 * responses include everything that must wait for the disk, so all of the Ready's `messages` can be sent at once.
 * `splitReady` separates the work for the two threads from the messages to peers.
 */
export type Ready = {
  /** Present if the leader or the role changed. It need not be saved. */
  readonly softState: SoftState | undefined;
  /** Present if term, vote or commit changed. */
  readonly hardState: HardState | undefined;
  /** Each of these reads can be served once the applied index reaches its index. */
  readonly readStates: readonly ReadState[];
  /** Entries to make durable before any of `messages` is sent. */
  readonly entries: readonly Entry[];
  /** A snapshot to make durable. It replaces the log, even if it has no data. */
  readonly snapshot: Snapshot | undefined;
  /** Entries to apply. Each is returned once. */
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /** False if nothing needs a sync: there is only a new commit index, or only messages. */
  readonly mustSync: boolean;
};

/** The states that the application last received. A Ready includes a state only if it differs from these. */
export type PreviousState = { readonly softState: SoftState; readonly hardState: HardState };

export function buildReady(r: Raft, prev: PreviousState, asyncStorageWrites: boolean): Ready {
  const hard = hardState(r);
  const soft = softState(r);
  const entries = r.log.nextUnstableEntries();
  const snapshot = r.log.nextUnstableSnapshot();
  const ready = {
    softState: sameSoftState(soft, prev.softState) ? undefined : soft,
    hardState: sameHardState(hard, prev.hardState) ? undefined : hard,
    readStates: r.readStates.slice(),
    entries,
    snapshot,
    committedEntries: r.log.nextCommittedEntries(!asyncStorageWrites),
    messages: r.messages.slice(),
    mustSync: snapshot !== undefined || mustSync(hard, prev.hardState, entries.length),
  };
  const isGuarded = isGuardingRemoval(r);
  ready.mustSync ||= isGuarded && ready.hardState !== undefined;
  if (asyncStorageWrites) {
    if (isGuarded) ready.messages = sentAfterAppend(r, ready);
    else if (needsStorageAppend(r, ready)) ready.messages.push(storageAppend(r, ready));
    if (ready.committedEntries.length > 0) ready.messages.push(storageApply(r, ready.committedEntries));
  } else {
    for (const m of r.messagesAfterAppend) if (m.to !== r.id) ready.messages.push(m);
  }
  return ready;
}

/** Returns true if `buildReady` would return a non-empty Ready. */
export function hasReady(r: Raft, prev: PreviousState, asyncStorageWrites: boolean): boolean {
  return (
    r.messages.length > 0 ||
    r.messagesAfterAppend.length > 0 ||
    r.log.hasNextUnstableEntries() ||
    r.log.hasNextCommittedEntries(!asyncStorageWrites) ||
    r.log.nextUnstableSnapshot() !== undefined ||
    r.readStates.length > 0 ||
    r.lead !== prev.softState.lead ||
    r.state !== prev.softState.raftState ||
    r.term !== prev.hardState.term ||
    r.vote !== prev.hardState.vote ||
    r.log.committed !== prev.hardState.commit
  );
}

/**
 * Returns true if a write must be synced, because it has entries, a new term or a new vote (thesis 3.8). A new commit
 * index needs no sync, because raft can recover it.
 */
export function mustSync(state: HardState, previous: HardState, entryCount: number): boolean {
  return entryCount !== 0 || state.vote !== previous.vote || state.term !== previous.term;
}

export function isEmptyHardState(state: HardState | undefined): boolean {
  return state === undefined || (state.term === 0 && state.vote === 0n && state.commit === 0);
}

export function isEmptySnapshot(snapshot: Snapshot | undefined): boolean {
  return snapshot === undefined || snapshot.metadata.index === 0;
}

export function sameHardState(a: HardState, b: HardState): boolean {
  return a.term === b.term && a.vote === b.vote && a.commit === b.commit;
}

export function sameSoftState(a: SoftState, b: SoftState): boolean {
  return a.lead === b.lead && a.raftState === b.raftState;
}

type AppendWork = Pick<Ready, "entries" | "hardState" | "snapshot">;

function needsStorageAppend(r: Raft, work: AppendWork): boolean {
  return (
    work.entries.length > 0 ||
    work.hardState !== undefined ||
    work.snapshot !== undefined ||
    r.messagesAfterAppend.length > 0
  );
}

/** The complete HardState to save for a MsgStorageAppend, or undefined if it has not changed. */
export function storedHardState({ term, vote, commit }: Message): HardState | undefined {
  return term === 0 ? undefined : newHardState({ term, vote, commit });
}

/**
 * Builds the message for the append thread. The thread saves the entries, snapshot and HardState, and then delivers
 * `responses`, which holds the acknowledgements, votes and vote requests that had to wait for that write.
 */
function storageAppend(r: Raft, work: AppendWork): Message {
  const m = newMessage({
    type: MessageType.MsgStorageAppend,
    to: LOCAL_APPEND_THREAD,
    from: r.id,
    entries: [...work.entries],
    snapshot: work.snapshot,
    responses: r.messagesAfterAppend.slice(),
  });
  if (work.hardState !== undefined) {
    m.term = work.hardState.term;
    m.vote = work.hardState.vote;
    m.commit = work.hardState.commit;
  }
  const response = storageAppendResponse(r, work.snapshot);
  if (response !== undefined) m.responses.push(response);
  return m;
}

/**
 * Builds a Ready's messages while one of two voters is being removed (rule 2 in last-voter.ts). Messages to peers go
 * into the `responses` of the MsgStorageAppend, so that they are sent only once that write is durable. A MsgSnap need
 * not wait, because a snapshot covers only entries that are already applied.
 */
function sentAfterAppend(r: Raft, work: AppendWork): Message[] {
  const append = storageAppend(r, work);
  const snapshots: Message[] = [];
  for (const m of r.messages) (m.type === MessageType.MsgSnap ? snapshots : append.responses).push(m);
  if (work.hardState !== undefined) append.responses.push(commitSyncedResponse(r));
  return [...snapshots, append];
}

/**
 * Builds the response that tells raft that its log is durable up to the current last entry. Returns undefined if there
 * is nothing to acknowledge.
 *
 * The response names the last entry of the whole log. Within one term the log only grows, so that entry covers all
 * earlier entries.
 *
 * The response also carries the current term, to prevent an ABA problem. An entry can be overwritten and then appended
 * again in a later term. The response to the first write must not mark the second write as durable.
 */
export function storageAppendResponse(r: Raft, snapshot: Snapshot | undefined): Message | undefined {
  const hasEntries = r.log.hasNextOrInProgressUnstableEntries();
  if (!hasEntries && snapshot === undefined) return undefined;
  const last = hasEntries ? r.log.lastEntryId() : { term: 0, index: 0 };
  return newMessage({
    type: MessageType.MsgStorageAppendResp,
    to: r.id,
    from: LOCAL_APPEND_THREAD,
    term: r.term,
    index: last.index,
    logTerm: last.term,
    snapshot,
  });
}

function storageApply(r: Raft, entries: readonly Entry[]): Message {
  return newMessage({
    type: MessageType.MsgStorageApply,
    to: LOCAL_APPLY_THREAD,
    from: r.id,
    entries: [...entries],
    responses: [storageApplyResponse(r, entries)],
  });
}

/** Builds the response that tells raft that entries were applied. It has no term, because it is valid in any term. */
export function storageApplyResponse(r: Raft, entries: readonly Entry[]): Message {
  return newMessage({
    type: MessageType.MsgStorageApplyResp,
    to: r.id,
    from: LOCAL_APPLY_THREAD,
    entries: [...entries],
  });
}
