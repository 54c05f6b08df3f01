/**
 * The example's Ready loop. It passes proposals from proposeC to raft's Node (steps 3 and 4 of the write path), and
 * handles one Ready at a time: save, send, publish on commitC, advance (steps 17 to 21). It never sends or publishes
 * anything from a Ready before that Ready is saved.
 *
 * This is the simplest way to drive `quorate/raft`. The server and `quorate/replicate` overlap these steps for speed.
 */
import { messageOf } from "@quorate/base";
import {
  type Entry,
  type Message,
  MessageType,
  type Ready,
  type Snapshot,
  type SoftState,
  StateType,
  type Status,
} from "@quorate/raft";
import { Publisher, type ReadyLoopDeps, Snapshots, type StartPoint } from "@quorate/replicate";
import type { Channel } from "./channel.ts";
import type { Commit, ProposeRequest } from "./kv-store.ts";

export { SNAPSHOT_CATCH_UP_ENTRIES } from "@quorate/replicate";

export type RaftNodeDeps = Omit<ReadyLoopDeps, "publish"> & {
  readonly commitC: Channel<Commit>;
  readonly proposeC: Channel<ProposeRequest>;
};

export class RaftNode {
  readonly #deps: RaftNodeDeps;
  /** Sends committed writes to commitC, and applies committed configuration changes to raft and the transport. */
  readonly #publisher: Publisher;
  /** Takes a snapshot of the store from time to time, and compacts the log. */
  readonly #snapshots: Snapshots;
  #isLeader = false;
  #isStopped = false;

  constructor(deps: RaftNodeDeps, start: StartPoint) {
    this.#deps = deps;
    this.#publisher = new Publisher({ ...deps, publish: (entries) => deps.commitC.send(entries) }, start);
    this.#snapshots = new Snapshots(deps, start, {
      applied: () => (this.#isStopped ? undefined : this.#publisher),
      status: () => this.status(),
      onFailed: (error) => this.#fail(error),
    });
  }

  /** Connects proposeC to raft. */
  serveChannels(): void {
    const { node, proposeC, trace, memberId } = this.#deps;
    // Step 3: take a proposal from the store.
    proposeC.receive(({ data, accepted, dropped }) => {
      if (trace.active) trace.emit("raftNode.serveChannels", memberId, {});
      // Step 4: give it to raft.
      if (trace.active) trace.emit("raftNode.propose", memberId, {});
      node.propose(data, (error) => {
        if (error === undefined) accepted?.();
        else dropped(error.message);
      });
    });
  }

  /** Node's `onReady` callback. After a failure it does not call `advance`, so raft produces no further Ready. */
  serveReady(ready: Ready): void {
    if (!this.#isStopped) this.#handleReady(ready).catch((error: unknown) => this.#fail(error));
  }

  async #handleReady(ready: Ready): Promise<void> {
    // Step 17: receive the Ready. Raft produces no other one until `advance`.
    const { softState, hardState, snapshot, entries, messages, committedEntries } = ready;
    const { node, storage: wal, log, onReadState } = this.#deps;
    this.#trace("raftNode.ready", entries);
    if (softState !== undefined) this.#leaderChanged(softState);

    // Step 18: save, first to disk and then to the in-memory storage that raft reads.
    if (snapshot !== undefined) await this.#saveSnapshot(snapshot, ready);
    if (hardState !== undefined || entries.length > 0) await wal.save(hardState, entries, ready.mustSync);
    if (this.#isStopped) return;
    log.save({ hardState, entries, snapshot: snapshot && { ...snapshot, data: undefined } });
    this.#trace("wal.save", entries);

    // Step 19: send. Votes and acknowledgements must not be sent before the save.
    this.#trace("raftNode.send", entries);
    this.#send(messages);

    // Step 20: publish the committed entries. Most were saved with an earlier Ready.
    if (snapshot !== undefined) await this.#publisher.publishSnapshot(snapshot);
    if (committedEntries.length > 0) this.#publisher.publishEntries(committedEntries);
    for (const { requestCtx, index } of ready.readStates) onReadState(requestCtx, index);
    this.#snapshots.maybeSave();

    // Step 21: advance. Raft now treats the entries as stable, and can produce the next Ready.
    this.#trace("raftNode.advance", entries);
    node.advance();
  }

  get appliedIndex(): number {
    return this.#publisher.appliedIndex;
  }

  get isLeader(): boolean {
    return this.#isLeader;
  }

  status(): Status | undefined {
    return this.#deps.node.status();
  }

  /** Stops handling Readys. Resolves once no snapshot of the store is being saved. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#deps.node.stop();
    await this.#snapshots.settled();
  }

  #leaderChanged({ raftState, lead }: SoftState): void {
    this.#isLeader = raftState === StateType.Leader;
    this.#deps.onLeader?.(lead);
  }

  /** Saves a snapshot from the leader. A restart uses it only if the WAL has a commit index that covers it. */
  async #saveSnapshot(snapshot: Snapshot, { hardState }: Ready): Promise<void> {
    const { storage: wal } = this.#deps;
    const { index } = snapshot.metadata;
    this.#snapshots.received(index);
    // Copy the data: the WAL takes ownership of what it is given, and the store needs the data too.
    await wal.saveSnapshot({ ...snapshot, data: snapshot.data && new Uint8Array(snapshot.data) });
    // The Ready's commit index may cover entries that are not saved yet. For now, save the snapshot's index instead.
    await wal.save(hardState && { ...hardState, commit: index }, [], true);
    this.#snapshots.saved(snapshot);
  }

  #send(messages: readonly Message[]): void {
    const plain = messages.filter(({ type }) => type !== MessageType.MsgSnap);
    if (plain.length > 0) this.#deps.peers.send(plain);
    for (const message of messages) if (message.type === MessageType.MsgSnap) this.#sendSnapshot(message);
  }

  /** Raft's MsgSnap has only metadata, so the saved snapshot's data is added here. */
  #sendSnapshot(message: Message): void {
    const withData = this.#snapshots.withSaved(message);
    if (withData === undefined) this.#deps.node.reportSnapshot(message.to, "failure");
    else this.#deps.peers.sendSnapshot(withData);
  }

  /** Stops handling Readys and reports a fatal error, such as a disk failure or a broken invariant. */
  #fail(error: unknown): void {
    if (this.#isStopped) return;
    this.#isStopped = true;
    this.#deps.logger.error(`raft node stops: ${messageOf(error)}`);
    this.#deps.onFatal(error);
  }

  #trace(point: string, entries: readonly Entry[]): void {
    const { trace, memberId } = this.#deps;
    const last = entries.at(-1);
    if (trace.active && last !== undefined) trace.emit(point, memberId, { term: last.term, index: last.index });
  }
}
