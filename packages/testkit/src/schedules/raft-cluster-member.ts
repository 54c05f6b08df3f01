/**
 * One simulated member: a RawNode, its `CrashDisk` and its application. The work is split into small stages, so
 * that a schedule can put ticks, messages and crashes between any two of them.
 *
 *   without async storage writes:  take -> save -> sync -> send -> apply -> advance
 *   with async storage writes:     take and send; the append and the apply thread each work at their own pace
 */
import { hasCode, type Random } from "@quorate/base";
import { type Entry, EntryType, type HardState, type Message, newHardState, type Snapshot } from "@quorate/proto";
import {
  type BasicStatus,
  type Config,
  confChangeAsV2,
  confChangeOfEntry,
  type EntryId,
  type Index,
  isEmptyHardState,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type NodeId,
  type Peer,
  RawNode,
  type Ready,
  StateType,
  storedHardState,
} from "@quorate/raft";
import { CrashDisk } from "./raft-cluster-disk.ts";
import { encodeState, type JointVoters, must, type Oracle, type ShadowLog } from "./raft-cluster-oracle.ts";

/** What a member needs from the cluster. */
export type MemberDeps = {
  readonly oracle: Oracle;
  readonly random: Random;
  /** The peers of a bootstrapped cluster, whose configuration entries take effect before they are applied. */
  readonly bootstrapPeers: readonly Peer[];
  readonly config: Omit<Config, "storage" | "applied">;
  /** Whether a member has an entry on its disk, or a snapshot that covers it. */
  readonly isDurable: (member: NodeId, id: EntryId) => boolean;
  /** Hands a message to the network. */
  readonly send: (m: Message) => void;
  readonly trace: (line: string) => void;
};

type Stage = "save" | "sync" | "send" | "apply" | "advance";
const NEXT_STAGE = { save: "sync", sync: "send", send: "apply", apply: "advance", advance: undefined } as const;

export class Member {
  readonly id: NodeId;
  readonly disk: CrashDisk = new CrashDisk();
  /** Undefined while down. */
  node: RawNode | undefined;
  applied: Index = 0;
  /** The append thread of asynchronous writes makes no progress, while the member keeps running. */
  isDiskHung = false;
  /** Event counts, for the report. */
  readonly counts = { crashes: 0, applied: 0, reads: 0, snapshotsRestored: 0, confChanges: 0, elections: 0 };
  readonly #deps: MemberDeps;
  readonly #async: boolean;
  #state = 0;
  /** Index of the last snapshot installed since the start. */
  #restored: Index = 0;
  #shadow: ShadowLog = { base: { term: 0, index: 0 }, entries: [] };
  #lastHardState: HardState = newHardState();
  #last: BasicStatus | undefined;
  /** The voters as of the previous call. */
  #voters: JointVoters | undefined;
  #ready: Ready | undefined;
  #stage: Stage = "save";
  #toAppend: Message[] = [];
  #toApply: Message[] = [];
  /** Responses of the append and apply threads; each is delivered in order, with a delay. */
  #appendDone: Message[] = [];
  #applyDone: Message[] = [];
  /** Appends that are written and wait for the sync they share. */
  #unsynced: Message[] = [];

  constructor(id: NodeId, deps: MemberDeps) {
    this.id = id;
    this.#deps = deps;
    this.#async = deps.config.asyncStorageWrites ?? false;
  }

  /** True while the append thread has something that a crash would lose. */
  get hasUnsavedWrites(): boolean {
    return this.#toAppend.length > 0 || this.#unsynced.length > 0;
  }

  /** Starts from the disk, with a random applied index between the snapshot and what was applied before. */
  start(): void {
    const { disk } = this;
    const { oracle, random, config, bootstrapPeers } = this.#deps;
    const { snapshot, hardState, base, entries } = disk.live;
    const from = Math.max(base.index, snapshot.metadata.index);
    const to = Math.max(from, Math.min(hardState.commit, this.applied));
    const applied = random.below(2) === 0 ? from : from + random.below(to - from + 1);
    disk.confState = oracle.confStateAt(applied).confState;
    this.applied = applied;
    this.#state = oracle.stateAt(applied);
    this.#shadow = { base, entries: [...entries] };
    this.#restored = 0;
    this.#last = undefined;
    this.node = new RawNode({ ...config, storage: disk, applied });
    const isNew = isEmptyHardState(hardState) && disk.lastIndex() === 0;
    this.#lastHardState = hardState;
    if (isNew && bootstrapPeers.some((peer) => peer.id === this.id)) this.node.bootstrap(bootstrapPeers);
    this.#deps.trace(`${this.id} starts: applied ${applied}, commit ${hardState.commit}, term ${hardState.term}`);
    this.observe();
  }

  /** Loses all queued work, and a random suffix of the unsynced writes. */
  crash(): void {
    this.node = undefined;
    this.disk.crash(this.#deps.random);
    this.isDiskHung = false;
    this.#ready = undefined;
    this.#toAppend = [];
    this.#toApply = [];
    this.#appendDone = [];
    this.#applyDone = [];
    this.#unsynced = [];
    this.counts.crashes++;
    this.#deps.trace(`${this.id} crashes`);
  }

  /** Calls the node, and ignores the errors that a correct caller must expect. */
  act(action: (node: RawNode) => void): void {
    if (this.node === undefined) return;
    try {
      action(this.node);
    } catch (error) {
      const expected = ["ProposalDropped", "InvalidConfChange", "StepPeerNotFound", "TooManyReads"].some((code) =>
        hasCode(error, code),
      );
      if (!expected) throw error;
    }
    this.observe();
  }

  /** Runs one stage of pending work; returns false if there is none. */
  work(): boolean {
    if (this.node === undefined) return false;
    const done = this.#async ? this.#workAsync(this.node) : this.#workInStages(this.node);
    if (done) this.observe();
    return done;
  }

  /** Makes a snapshot of the applied state, and perhaps drops log entries that it covers. */
  compact(keep: number): void {
    const { live } = this.disk;
    // What is compacted must be known as committed after a restart.
    if (this.applied <= live.snapshot.metadata.index || this.applied > live.hardState.commit) return;
    if (this.node === undefined || this.applied > this.disk.lastIndex()) return;
    const { confState } = this.#deps.oracle.confStateAt(this.applied);
    this.disk.createSnapshot(this.applied, confState, encodeState(this.#state));
    const to = this.applied - keep;
    if (to > live.base.index) this.disk.compact(to);
    this.#deps.trace(`${this.id} makes a snapshot at ${this.applied}, log starts at ${this.disk.firstIndex()}`);
  }

  /** Checks the invariants on the node's public status. Runs after every call. */
  observe(): void {
    if (this.node === undefined) return;
    const { oracle } = this.#deps;
    const now = this.node.basicStatus();
    const before = this.#last;
    must(before === undefined || now.hardState.term >= before.hardState.term, `term of ${this.id} falls`);
    must(before === undefined || now.hardState.commit >= before.hardState.commit, `commit index of ${this.id} falls`);
    must(before === undefined || now.applied >= before.applied, `applied index of ${this.id} falls`);
    must(now.applied <= now.hardState.commit, `${this.id} applied more than is committed`);
    if (now.raftState === StateType.Leader && now.hardState.commit > oracle.highestCommit)
      this.#checkCommitted(this.node, now.hardState);
    oracle.highestCommit = Math.max(oracle.highestCommit, now.hardState.commit);
    this.#last = now;
    const configs = this.#recentVoters(this.node);
    this.#voters = configs[0];
    const isNewLeader = oracle.sawLeader(this.id, now);
    const { term } = now.hardState;
    const ledBefore = before?.raftState === StateType.Leader && before.hardState.term === term;
    must(now.raftState !== StateType.Leader || isNewLeader || ledBefore, `${this.id} is elected twice in term ${term}`);
    if (!isNewLeader) return;
    oracle.checkElected(this.id, term, configs);
    this.counts.elections++;
    this.#deps.trace(`${this.id} leads term ${term}`);
    oracle.checkComplete(this.id, term, this.#shadow);
  }

  #workInStages(node: RawNode): boolean {
    if (this.#ready === undefined) {
      if (!node.hasReady()) return false;
      this.#ready = this.#take(node);
      this.#stage = "save";
      return true;
    }
    const ready = this.#ready;
    switch (this.#stage) {
      case "save":
        this.disk.write(ready);
        break;
      case "sync":
        if (ready.mustSync || this.#deps.random.below(4) === 0) this.#sync();
        break;
      case "send":
        for (const m of ready.messages) this.#send(m);
        break;
      case "apply":
        if (ready.snapshot !== undefined) this.#restore(ready.snapshot);
        for (const entry of ready.committedEntries) this.#apply(node, entry);
        break;
      default:
        node.advance();
    }
    const next = NEXT_STAGE[this.#stage];
    if (next === undefined) this.#ready = undefined;
    else this.#stage = next;
    return true;
  }

  #workAsync(node: RawNode): boolean {
    const jobs: (() => void)[] = [];
    if (node.hasReady()) jobs.push(() => this.#dispatch(this.#take(node)));
    const [append, sync] = this.isDiskHung ? [false, false] : [this.#toAppend.length > 0, this.#unsynced.length > 0];
    if (append) jobs.push(() => this.#append(this.#toAppend.shift() as Message));
    if (sync) jobs.push(() => this.#finishAppends());
    if (this.#toApply.length > 0) jobs.push(() => this.#applyPage(node, this.#toApply.shift() as Message));
    if (this.#appendDone.length > 0) jobs.push(() => this.act((n) => n.step(this.#appendDone.shift() as Message)));
    if (this.#applyDone.length > 0) jobs.push(() => this.act((n) => n.step(this.#applyDone.shift() as Message)));
    if (jobs.length === 0) return false;
    jobs[this.#deps.random.below(jobs.length)]?.();
    return true;
  }

  /** Takes a Ready, and reports its entries, commit index and reads to the oracle. */
  #take(node: RawNode): Ready {
    const { oracle } = this.#deps;
    const peeked = node.readyWithoutAccept();
    const ready = node.ready();
    must(peeked.entries.length === ready.entries.length, "peeking shows what taking gives");
    if (ready.snapshot !== undefined) {
      const { term, index } = ready.snapshot.metadata;
      this.#shadow = { base: { term, index }, entries: [] };
    }
    this.#extendShadow(ready.entries);
    if (ready.hardState !== undefined) {
      oracle.sawHardState(this.id, this.#lastHardState, ready.hardState);
      this.#noteCommitted(this.#lastHardState.commit, ready.hardState);
      this.#lastHardState = ready.hardState;
    }
    for (const { index, requestCtx } of ready.readStates) {
      oracle.sawReadState(new TextDecoder().decode(requestCtx), index);
      this.counts.reads++;
    }
    return ready;
  }

  #extendShadow(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    const { base } = this.#shadow;
    const at = first.index - base.index - 1;
    must(at >= 0 && at <= this.#shadow.entries.length, `entries of ${this.id} leave a gap before ${first.index}`);
    const prevTerm = at === 0 ? base.term : (this.#shadow.entries[at - 1]?.term ?? 0);
    this.#deps.oracle.sawEntries(prevTerm, entries);
    this.#shadow.entries.length = at;
    for (const entry of entries) this.#shadow.entries.push(entry);
  }

  #noteCommitted(after: Index, { term, commit }: HardState): void {
    const { base, entries } = this.#shadow;
    for (let index = Math.max(after, base.index) + 1; index <= commit; index++) {
      const entry = entries[index - base.index - 1];
      must(entry !== undefined, `${this.id} committed ${index}, which it does not hold`);
      this.#deps.oracle.sawCommitted(term, entry);
    }
  }

  /** Checks that what a leader commits is durable on a quorum. */
  #checkCommitted(node: RawNode, { term, commit }: HardState): void {
    const { oracle, isDurable } = this.#deps;
    const { base, entries } = this.#shadow;
    const entry = entries[commit - base.index - 1];
    // Entries of earlier terms were committed by another leader, or will be with an entry of this term.
    if (entry?.term !== term) return;
    oracle.checkDurable(this.id, entry, this.#recentVoters(node), (voter) => isDurable(voter, { term, index: commit }));
  }

  /** The configurations that may have been in effect during the current call. */
  #recentVoters(node: RawNode): JointVoters[] {
    return [votersOf(node), ...(this.#voters === undefined ? [] : [this.#voters])];
  }

  #dispatch(ready: Ready): void {
    for (const m of ready.messages) {
      if (m.to === LOCAL_APPEND_THREAD) this.#toAppend.push(m);
      else if (m.to === LOCAL_APPLY_THREAD) this.#toApply.push(m);
      else this.#send(m);
    }
  }

  #append(m: Message): void {
    const { term, vote, commit, entries, snapshot } = m;
    must(term !== 0 || (vote === 0n && commit === 0), `${this.id} is to save half a HardState`);
    this.disk.write({ hardState: storedHardState(m), snapshot, entries });
    this.#unsynced.push(m);
  }

  /** Syncs all written appends at once, then sends their responses in order. */
  #finishAppends(): void {
    this.#sync();
    for (const m of this.#unsynced) {
      if (m.snapshot !== undefined) this.#restore(m.snapshot);
      for (const response of m.responses) {
        if (response.to === this.id) this.#appendDone.push(response);
        else this.#send(response);
      }
    }
    this.#unsynced = [];
  }

  #applyPage(node: RawNode, m: Message): void {
    for (const entry of m.entries) this.#apply(node, entry);
    this.#applyDone.push(...m.responses);
  }

  #sync(): void {
    this.disk.sync();
    this.#deps.oracle.sawDurableVote(this.id, this.disk.durable.hardState);
  }

  #send(m: Message): void {
    this.#deps.oracle.checkDurableBeforeSend(m, this.disk.durable);
    this.#deps.send(m);
  }

  #apply(node: RawNode, entry: Entry): void {
    // The append thread may have installed a snapshot before the apply thread reached the entries that it covers.
    if (entry.index <= this.#restored) return;
    must(entry.index === this.applied + 1, `${this.id} applied ${this.applied} and is handed ${entry.index}`);
    this.#state = this.#deps.oracle.sawApplied(entry, this.#state);
    this.applied = entry.index;
    this.counts.applied++;
    if (entry.type !== EntryType.EntryNormal) this.#applyConfChange(node, entry);
  }

  #applyConfChange(node: RawNode, entry: Entry): void {
    const change = confChangeOfEntry(entry);
    must(change !== undefined, "a configuration entry holds a change");
    const { oracle, bootstrapPeers } = this.#deps;
    let confState = oracle.confStateAt(entry.index - 1).confState;
    try {
      confState = node.applyConfChange(confChangeAsV2(change));
    } catch (error) {
      // A change that has become invalid is a no-op on every member.
      if (!hasCode(error, "InvalidConfChange")) throw error;
    }
    this.counts.confChanges++;
    if (entry.index > bootstrapPeers.length) oracle.sawConfState(entry.index, confState);
    // Each change is a call of its own, which may have committed something.
    this.observe();
  }

  #restore(snapshot: Snapshot): void {
    const { index } = snapshot.metadata;
    must(index > this.applied, `${this.id} applied ${this.applied} and is handed a snapshot at ${index}`);
    this.#deps.oracle.sawSnapshot(snapshot);
    this.applied = index;
    this.#restored = index;
    this.#state = this.#deps.oracle.stateAt(index);
    this.counts.snapshotsRestored++;
  }
}

function votersOf(node: RawNode): JointVoters {
  const { incoming, outgoing } = node.basicStatus().config.voters;
  return { incoming: incoming.ids(), outgoing: outgoing.ids() };
}
