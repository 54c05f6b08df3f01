/**
 * One member from its start to its stop: the real raft `Node` with asynchronous storage writes, set up like a member
 * of the server, and around it a model of what quorate/replicate does with each Ready. Only `disk` outlives it, so a
 * stop loses what a crash would lose. Its trace points have the names of those in the example service.
 */
import { assert, RingQueue } from "@quorate/base";
import { decodeMessage, type Message, MessageType } from "@quorate/proto";
import {
  type Append,
  type Config,
  type MemoryStorage,
  Node,
  type Proposal,
  RawNode,
  type Ready,
  type ReadyParts,
  splitReady,
} from "@quorate/raft";
import { roleOf, stateOfRaft } from "./member-state.ts";
import type { Network } from "./network.ts";
import {
  APPLY_MS,
  CATCH_UP_ENTRIES,
  ELECTION_TICKS,
  HEARTBEAT_TICKS,
  MAX_PACKETS_PER_LINK,
  MAX_QUEUED_APPENDS,
  MAX_UNCOMMITTED_BYTES,
  MAX_WAITING_REQUESTS,
  type MemberId,
  REQUEST_TIMEOUT_MS,
  SNAPSHOT_ENTRIES,
  SYNC_MS,
  TICK_MS,
} from "./settings.ts";
import type { Happening, MemberState, Role, Write } from "./state.ts";
import { encodeWrite, readEntry, Store } from "./store.ts";
import { draw, type Surroundings } from "./surroundings.ts";

type Apply = NonNullable<ReadyParts["apply"]>;
type Request = { readonly write: Write; readonly deadline: number; proposal?: Proposal };
type Outcome = "succeeded" | "refused" | "timedOut" | "disconnected";

export class RunningMember {
  readonly #id: MemberId;
  readonly #disk: MemoryStorage;
  readonly #network: Network;
  readonly #around: Surroundings;
  readonly #raw: RawNode;
  readonly #node: Node;
  #store: Store;
  readonly #requests = new Map<number, Request>();
  readonly #appends: { readonly append: Append; readonly doneAt: number }[] = [];
  readonly #applies = new RingQueue<{ readonly apply: Apply; readonly doneAt: number }>(MAX_QUEUED_APPENDS);
  /** What is left of the Ready that is being served, for an observer at a trace point. */
  #serving: { readonly append: Append | undefined; readonly unsent: Message[] } | undefined;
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
      asyncStorageWrites: true,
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
      onReady: (ready) => this.#serve(ready),
      takesReady: () => Math.max(this.#appends.length, this.#applies.length) < MAX_QUEUED_APPENDS,
    });
  }

  /** When `work` has something to do. */
  get busyAt(): number {
    return Math.min(this.#tickAt, this.#appends[0]?.doneAt ?? Infinity, this.#applies.peek()?.doneAt ?? Infinity);
  }

  /** Does the one thing that is due at `busyAt`. */
  work(): void {
    const at = this.busyAt;
    if (this.#applies.peek()?.doneAt === at) this.#applied(this.#applies.shift()!.apply);
    else if (this.#appends[0]?.doneAt === at) this.#appended(this.#appends.shift()!.append);
    else this.#tick();
    this.#maybeSnapshot();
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
    // The example passes the bytes through a channel here.
    this.#trace("raftNode.serveChannels");
    this.#trace("raftNode.propose");
    request.proposal = this.#node.propose(data, (error) => error && this.#answer(write.id, "refused"));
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
    const appends = new Set([...this.#appends.map(({ append }) => append), this.#serving?.append]);
    const responses = [...appends].flatMap((append) => append?.responses ?? []);
    return {
      ...stateOfRaft(this.#raw.status(), inspection, this.#disk, this.#store),
      waitingRequests: [...this.#requests.values()].map(({ write }) => write),
      outbox: [...(this.#serving?.unsent ?? []), ...inspection.messages],
      afterSync: [...responses, ...inspection.messagesAfterAppend].filter(
        ({ type }) => type !== MessageType.MsgStorageAppendResp,
      ),
      isSyncing: this.#appends.some(({ append }) => append.mustSync),
    };
  }

  #runTurns(): void {
    for (let turn = this.#turn; turn !== undefined; turn = this.#turn) {
      this.#turn = undefined;
      turn();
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
    const { append, apply, messages } = splitReady(ready);
    const unsent = [...messages];
    this.#serving = { append, unsent };
    this.#trace("playground.onReady");
    this.#recordChanges();
    this.#trace("raftNode.ready");
    if (append !== undefined) {
      const startAt = this.#appends.at(-1)?.doneAt ?? now();
      this.#appends.push({ append, doneAt: startAt + (append.mustSync ? draw(random, SYNC_MS) : 0) });
      this.#trace("wal.save");
    }
    if (messages.length > 0) this.#trace("raftNode.send");
    while (unsent.length > 0) this.#send(unsent.shift()!);
    this.#serving = undefined;
    if (apply !== undefined) {
      assert(this.#applies.push({ apply, doneAt: now() + APPLY_MS }), "takesReady bounds the queue");
      this.#trace("raftNode.publishEntries");
    }
  }

  #recordChanges(): void {
    const { raftState, hardState } = this.#raw.basicStatus();
    const { term, commit } = hardState;
    const role = roleOf(raftState);
    // Followers take each new term, which would fill the history.
    if (role !== this.#role || (term !== this.#term && role !== "follower")) this.#record({ kind: "role", role, term });
    if (role === "leader" && commit > this.#committed) this.#record({ kind: "committed", index: commit });
    this.#role = role;
    this.#term = term;
    this.#committed = commit;
  }

  #appended(append: Append): void {
    const { snapshot, entries, responses } = append;
    const conflict = entries.find(
      ({ index, term }) => snapshot === undefined && index <= this.#disk.lastIndex() && this.#disk.term(index) !== term,
    );
    if (conflict !== undefined) this.#record({ kind: "overwritten", index: conflict.index });
    this.#disk.save(append);
    if (snapshot !== undefined) {
      this.#store = new Store(snapshot);
      this.#record({ kind: "snapshotRestored", index: snapshot.metadata.index });
    }
    this.#trace("raftNode.appended");
    this.#respond(responses);
  }

  #applied({ entries, responses }: Apply): void {
    for (const entry of entries.map(readEntry)) {
      this.#store.apply(entry);
      if (entry.write !== undefined) this.#answer(entry.write.id, "succeeded");
    }
    this.#trace("kvstore.readCommits");
    this.#respond(responses);
  }

  #maybeSnapshot(): void {
    const index = this.#store.applied;
    if (index - this.#disk.snapshot().metadata.index < SNAPSHOT_ENTRIES) return;
    // A member cannot restart from a snapshot that is ahead of its stored commit index.
    if (this.#disk.initialState().hardState.commit < index) return;
    this.#disk.createSnapshot(index, undefined, this.#store.snapshotData());
    this.#disk.compact(index - CATCH_UP_ENTRIES);
    this.#record({ kind: "snapshotTaken", index });
  }

  #respond(responses: readonly Message[]): void {
    for (const message of responses) {
      if (message.to === BigInt(this.#id)) this.#node.step(message);
      else this.#send(message);
    }
  }

  #send(message: Message): void {
    if (!this.#network.send(this.#id, message)) this.#reportToRaft(message, true);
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
