/**
 * One member from its start until it stops. It runs the real Raft `Node` inside a model of the raftexample service,
 * which handles one Ready at a time. Only `disk` survives a stop, as in a crash. The trace points have the same names
 * as in raftexample.
 */
import { decodeMessage, type Message, MessageType } from "@quorate/proto";
import { type Config, type MemoryStorage, Node, type Proposal, RawNode, type Ready } from "@quorate/raft";
import { roleOf, stateOfRaft } from "./member-state.ts";
import type { Network } from "./network.ts";
import { PendingReads } from "./pending-reads.ts";
import {
  APPLY_MS,
  CATCH_UP_ENTRIES,
  ELECTION_TICKS,
  HEARTBEAT_TICKS,
  MAX_PACKETS_PER_LINK,
  MAX_UNCOMMITTED_BYTES,
  MAX_WAITING_REQUESTS,
  type MemberId,
  REQUEST_TIMEOUT_MS,
  SNAPSHOT_ENTRIES,
  SYNC_MS,
  TICK_MS,
} from "./settings.ts";
import type { Happening, MemberState, Read, Role, Write } from "./state.ts";
import { encodeWrite, readEntry, Store } from "./store.ts";
import { draw, type Surroundings } from "./surroundings.ts";

/** The Ready that is being handled. It waits until `doneAt` for the disk to save it, or for the store to apply it. */
type Serving = { readonly ready: Ready; readonly waitsFor: "disk" | "store"; readonly doneAt: number };
type Request = { readonly write: Write; readonly deadline: number; proposal?: Proposal };
type Outcome = "succeeded" | "refused" | "timedOut" | "disconnected";

/**
 * The trace event that is emitted just before a Ready is built. At this point raft has handled its input, and its
 * outgoing messages are still queued.
 */
export const BEFORE_READY = "playground.beforeReady";

export class RunningMember {
  readonly #id: MemberId;
  readonly #disk: MemoryStorage;
  readonly #network: Network;
  readonly #around: Surroundings;
  readonly #raw: RawNode;
  readonly #node: Node;
  #store: Store;
  readonly #requests = new Map<number, Request>();
  readonly #reads = new PendingReads();
  #serving: Serving | undefined;
  /** Models the send queues of the transport's stream writers. They are flushed before the Node runs again. */
  readonly #unflushed: Message[] = [];
  #turn: (() => void) | undefined;
  #tickAt: number;
  #role: Role = "follower";
  #term: number;
  #committed: number;

  constructor(id: MemberId, disk: MemoryStorage, network: Network, around: Surroundings) {
    this.#id = id;
    this.#disk = disk;
    this.#network = network;
    this.#around = around;
    this.#store = new Store(disk.snapshot());
    this.#tickAt = around.now() + 1 + around.random.below(TICK_MS);
    ({ term: this.#term, commit: this.#committed } = disk.initialState().hardState);
    const config: Config = {
      id: BigInt(id),
      electionTick: ELECTION_TICKS,
      heartbeatTick: HEARTBEAT_TICKS,
      storage: disk,
      applied: this.#store.applied,
      maxInflightMsgs: MAX_PACKETS_PER_LINK,
      maxUncommittedEntriesSize: MAX_UNCOMMITTED_BYTES,
      checkQuorum: true,
      preVote: true,
      random: around.random,
      trace: around.trace,
    };
    this.#raw = new RawNode(config);
    this.#node = new Node(this.#raw, config, {
      schedule: (turn) => {
        this.#turn = turn;
      },
      takesReady: () => {
        this.#trace(BEFORE_READY);
        return true;
      },
      onReady: (ready) => this.#serve(ready),
    });
  }

  /** The time of this member's next event, at which `work` must be called. */
  get busyAt(): number {
    return Math.min(this.#tickAt, this.#serving?.doneAt ?? Infinity);
  }

  /** Runs the event that is due at `busyAt`: a tick, the end of a disk write, or the applying of entries. */
  work(): void {
    const serving = this.#serving;
    if (serving?.doneAt !== this.busyAt) this.#tick();
    else if (serving.waitsFor === "disk") this.#saveAndSend(serving.ready);
    else this.#applyAndAdvance(serving.ready);
    this.#runTurns();
  }

  put(write: Write): void {
    this.#record({ kind: "proposed", write });
    this.#trace("httpapi.serveHTTP");
    if (this.#requests.size >= MAX_WAITING_REQUESTS) return this.#record({ kind: "refused", write });
    const request: Request = { write, deadline: this.#around.now() + REQUEST_TIMEOUT_MS };
    this.#requests.set(write.id, request);
    const data = encodeWrite(write);
    this.#trace("kvstore.propose");
    // At this point raftexample passes the bytes through its proposeC channel.
    this.#trace("raftNode.serveChannels");
    this.#trace("raftNode.propose");
    request.proposal = this.#node.propose(data, (error) => error && this.#answer(write.id, "refused"));
    this.#runTurns();
  }

  get(read: Read): void {
    if (!read.isLinearizable) return this.#lookUp(read);
    this.#node.readIndex(this.#reads.add(read));
    this.#runTurns();
  }

  receive(bytes: Uint8Array): void {
    const message = decodeMessage(bytes);
    this.#trace("streamReader.decodeLoop");
    this.#node.step(message);
    this.#trace("Peer.recvLoop");
    this.#runTurns();
  }

  /** Tells raft what became of a message that it sent, as the transport does. */
  report(message: Message, isLost: boolean): void {
    this.#reportToRaft(message, isLost);
    this.#runTurns();
  }

  campaign(): void {
    this.#node.campaign();
    this.#runTurns();
  }

  stop(): void {
    for (const id of this.#requests.keys()) this.#answer(id, "disconnected");
    this.#node.stop();
  }

  state(): MemberState {
    const inspection = this.#raw.inspect();
    const serving = this.#serving;
    const unsaved = serving?.waitsFor === "disk" ? serving.ready : undefined;
    return {
      ...stateOfRaft(this.#raw.status(), inspection, this.#disk, this.#store),
      waitingRequests: [...this.#requests.values()].map(({ write }) => write),
      outbox: inspection.messages,
      afterSync: [...(unsaved?.messages ?? []), ...inspection.messagesAfterAppend],
      ready: serving?.ready,
      unflushed: [...this.#unflushed],
      isSyncing: unsaved?.mustSync ?? false,
    };
  }

  #runTurns(): void {
    this.#flush();
    for (let turn = this.#turn; turn !== undefined; turn = this.#turn) {
      this.#turn = undefined;
      turn();
      this.#flush();
    }
  }

  #tick(): void {
    this.#tickAt += TICK_MS;
    this.#node.tick();
    for (const { write, deadline, proposal } of this.#requests.values()) {
      if (deadline > this.#around.now()) continue;
      if (proposal !== undefined) this.#node.cancel(proposal);
      this.#answer(write.id, "timedOut");
    }
  }

  #serve(ready: Ready): void {
    const { now, random } = this.#around;
    this.#serving = { ready, waitsFor: "disk", doneAt: now() + (ready.mustSync ? draw(random, SYNC_MS) : 0) };
    this.#trace("playground.onReady");
    this.#recordChanges();
    this.#trace("raftNode.ready");
    if (!ready.mustSync) this.#saveAndSend(ready);
  }

  #recordChanges(): void {
    const { raftState, hardState } = this.#raw.basicStatus();
    const { term, commit } = hardState;
    const role = roleOf(raftState);
    // Do not record that a follower only adopted a new term, because such events would flood the History panel.
    if (role !== this.#role || (term !== this.#term && role !== "follower")) this.#record({ kind: "role", role, term });
    if (role === "leader" && commit > this.#committed) this.#record({ kind: "committed", index: commit });
    this.#role = role;
    this.#term = term;
    this.#committed = commit;
  }

  #saveAndSend(ready: Ready): void {
    const { snapshot, entries, messages, committedEntries } = ready;
    const conflict = entries.find(
      ({ index, term }) => snapshot === undefined && index <= this.#disk.lastIndex() && this.#disk.term(index) !== term,
    );
    if (conflict !== undefined) this.#record({ kind: "overwritten", index: conflict.index });
    this.#disk.save(ready);
    if (snapshot !== undefined) {
      this.#store = new Store(snapshot);
      this.#record({ kind: "snapshotRestored", index: snapshot.metadata.index });
    }
    this.#serving = { ready, waitsFor: "store", doneAt: this.#around.now() + APPLY_MS };
    this.#trace("wal.save");
    this.#trace("raftNode.send");
    for (const message of messages) {
      this.#trace("Transport.send");
      this.#unflushed.push(message);
      this.#trace("Peer.send");
    }
    if (committedEntries.length === 0) this.#applyAndAdvance(ready);
    else this.#trace("raftNode.publishEntries");
  }

  #applyAndAdvance({ committedEntries, readStates }: Ready): void {
    if (committedEntries.length > 0) {
      for (const entry of committedEntries.map(readEntry)) {
        this.#store.apply(entry);
        if (entry.write !== undefined) this.#answer(entry.write.id, "succeeded");
      }
      this.#trace("kvstore.readCommits");
    }
    for (const read of this.#reads.release(readStates, this.#store.applied)) this.#lookUp(read);
    this.#maybeSnapshot();
    this.#node.advance();
    this.#serving = undefined;
    this.#trace("raftNode.advance");
  }

  #lookUp({ key, respond }: Read): void {
    respond(this.#store.values.get(key));
    this.#trace("kvstore.lookup");
  }

  #maybeSnapshot(): void {
    const index = this.#store.applied;
    if (index - this.#disk.snapshot().metadata.index < SNAPSHOT_ENTRIES) return;
    this.#disk.createSnapshot(index, undefined, this.#store.snapshotData());
    this.#disk.compact(index - CATCH_UP_ENTRIES);
    this.#record({ kind: "snapshotTaken", index });
  }

  #flush(): void {
    if (this.#unflushed.length === 0) return;
    for (const message of this.#unflushed.splice(0)) {
      if (!this.#network.send(this.#id, message)) this.#reportToRaft(message, true);
    }
    this.#trace("streamWriter.run");
  }

  #reportToRaft({ type, to }: Message, isLost: boolean): void {
    if (isLost) this.#node.reportUnreachable(to);
    if (type === MessageType.MsgSnap) this.#node.reportSnapshot(to, isLost ? "failure" : "finish");
  }

  #answer(id: number, kind: Outcome): void {
    const request = this.#requests.get(id);
    if (request === undefined) return;
    this.#requests.delete(id);
    this.#record({ kind, write: request.write });
  }

  #record(happening: Happening): void {
    this.#around.record(this.#id, happening);
  }

  #trace(point: string): void {
    this.#around.trace.emit(point, BigInt(this.#id), {});
  }
}
