/**
 * Node puts queues in front of a RawNode, so that many callers can share the RawNode. It corresponds to etcd's Node,
 * but has no goroutines. Each call queues its input and schedules `run`, which passes all queued input to raft and
 * builds one Ready. As a result, all proposals from one turn of the event loop share one append, one sync and one
 * message per follower.
 *
 *   propose --> propc --+
 *   step -----> recvc --+--> run: step ... --> Ready --> onReady (the application) --> advance --> next Ready
 *   tick -----> ticks --+
 *
 * Node owns the queues and the RawNode. It does no I/O and never blocks. The application's `schedule` callback decides
 * when `run` is called.
 */
import { messageOf, RingQueue, unknownOptionIn } from "@quorate/base";
import {
  type ConfChangeV2,
  type ConfState,
  type Entry,
  type Message,
  MessageType,
  newEntry,
  newMessage,
} from "@quorate/proto";
import { checkBytes, checkConfChange } from "./arguments.ts";
import { type ConfChangeAny, encodeConfChange } from "./conf-change.ts";
import type { Config } from "./config.ts";
import { RaftError } from "./errors.ts";
import { isLocalMessage, isLocalMessageTarget, isResponseMessage } from "./message-type.ts";
import { x } from "./raft.ts";
import { type Peer, RawNode } from "./raw-node.ts";
import type { Ready } from "./ready.ts";
import type { Status } from "./status.ts";
import type { Progress } from "./tracker/progress.ts";
import { NONE, type NodeId, type SnapshotStatus } from "./types.ts";

/** Limit on the ticks that wait for the next `Node.run`. Further ticks are dropped with a warning. */
export const MAX_QUEUED_TICKS = 128;
/** Limit on the proposals that wait for a leader or for the next `Node.run`. */
export const MAX_QUEUED_PROPOSALS = 16_384;
/** Limit on the received messages that wait for the next `Node.run`. */
export const MAX_QUEUED_MESSAGES = 16_384;
/** The most proposals that are combined into one MsgProp. */
const MAX_BATCHED_PROPOSALS = 1_024;

/**
 * Called with undefined once a proposal is appended or forwarded to the leader, or with an error if it is rejected. An
 * appended or forwarded proposal may still be lost.
 */
export type ProposalDone = (error: RaftError | undefined) => void;

/** The callbacks that the application provides to a Node. */
export type NodeDeps = {
  /** Must call `turn` once, soon, but not synchronously. `turn` processes the node's queued input. */
  readonly schedule: (turn: () => void) => void;
  /** Receives each Ready, like etcd's Ready channel. `advance` may be called from within it or later. */
  readonly onReady: (ready: Ready) => void;
  /**
   * Backpressure for async storage writes: return false to postpone the next Ready. The node asks again the next time
   * it runs, which is at the latest after the next tick.
   */
  readonly takesReady?: () => boolean;
  /** Called for a rejected message. On `CommitOutOfRange` stop the member: it has lost acknowledged entries. */
  readonly onRefused?: (error: RaftError, m: Message) => void;
};

const DEPS: Record<keyof NodeDeps, true> = { schedule: true, onReady: true, takesReady: true, onRefused: true };

/** A proposal in the queue. */
export type Proposal = {
  readonly message: Message;
  readonly done: ProposalDone | undefined;
  /** Set if this proposes a configuration change. A change is never batched, so it cannot make other proposals fail. */
  readonly change?: ConfChangeAny;
  /** If set, the proposal is dropped unless this member is the leader of this term. */
  readonly term?: number;
  cancelled: boolean;
};

export class Node {
  readonly #raw: RawNode;
  readonly #config: Config;
  readonly #deps: NodeDeps;
  readonly #propc = new RingQueue<Proposal>(MAX_QUEUED_PROPOSALS);
  readonly #recvc = new RingQueue<Message>(MAX_QUEUED_MESSAGES);
  #ticks = 0;
  #lead: NodeId = NONE;
  #scheduled = false;
  #stopped = false;
  /**
   * True while the application has a Ready and has not called `advance` yet. Always false with async storage writes.
   */
  #advancePending = false;
  readonly #turn = (): void => {
    this.#scheduled = false;
    this.run();
  };

  /** Use `startNode` or `restartNode`. */
  constructor(raw: RawNode, config: Config, deps: NodeDeps) {
    const problem = unknownOptionIn(deps, [Object.keys(DEPS)]);
    if (problem !== undefined) throw new RaftError("InvalidConfig", problem);
    this.#raw = raw;
    this.#config = config;
    this.#deps = deps;
    this.#wake();
  }

  /** Advances logical time. */
  tick(): void {
    if (this.#ticks >= MAX_QUEUED_TICKS) {
      this.#config.logger?.warn(`${x(this.#config.id)} A tick missed to fire. Node blocks too long!`);
      return;
    }
    this.#ticks++;
    this.#wake();
  }

  /** Proposes a payload (steps 5 and 6 of the write path). The proposal stays queued while no leader is known. */
  propose(data: Uint8Array, done?: ProposalDone): Proposal {
    if (this.#config.trace?.active) this.#config.trace.emit("Node.propose", this.#config.id, {});
    checkBytes("data", data);
    return this.#enqueueProposal({ message: proposalOf(newEntry({ data })), done, cancelled: false });
  }

  /**
   * Like `propose`, but never forwards the proposal. This member must be the leader of `term` when the proposal leaves
   * the queue. Otherwise the proposal fails with `ProposalDropped`.
   */
  proposeAsLeader(data: Uint8Array, term: number, done?: ProposalDone): Proposal {
    checkBytes("data", data);
    return this.#enqueueProposal({ message: proposalOf(newEntry({ data })), done, term, cancelled: false });
  }

  /** Proposes a configuration change. On the leader, `done` receives an error if the change is rejected. */
  proposeConfChange(change: ConfChangeAny, done?: ProposalDone): Proposal {
    checkConfChange(change);
    const message = proposalOf(newEntry(encodeConfChange(change)));
    return this.#enqueueProposal({ message, done, change, cancelled: false });
  }

  /** Cancels a proposal that is still queued. A proposal that has already left the queue may still commit. */
  cancel(proposal: Proposal): void {
    proposal.cancelled = true;
  }

  /**
   * Accepts a message from the transport, or one of the `responses` of a storage thread.
   * @throws RaftError `StepLocalMsg` for a local message, `QueueFull`, `Stopped`.
   */
  step(m: Message): void {
    if (isLocalMessage(m.type) && !isResponseMessage(m.type)) {
      throw new RaftError("StepLocalMsg", "raft: cannot step raft local message");
    }
    if (m.type !== MessageType.MsgProp) return this.#receive(m);
    const problem = this.#queueProposal({ message: m, done: undefined, cancelled: false });
    if (problem !== undefined) throw problem;
  }

  /** Starts an election without waiting for the timeout. */
  campaign(): void {
    this.#control(() => this.#raw.campaign());
  }

  /** Asks the leader to transfer leadership to `transferee`. */
  transferLeadership(transferee: NodeId): void {
    this.#control(() => this.#raw.transferLeader(transferee));
  }

  forgetLeader(): void {
    this.#control(() => this.#raw.forgetLeader());
  }

  /**
   * Requests a read index; see `RawNode.readIndex`.
   * @throws RaftError `TooManyReads`.
   */
  readIndex(requestCtx: Uint8Array): void {
    this.#control(() => this.#raw.readIndex(requestCtx));
  }

  reportUnreachable(id: NodeId): void {
    this.#control(() => this.#raw.reportUnreachable(id));
  }

  reportSnapshot(id: NodeId, outcome: SnapshotStatus): void {
    this.#control(() => this.#raw.reportSnapshot(id, outcome));
  }

  /** Call this when a committed configuration change is applied. Returns the ConfState for the next snapshot. */
  applyConfChange(change: ConfChangeV2): ConfState {
    const confState = this.#raw.applyConfChange(change);
    this.#wake();
    return confState;
  }

  /** Reports that the last Ready is saved, sent and applied, so that the node can deliver the next Ready. */
  advance(): void {
    if (this.#stopped) return;
    if (this.#config.trace?.active) this.#config.trace.emit("Node.advance", this.#config.id, {});
    this.#raw.advance();
    this.#advancePending = false;
    this.#wake();
  }

  /** Returns the member's status, or undefined once the node has stopped. */
  status(): Status | undefined {
    return this.#stopped ? undefined : this.#raw.status();
  }

  /** Visits each member's progress, which is cheaper than `status`; see `RawNode.withProgress`. */
  withProgress(visit: (id: NodeId, progress: Readonly<Progress>) => void): void {
    this.#raw.withProgress(visit);
  }

  /** Stops the node. Queued proposals fail with `Stopped`. Idempotent. */
  stop(): void {
    if (this.#stopped) return;
    this.#stopped = true;
    for (const { done, cancelled } of this.#propc.drain()) if (!cancelled) done?.(stopped());
    this.#recvc.drain();
  }

  /**
   * Passes all queued ticks, messages and proposals to raft, and then gives the application a Ready (steps 7 and 16 of
   * the write path). Every method that queues input schedules this call, so the application need not make it.
   */
  run(): void {
    if (this.#stopped) return;
    if (this.#ticks > 0) this.#dropCancelled();
    for (; this.#ticks > 0; this.#ticks--) this.#raw.tick();
    for (let n = this.#recvc.length; n > 0; n--) this.#stepReceived(this.#recvc.shift() as Message);
    this.#updateLeader();
    // Proposals stay queued while there is no leader, because an election is usually short.
    while (this.#lead !== NONE && this.#propc.length > 0) this.#stepProposals();
    if (this.#advancePending || !this.#raw.hasReady() || this.#deps.takesReady?.() === false) return;
    const ready = this.#raw.ready();
    this.#advancePending = !this.#config.asyncStorageWrites;
    if (this.#config.trace?.active) this.#traceReady(ready);
    this.#deps.onReady(ready);
    // Raft may have work left, such as more entries to apply. Without another run, that work would wait for new input.
    if (!this.#advancePending && this.#raw.hasReady()) this.#wake();
  }

  /** Without a leader nothing leaves the queue, so cancelled proposals would fill it. */
  #dropCancelled(): void {
    if (this.#lead !== NONE) return;
    for (const proposal of this.#propc.drain()) if (!proposal.cancelled) this.#propc.push(proposal);
  }

  #enqueueProposal(proposal: Proposal): Proposal {
    const problem = this.#queueProposal(proposal);
    if (problem !== undefined) proposal.done?.(problem);
    return proposal;
  }

  /** Returns an error if the proposal could not be queued. */
  #queueProposal(proposal: Proposal): RaftError | undefined {
    if (this.#stopped) return stopped();
    if (!this.#propc.push(proposal)) return queueFull("proposals");
    if (this.#config.trace?.active) this.#config.trace.emit("Node.propc", this.#config.id, {});
    this.#wake();
    return undefined;
  }

  #receive(m: Message): void {
    if (this.#stopped) throw stopped();
    // Responses of the local storage threads bypass the queue: they are never resent, so they must not be dropped.
    if (m.from === this.#config.id || isLocalMessageTarget(m.from)) this.#stepReceived(m);
    else if (!this.#recvc.push(m)) throw queueFull("messages");
    this.#wake();
  }

  #stepReceived(m: Message): void {
    try {
      this.#raw.step(m);
    } catch (error) {
      this.#refused(error, m);
    }
  }

  /**
   * Passes queued proposals to raft as one message, so that each follower gets one MsgApp. If the batch is dropped, for
   * example by the limit on uncommitted size, each proposal is retried alone.
   */
  #stepProposals(): void {
    const batch: Proposal[] = [];
    while (batch.length < MAX_BATCHED_PROPOSALS && this.#propc.length > 0) {
      const proposal = this.#propc.shift() as Proposal;
      if (proposal.cancelled) continue;
      if (proposal.term !== undefined && !this.#leads(proposal.term)) {
        proposal.done?.(new RaftError("ProposalDropped", `raft: not the leader of term ${proposal.term}`));
        continue;
      }
      if (proposal.change !== undefined) {
        this.#stepBatch(batch);
        return this.#stepBatch([proposal]);
      }
      batch.push(proposal);
    }
    this.#stepBatch(batch);
  }

  #leads(term: number): boolean {
    const { lead, hardState } = this.#raw.basicStatus();
    return lead === this.#config.id && hardState.term === term;
  }

  #stepBatch(batch: readonly Proposal[]): void {
    if (batch.length === 0) return;
    const error = this.#tryPropose(batch);
    if (error !== undefined && batch.length > 1) {
      for (const proposal of batch) proposal.done?.(this.#tryPropose([proposal]));
      return;
    }
    for (const { done } of batch) done?.(error);
  }

  #tryPropose(batch: readonly Proposal[]): RaftError | undefined {
    const message = batch.length === 1 ? batch[0]!.message : combined(batch);
    message.from = this.#config.id;
    if (this.#config.trace?.active) this.#config.trace.emit("Node.run", this.#config.id, { note: `${batch.length}` });
    try {
      if (batch[0]?.change === undefined) this.#raw.step(message);
      else this.#raw.proposeConfChange(batch[0].change);
      return undefined;
    } catch (error) {
      if (error instanceof RaftError) return error;
      throw error;
    }
  }

  #control(action: () => void): void {
    if (this.#stopped) return;
    action();
    this.#wake();
  }

  #refused(error: unknown, m: Message): void {
    if (!(error instanceof RaftError)) throw error;
    // Responses from a recently removed peer are expected.
    if (error.code === "StepPeerNotFound") return;
    this.#config.logger?.debug(`${x(this.#config.id)} refused a message from ${x(m.from)}: ${messageOf(error)}`);
    this.#deps.onRefused?.(error, m);
  }

  #updateLeader(): void {
    const { lead, hardState } = this.#raw.basicStatus();
    if (lead === this.#lead) return;
    const self = x(this.#config.id);
    const term = hardState.term;
    let line = `raft.node: ${self} lost leader ${x(this.#lead)} at term ${term}`;
    if (this.#lead === NONE) line = `raft.node: ${self} elected leader ${x(lead)} at term ${term}`;
    else if (lead !== NONE)
      line = `raft.node: ${self} changed leader from ${x(this.#lead)} to ${x(lead)} at term ${term}`;
    this.#config.logger?.info(line);
    this.#lead = lead;
  }

  #traceReady(ready: Ready): void {
    const last = ready.entries[ready.entries.length - 1];
    const index = last === undefined ? {} : { term: last.term, index: last.index };
    this.#config.trace?.emit("Node.run.ready", this.#config.id, { ...index, note: `${ready.entries.length}` });
  }

  #wake(): void {
    if (this.#scheduled || this.#stopped) return;
    this.#scheduled = true;
    this.#deps.schedule(this.#turn);
  }
}

/**
 * Starts a member of a new cluster, with one configuration entry per peer.
 * @throws RaftError `Bootstrap`.
 */
export function startNode(config: Config, peers: readonly Peer[], deps: NodeDeps): Node {
  if (peers.length === 0) throw new RaftError("Bootstrap", "no peers given; use RestartNode instead");
  const raw = new RawNode(config);
  raw.bootstrap(peers);
  return new Node(raw, config, deps);
}

/** Starts a member from its storage. A member that joins a running cluster starts with an empty storage. */
export function restartNode(config: Config, deps: NodeDeps): Node {
  return new Node(new RawNode(config), config, deps);
}

function proposalOf(entry: Entry): Message {
  return newMessage({ type: MessageType.MsgProp, entries: [entry] });
}

function combined(batch: readonly Proposal[]): Message {
  const entries: Entry[] = [];
  for (const { message } of batch) for (const entry of message.entries) entries.push(entry);
  return newMessage({ type: MessageType.MsgProp, entries });
}

function stopped(): RaftError {
  return new RaftError("Stopped", "raft: stopped");
}

function queueFull(what: string): RaftError {
  return new RaftError("QueueFull", `raft: too many ${what} are waiting`);
}
