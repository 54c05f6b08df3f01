/**
 * RawNode is the public interface of one raft member. A single owner passes it input and handles its Readys. Node
 * (node.ts) adds queues for many callers.
 *
 *     loop: tick / step / propose ...  ->  if hasReady(): ready()  ->  save, send, apply  ->  advance()
 *
 * Methods throw RaftError where their comment says so, and TypeError for an argument of the wrong type. Any other
 * exception is a broken invariant, and the member must stop.
 */
import { assert, fail } from "@quorate/base";
import {
  ConfChangeType,
  type ConfChangeV2,
  type ConfState,
  type Message,
  MessageType,
  newConfChange,
  newEntry,
  newHardState,
  newMessage,
} from "@quorate/proto";
import { checkBytes, checkConfChange, checkConfChangeV2, checkId, messageFieldProblem } from "./arguments.ts";
import { type ConfChangeAny, confChangeAsV2, encodeConfChange } from "./conf-change.ts";
import { checkProposedConfChange } from "./conf-change-admission.ts";
import type { Config } from "./config.ts";
import { entriesSize } from "./entries.ts";
import { invalidMessage, RaftError } from "./errors.ts";
import { commitSyncedResponse, isGuardingRemoval } from "./last-voter.ts";
import { applyConfChange } from "./membership.ts";
import { checkMessage, isLocalMessage, isLocalMessageTarget, isResponseMessage } from "./message-type.ts";
import { newRaft } from "./new-raft.ts";
import { hardState, isLeader, type Raft, softState } from "./raft.ts";
import {
  buildReady,
  hasReady,
  type PreviousState,
  type Ready,
  storageAppendResponse,
  storageApplyResponse,
} from "./ready.ts";
import { bcastMissingEntries } from "./replication.ts";
import { becomeFollower } from "./roles.ts";
import { traceState } from "./state-trace.ts";
import { type BasicStatus, basicStatus, type Inspection, inspect, type Status, status } from "./status.ts";
import { step } from "./step.ts";
import { tick } from "./tick.ts";
import type { Progress } from "./tracker/progress.ts";
import { NONE, type NodeId, type SnapshotStatus } from "./types.ts";

/** An initial member of a new cluster. `context` is stored in its configuration entry. */
export type Peer = { readonly id: NodeId; readonly context?: Uint8Array };

/**
 * One member of a raft cluster, without I/O or a clock.
 * @example
 * import { MemoryStorage, RawNode } from "quorate/raft";
 *
 * const storage = new MemoryStorage();
 * const node = new RawNode({ id: 1n, storage, electionTick: 10, heartbeatTick: 1, maxInflightMsgs: 256 });
 * node.bootstrap([{ id: 1n }]);
 * // Run this loop after each call of tick(), step() or propose().
 * while (node.hasReady()) {
 *   const ready = node.ready();
 *   storage.save(ready);
 *   // Now send ready.messages, and apply ready.committedEntries.
 *   // Pass each change of the members among them to node.applyConfChange().
 *   node.advance();
 * }
 * console.log(storage.lastIndex()); // prints 1
 */
export class RawNode {
  readonly #raft: Raft;
  readonly #asyncStorageWrites: boolean;
  #prev: PreviousState;
  /**
   * The messages that tell raft that the last Ready was saved and applied. `advance` passes them to raft. They are not
   * used with async storage writes.
   */
  #stepsOnAdvance: Message[] = [];

  /**
   * @throws RaftError `InvalidConfig`.
   */
  constructor(config: Config) {
    this.#raft = newRaft(config);
    this.#asyncStorageWrites = this.#raft.config.asyncStorageWrites;
    this.#prev = { softState: softState(this.#raft), hardState: hardState(this.#raft) };
  }

  /**
   * Starts the log of a new cluster with one configuration change per peer.
   * @throws RaftError `Bootstrap`.
   */
  bootstrap(peers: readonly Peer[]): void {
    if (peers.length === 0) throw new RaftError("Bootstrap", "must provide at least one peer to Bootstrap");
    for (const { id } of peers) checkId("id of a peer", id);
    const r = this.#raft;
    if (r.log.storage.lastIndex() !== 0) throw new RaftError("Bootstrap", "can't bootstrap a nonempty Storage");
    // A Ready includes the HardState only if it has changed. Clear the previous HardState, so that the first Ready
    // includes the initial HardState.
    this.#prev = { ...this.#prev, hardState: newHardState() };
    becomeFollower(r, 1, NONE);
    const changes = peers.map(({ id, context }) =>
      newConfChange({ type: ConfChangeType.ConfChangeAddNode, nodeId: id, context }),
    );
    const entries = changes.map((change, i) =>
      newEntry({ ...encodeConfChange({ kind: "v1", change }), term: 1, index: i + 1 }),
    );
    r.log.append(entries);
    // The entries count as committed, because every initial member writes the same ones. The changes are applied now,
    // so that this member can campaign at once. The application applies them again when it gets them in a Ready, which
    // is harmless.
    r.log.committed = entries.length;
    for (const change of changes) applyConfChange(r, confChangeAsV2({ kind: "v1", change }));
  }

  /** Advances logical time by one tick. */
  tick(): void {
    tick(this.#raft);
  }

  /**
   * Advances the election timer of an idle raft group, but never starts an election. etcd has deprecated this method,
   * and it is kept for compatibility.
   */
  tickQuiesced(): void {
    this.#raft.electionElapsed++;
  }

  /** Starts an election without waiting for the timeout. */
  campaign(): void {
    step(this.#raft, newMessage({ type: MessageType.MsgHup }));
  }

  /**
   * Proposes a payload. The log takes ownership of `data`.
   * @throws RaftError `ProposalDropped`, with the reason.
   */
  propose(data: Uint8Array): void {
    checkBytes("data", data);
    this.#propose(newEntry({ data }));
  }

  /**
   * Proposes a configuration change. A leader throws if it rejects the change. A follower forwards the change, and if
   * the leader then rejects it, an empty entry is committed in its place.
   * @throws RaftError `ProposalDropped`, `InvalidConfChange`.
   */
  proposeConfChange(change: ConfChangeAny): void {
    checkConfChange(change);
    checkProposedConfChange(this.#raft, change);
    this.#propose(newEntry(encodeConfChange(change)));
  }

  /**
   * Call this when a committed configuration change is applied. Returns the ConfState for the next snapshot. To reject
   * a change, pass it with its node ids set to 0. An invalid change is ignored.
   */
  applyConfChange(change: ConfChangeV2): ConfState {
    checkConfChangeV2(change);
    return applyConfChange(this.#raft, change);
  }

  /**
   * Processes a message from a peer or a response from a storage thread, and takes ownership of it.
   * @throws RaftError `StepLocalMsg`, `StepPeerNotFound`, `InvalidMessage`, `CommitOutOfRange`, `ProposalDropped`,
   * `TooManyReads`.
   */
  step(m: Message): void {
    const problem = messageFieldProblem(m);
    if (problem !== undefined) throw invalidMessage(problem);
    const fromStorage = isLocalMessageTarget(m.from);
    if (isLocalMessage(m.type)) {
      if (!fromStorage) throw new RaftError("StepLocalMsg", "raft: cannot step raft local message");
      this.#checkStorageResponse(m);
    } else if (isResponseMessage(m.type) && !this.#raft.tracker.progress.has(m.from)) {
      throw new RaftError("StepPeerNotFound", "raft: cannot step as peer not found");
    }
    checkMessage(m, this.#raft.id);
    step(this.#raft, m);
  }

  /** Returns the pending work. Unless storage writes are async, call `advance` before calling this again. */
  ready(): Ready {
    const ready = this.readyWithoutAccept();
    this.#accept(ready);
    return ready;
  }

  /** Returns what `ready` would return, without changing any state. */
  readyWithoutAccept(): Ready {
    return buildReady(this.#raft, this.#prev, this.#asyncStorageWrites);
  }

  hasReady(): boolean {
    return hasReady(this.#raft, this.#prev, this.#asyncStorageWrites);
  }

  /** Reports that the last Ready is saved, sent and applied. Must not be called with async storage writes. */
  advance(): void {
    assert(!this.#asyncStorageWrites, "Advance must not be called when using AsyncStorageWrites");
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    for (const m of steps) this.#stepOwn(m);
  }

  status(): Status {
    return status(this.#raft);
  }

  basicStatus(): BasicStatus {
    return basicStatus(this.#raft);
  }

  /** A detailed view of the state, for debugging. It reads the whole log from the storage, and changes nothing. */
  inspect(): Inspection {
    return inspect(this.#raft);
  }

  /** Visits each peer's progress in order of id. The records are not copies: do not keep or modify them. */
  withProgress(visit: (id: NodeId, progress: Readonly<Progress>) => void): void {
    for (const peer of this.#raft.tracker.peers) visit(peer.id, peer);
  }

  /** Reports that a message to `id` could not be delivered. */
  reportUnreachable(id: NodeId): void {
    checkId("id", id);
    step(this.#raft, newMessage({ type: MessageType.MsgUnreachable, from: id }));
  }

  /**
   * Call this when the storage has loaded the entries for which it threw `LogTemporarilyUnavailable`. A leader then
   * sends them to the peers that need them.
   */
  entriesAvailable(): void {
    if (isLeader(this.#raft)) bcastMissingEntries(this.#raft);
  }

  /** Reports the outcome of sending a snapshot to `id`. The leader pauses appends to that peer while it waits. */
  reportSnapshot(id: NodeId, outcome: SnapshotStatus): void {
    checkId("id", id);
    step(this.#raft, newMessage({ type: MessageType.MsgSnapStatus, from: id, reject: outcome === "failure" }));
  }

  /** Asks the leader to transfer leadership to `transferee`. */
  transferLeader(transferee: NodeId): void {
    checkId("transferee", transferee);
    step(this.#raft, newMessage({ type: MessageType.MsgTransferLeader, from: transferee }));
  }

  /**
   * Makes a leader a follower in the same term, as if it had lost its quorum. Unlike a transfer, this needs no peer
   * with a complete log. It does nothing on other members.
   */
  stepDown(): void {
    if (isLeader(this.#raft)) becomeFollower(this.#raft, this.#raft.term, NONE);
  }

  /** Makes a follower forget its leader, so that it can vote for another member at once. */
  forgetLeader(): void {
    step(this.#raft, newMessage({ type: MessageType.MsgForgetLeader }));
  }

  /**
   * Requests a read index for a linearizable read. The result is a ReadState in a later Ready. It never arrives if
   * there is no leader or a message is lost; retry with a new context after a timeout.
   * @param requestCtx Must be unique among this member's requests.
   * @throws RaftError `TooManyReads`.
   */
  readIndex(requestCtx: Uint8Array): void {
    checkBytes("requestCtx", requestCtx);
    step(this.#raft, newMessage({ type: MessageType.MsgReadIndex, entries: [newEntry({ data: requestCtx })] }));
  }

  /** Implements `setRandomizedElectionTimeout`. Call that function instead. */
  overrideElectionTimeout(ticks: number): void {
    this.#raft.randomizedElectionTimeout = ticks;
  }

  #propose(entry: ReturnType<typeof newEntry>): void {
    step(this.#raft, newMessage({ type: MessageType.MsgProp, from: this.#raft.id, entries: [entry] }));
  }

  #accept(ready: Ready): void {
    const r = this.#raft;
    this.#prev = {
      softState: ready.softState ?? this.#prev.softState,
      hardState: ready.hardState ?? this.#prev.hardState,
    };
    if (ready.readStates.length > 0) r.readStates = [];
    if (!this.#asyncStorageWrites) this.#planAdvance(ready);
    r.messages = [];
    r.messagesAfterAppend = [];
    r.log.acceptUnstable();
    const last = ready.committedEntries[ready.committedEntries.length - 1];
    if (last !== undefined) {
      r.log.acceptApplying(last.index, entriesSize(ready.committedEntries), !this.#asyncStorageWrites);
    }
    traceState(r, "Ready");
  }

  /**
   * Prepares the messages that `advance` will pass to raft. Synchronous storage writes use no storage threads, so these
   * messages take the place of the threads' responses. They have the same order: first this member's votes and
   * acknowledgements to itself, then the append response, and then the apply response.
   */
  #planAdvance(ready: Ready): void {
    if (this.#stepsOnAdvance.length !== 0) fail("two accepted Ready structs without call to Advance");
    const r = this.#raft;
    const steps = r.messagesAfterAppend.filter((m) => m.to === r.id);
    const appended = storageAppendResponse(r, ready.snapshot);
    if (appended !== undefined) steps.push(appended);
    if (isGuardingRemoval(r)) steps.push(commitSyncedResponse(r));
    if (ready.committedEntries.length > 0) steps.push(storageApplyResponse(r, ready.committedEntries));
    this.#stepsOnAdvance = steps;
  }

  /**
   * Passes raft a message that this member sent to itself. The message may be stale by now, so a rejection is ignored.
   */
  #stepOwn(m: Message): void {
    try {
      step(this.#raft, m);
    } catch (error) {
      if (!(error instanceof RaftError)) throw error;
    }
  }

  /** Rejects a storage response that reports an entry as durable or applied before any Ready has contained it. */
  #checkStorageResponse(m: Message): void {
    const { applied, applying, committed, unstable } = this.#raft.log;
    const last = m.entries[m.entries.length - 1];
    if (m.type === MessageType.MsgStorageApplyResp && last !== undefined && last.index > Math.max(applied, applying)) {
      throw new RaftError("InvalidMessage", `raft: invalid message: applied index ${last.index} was not handed out`);
    }
    // A response from an older term is exempt from the next check. Its entry may have been overwritten and then
    // appended again, so the entry can look unwritten although the response is genuine. `step` ignores that entry
    // anyway.
    const isCurrent = m.term === 0 || m.term >= this.#raft.term;
    const isUnwritten = m.index >= unstable.offsetInProgress && unstable.maybeTerm(m.index) === m.logTerm;
    if (m.type === MessageType.MsgStorageAppendResp && isCurrent && isUnwritten) {
      throw new RaftError("InvalidMessage", `raft: invalid message: entry ${m.index} was not handed out`);
    }
    if (m.snapshot !== undefined && m.snapshot.metadata.index > committed) {
      throw new RaftError(
        "InvalidMessage",
        `raft: invalid message: snapshot ${m.snapshot.metadata.index} is not committed`,
      );
    }
  }
}

/** Overrides the randomized election timeout until its next reset. For deterministic tests and simulators. */
export function setRandomizedElectionTimeout(node: RawNode, ticks: number): void {
  node.overrideElectionTimeout(ticks);
}
