/**
 * Handles each Ready of raft: appends go to the log, messages to the peers, and committed entries to the state machine.
 * Nothing is acknowledged before it is on disk, and nothing is applied while a snapshot is being restored.
 *
 * It overlaps the steps that raftexample/src/raft-node.ts does one after another.
 */
import { type Logger, messageOf, type TracePoints } from "@quorate/base";
import {
  type ConfState,
  type Entry,
  EntryType,
  type HardState,
  type Message,
  MessageType,
  type Snapshot,
} from "@quorate/proto";
import {
  type Append,
  AppendLine,
  LogBacklog,
  type Node,
  payloadsSize,
  type Ready,
  StateType,
  type Status,
  splitReady,
} from "@quorate/raft";
import { RepeatedAcks } from "@quorate/raftkit";
import { withCallbacks } from "@quorate/storage";
import { splitForwarded } from "../commands/forwarding.ts";
import type { Host } from "../ports.ts";
import { Snapshots, type SnapshotsDeps } from "../snapshots/snapshots.ts";
import { TransferPauses } from "../snapshots/transfer-pauses.ts";
import { ApplyQueue } from "./apply-queue.ts";
import { DiskLatency } from "./disk-latency.ts";
import { Publisher, type PublisherDeps } from "./publisher.ts";
import { ELECTION_TICKS } from "./start-raft.ts";

/** Durable storage: the WAL and the snapshot files. Calls take effect in order; a rejection is fatal. */
export type LoopStorage = SnapshotsDeps["storage"] & {
  /** Resolves once saved, synced first if `mustSync`. */
  readonly save: (hardState: HardState | undefined, entries: readonly Entry[], mustSync: boolean) => Promise<void>;
};

/** The transport. */
export type Peers = PublisherDeps["peers"] & {
  readonly send: (messages: readonly Message[]) => void;
  readonly sendSnapshot: (message: Message) => void;
};

export type ReadyLoopDeps = PublisherDeps &
  SnapshotsDeps & {
    /** For `ReadyLoop`, the node must be configured with asynchronous storage writes. */
    readonly node: Node;
    readonly storage: LoopStorage;
    readonly peers: Peers;
    /** Receives the result of a ReadIndex request. */
    readonly onReadState: (requestCtx: Uint8Array, index: number) => void;
    /** Called when raft's soft state changes, with the leader or 0. */
    readonly onLeader?: (id: bigint) => void;
    /** Called whenever applying pauses, with the time that it has taken. */
    readonly onSlice?: (ms: number) => void;
    /** Called when the disk or an assertion has failed, and the member must stop. It corresponds to etcd's errorC. */
    readonly onFatal: (error: unknown) => void;
    readonly logger: Logger;
    readonly trace: TracePoints;
  };

/** The point from which a member starts, which is its newest snapshot, or the later point of a clean stop. */
export type StartPoint = {
  readonly confState: ConfState;
  readonly appliedIndex: number;
  readonly snapshotIndex: number;
  /** Holds the snapshot at `snapshotIndex` with its data, for followers that need it. */
  readonly snapshot?: Snapshot | undefined;
  /** Resolves when the state machine has the state at `appliedIndex`. */
  readonly restoring?: Promise<void> | undefined;
};

export class ReadyLoop {
  readonly snapshots: Snapshots;
  readonly diskLatency: DiskLatency;
  readonly #deps: ReadyLoopDeps;
  readonly #appends: AppendLine;
  readonly #publisher: Publisher;
  readonly #applies: ApplyQueue;
  readonly #forwardBytes: number;
  readonly #pauses = new TransferPauses();
  readonly #acks = new RepeatedAcks();
  #commitIndex = 0;
  #unsavedBytes = 0;
  #isLeader = false;
  readonly #backlog = new LogBacklog(ELECTION_TICKS);
  #stopped = false;

  constructor(deps: ReadyLoopDeps, start: StartPoint, host: Pick<Host, "now" | "nextTurn" | "limits">) {
    this.#deps = deps;
    this.#forwardBytes = host.limits.forwardBytes;
    this.diskLatency = new DiskLatency(host.now);
    this.#publisher = new Publisher(deps, start);
    this.snapshots = new Snapshots(deps, start, {
      applied: () => (this.#stopped || this.#applies.isRestoring ? undefined : this.#publisher),
      status: () => deps.node.status(),
      onFailed: (error) => this.#fatal(error),
    });
    this.#applies = new ApplyQueue(
      {
        publisher: this.#publisher,
        host,
        respond: (responses) => this.#respond(responses),
        afterSlice: (sliceMs) => {
          deps.onSlice?.(sliceMs);
          this.snapshots.maybeSave();
        },
        onFailed: (error) => this.#fatal(error),
      },
      start.restoring,
    );
    const storage = withCallbacks(deps.storage, (error) => this.#fatal(error));
    this.#appends = new AppendLine(
      {
        save: storage.save,
        // Copy the data, because the storage takes ownership of it and the state machine needs it too.
        saveSnapshot: (snapshot, done) => storage.saveSnapshot({ ...snapshot, data: copyOf(snapshot.data) }, done),
      },
      (append) => this.#appended(append),
    );
  }

  get appliedIndex(): number {
    return this.#publisher.appliedIndex;
  }

  /** Raft's configuration at the applied index. */
  get confState(): ConfState {
    return this.#publisher.confState;
  }

  /** This stays true if the loop has stopped during a restore. */
  get isRestoring(): boolean {
    return this.#applies.isRestoring;
  }

  get unapplied(): number {
    return this.#commitIndex - this.appliedIndex;
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  /**
   * True if the loop can accept the next Ready. It is false while disk writes are far behind. This member then sends no
   * raft messages. If it is the leader, its heartbeats stop too, so the others elect a member with a working disk.
   */
  get takesReady(): boolean {
    return !this.#backlog.isLong && !this.#backlog.isStuck;
  }

  /** The bytes that the log may take now. */
  get allowance(): number {
    const { pressure, log } = this.#deps;
    if (pressure === undefined) return Number.POSITIVE_INFINITY;
    const { savedIndex, savingIndex } = this.snapshots;
    // A restore can take long, and frees no space.
    const commitIndex = this.#applies.isRestoring ? 0 : this.#commitIndex;
    const { appliedIndex } = this;
    return pressure.allowance({
      log,
      unsavedBytes: this.#unsavedBytes,
      savedIndex,
      savingIndex,
      appliedIndex,
      commitIndex,
    });
  }

  status(): Status | undefined {
    return this.#deps.node.status();
  }

  transferEnded(follower: bigint, outcome: "finish" | "failure"): void {
    this.#pauses.ended(follower, outcome);
  }

  tick(): void {
    this.#backlog.tick();
    this.#pauses.tick();
    this.snapshots.tick();
  }

  /**
   * Resolves with a durable snapshot at `index` or later. The snapshot starts in a later turn of the event loop,
   * because this may be called from inside the machine's `apply`.
   */
  requestSnapshot(index: number): Promise<Snapshot> {
    this.#applies.wake();
    return this.snapshots.request(index);
  }

  serveReady(ready: Ready): void {
    if (this.#stopped) return;
    this.#trace("raftNode.ready", ready.entries);
    try {
      this.#serve(ready);
    } catch (error) {
      this.#fatal(error);
    }
  }

  /** Stops taking Readys; resolves once no snapshot is being saved or restored. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#deps.node.stop();
    await Promise.all([this.snapshots.settled(), this.#applies.stop()]);
  }

  #serve(ready: Ready): void {
    if (ready.softState !== undefined) {
      this.#isLeader = ready.softState.raftState === StateType.Leader;
      this.#deps.onLeader?.(ready.softState.lead);
    }
    const { append, apply, messages } = splitReady(ready);
    const commit = ready.hardState?.commit ?? 0;
    const isCommitAdvanced = commit > this.#commitIndex;
    if (isCommitAdvanced) this.#commitIndex = commit;
    if (append !== undefined) this.#append(this.#acks.omit(append, isCommitAdvanced));
    // Send without waiting for the disk. This is safe because a leader counts itself towards an entry's quorum only
    // once that entry is on its disk (raft thesis 10.2.1).
    this.#send(messages);
    if (apply !== undefined) {
      this.#deps.log.evict(apply.entries.at(-1)!.index);
      this.#applies.add(apply);
    }
    for (const { requestCtx, index } of ready.readStates) this.#deps.onReadState(requestCtx, index);
  }

  #append(append: Append): void {
    if (append.snapshot !== undefined) this.snapshots.received(append.snapshot.metadata.index);
    this.#backlog.add(append);
    const bytes = payloadsSize(append.entries);
    const isAlone = this.#unsavedBytes === 0 && this.unapplied <= 0 && append.snapshot === undefined;
    if (isAlone && bytes > 0 && bytes <= this.#forwardBytes) this.diskLatency.begin(append);
    this.#unsavedBytes += bytes;
    this.#appends.add(append);
    this.#trace("wal.save", append.entries);
  }

  /** The append is durable: adds it to the log in memory and delivers the acknowledgements. */
  #appended(append: Append): void {
    if (this.#stopped) return;
    const { snapshot, entries, responses } = append;
    this.#backlog.remove(append);
    this.diskLatency.end(append);
    this.#unsavedBytes -= payloadsSize(entries);
    this.#deps.log.save({ ...append, snapshot: snapshot && { ...snapshot, data: undefined } });
    if (snapshot !== undefined) {
      this.snapshots.saved(snapshot);
      this.#applies.restore(snapshot);
    }
    this.#trace("raftNode.appended", entries);
    this.#respond(responses);
  }

  /** Delivers the responses to an append or apply: to the local raft node, and to peers. */
  #respond(responses: readonly Message[]): void {
    const { node, memberId } = this.#deps;
    for (const m of responses) if (m.to === memberId) node.step(m);
    this.#send(responses.filter((m) => m.to !== memberId));
  }

  #send(messages: readonly Message[]): void {
    const plain: Message[] = [];
    for (const m of messages) {
      if (m.type === MessageType.MsgSnap) this.#sendSnapshot(m);
      else if (m.type === MessageType.MsgProp) plain.push(...splitForwarded(m, this.#forwardBytes));
      else plain.push(m);
    }
    if (plain.length === 0) return;
    this.#traceSend(plain);
    this.#deps.peers.send(plain);
  }

  #sendSnapshot(m: Message): void {
    const full = this.#pauses.isPaused(m.to) ? undefined : this.snapshots.withSaved(m);
    if (full === undefined) this.#deps.node.reportSnapshot(m.to, "failure");
    else this.#deps.peers.sendSnapshot(full);
  }

  #fatal(error: unknown): void {
    if (this.#stopped) return;
    this.#stopped = true;
    void this.#applies.stop();
    this.#deps.logger.error(`raft node stops: ${messageOf(error)}`);
    this.#deps.onFatal(error);
  }

  #traceSend(messages: readonly Message[]): void {
    if (!this.#deps.trace.active) return;
    const append = messages.find((m) => m.type === MessageType.MsgApp && m.entries.length > 0);
    if (append !== undefined) this.#trace("raftNode.send", append.entries);
  }

  #trace(name: string, entries: readonly Entry[]): void {
    const { trace, memberId } = this.#deps;
    const last = entries[entries.length - 1];
    if (!trace.active || last === undefined || last.type !== EntryType.EntryNormal) return;
    trace.emit(name, memberId, { term: last.term, index: last.index });
  }
}

/** Copies the bytes. `slice` would not do, because on a Buffer it shares the memory. */
function copyOf(data: Uint8Array | undefined): Uint8Array | undefined {
  return data === undefined ? undefined : new Uint8Array(data);
}
