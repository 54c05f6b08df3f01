/**
 * Raft's own promises, checked at every event of a run (C9): what a member hands to its disk, what the disk reports, what leaves the
 * member, where it stands after each step. It sees members only through what it is told, never stops to search, and costs the same however
 * long a run is. On the way it collects the canonical log. A broken rule is thrown as `RuleBroken`.
 *
 *     member.step --> afterStep(view, effects.appends) --> messageLeft(each message) --> the network, the clients
 *     disk: append durable --> appendDurable --> member.step([appended])
 */
import { assert } from "@quorate/base";
import type { Append } from "@quorate/member";
import type { ConfState, Entry, Message } from "@quorate/proto";
import type { LogEntry, Moment } from "../history/history.ts";
import { Elections } from "./raft-elections.ts";
import { LogBook } from "./raft-log-book.ts";
import { checkMessage } from "./raft-messages.ts";
import { type LoadedLog, RaftProcess } from "./raft-process.ts";
import { confText, isQuorum, votersApart } from "./raft-quorum.ts";
import { writeAppend, writeEntry } from "./raft-writes.ts";

/** Where a member stands after a step: a `Member` is one. */
export type RaftView = {
  readonly term: number;
  readonly isLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** In force as of the applied index. */
  readonly confState: ConfState;
};

export class RaftCheck {
  readonly #newMoment: () => Moment;
  readonly #book = new LogBook(() => this.#now());
  readonly #elections = new Elections(this.#book);
  /** The newest process of each member. */
  readonly #processes = new Map<bigint, RaftProcess>();
  /** The configuration as of each change of membership, by its index. */
  readonly #confs = new Map<number, string>();
  /** Of the call under way; made when it is first needed. */
  #moment: Moment | undefined;

  /** @param newMoment makes one that is later than all before it. */
  constructor(newMoment: () => Moment) {
    this.#newMoment = newMoment;
  }

  /** The last index that is known to be committed anywhere. */
  get committedIndex(): number {
    return this.#book.committed;
  }

  /** Terms that had a leader, for the ledger. */
  get elections(): number {
    return this.#elections.count;
  }

  /** What was committed, decoded; costs a pass over all of it. */
  log(): LogEntry[] {
    return this.#book.log();
  }

  /** A process starts with what it found on its disk, also for the first time, before its first step. */
  started(id: bigint, loaded: LoadedLog & { readonly entries: readonly Entry[] }): void {
    this.#moment = undefined;
    const before = this.#processes.get(id);
    assert(before?.isRunning !== true, "a member runs once");
    const { hardState, snapshot, entries } = loaded;
    if (!loaded.isExcused) before?.checkRestart(hardState, entries[entries.length - 1] ?? snapshot);
    const process = new RaftProcess(id, loaded, { before, now: () => this.#now() });
    this.#processes.set(id, process);
    for (const entry of entries) {
      writeEntry(process, entry, this.#book);
      if (entry.index > snapshot.index) process.durable.append(entry.index, entry.term);
    }
    this.#book.newConfs.length = 0;
  }

  /** The process is gone, by whatever end. */
  crashed(id: bigint): void {
    const process = this.#processes.get(id);
    if (process !== undefined) process.isRunning = false;
  }

  /** Between two processes a repair records a snapshot, so the next one may find that its log ends there. */
  repairing(id: bigint, snapshot: NonNullable<Append["snapshot"]>): void {
    this.#processes
      .get(id)
      ?.pending.push({ snapshot, hardState: undefined, entries: [], mustSync: true, responses: [] });
  }

  /** After each step of a member, before anything that comes of it leaves. @param appends those of this step's effects. */
  afterStep(id: bigint, view: RaftView, appends: readonly Append[]): void {
    this.#moment = undefined;
    const process = this.#running(id);
    const { term, isLeader, commitIndex } = view;
    const wasLeader = process.isLeader && process.term === term;
    for (const append of appends) writeAppend(process, append, this.#book);
    if (term < process.term) process.broke("term back", `from term ${process.term} to ${term}`);
    process.term = term;
    process.isLeader = isLeader;
    if (isLeader && !wasLeader) this.#elected(process, view);
    if (commitIndex !== process.commit) this.#advanceCommit(process, view, wasLeader);
    this.#advanceApplied(process, view);
    // Now, because what was committed in this step may have let its leader propose it.
    for (const { index, prevTerm } of this.#book.newConfs.splice(0)) this.#checkConfAlone(process, index, prevTerm);
  }

  /** Raft was told that entries up to here are applied: from then on it lets the next change of membership come. */
  reportedApplied(id: bigint, index: number): void {
    const process = this.#running(id);
    const { applied } = process;
    if (index > applied) process.broke("reported before applied", `raft heard of ${index}, and ${applied} is applied`);
  }

  /** The disk reports an append of this process as durable, in order; before the member hears of it. */
  appendDurable(id: bigint, append: Append): void {
    const process = this.#running(id);
    const at = process.pending.indexOf(append);
    assert(at >= 0, "the disk reports what it was handed, once");
    // What needs no report may have been passed over.
    for (const done of process.pending.splice(0, at + 1)) process.makeDurable(done);
  }

  /** A message to another member leaves. */
  messageLeft(id: bigint, message: Message): void {
    this.#moment = undefined;
    checkMessage(this.#running(id), message, this.#elections);
  }

  #now(): Moment {
    this.#moment ??= this.#newMoment();
    return this.#moment;
  }

  #running(id: bigint): RaftProcess {
    const process = this.#processes.get(id);
    assert(process?.isRunning === true, "only what runs does anything");
    return process;
  }

  /**
   * The change of membership before a new one must be committed when that is proposed: only then can the quorum of one meet that of the
   * other.
   */
  #checkConfAlone(process: RaftProcess, index: number, prevTerm: number): void {
    const last = this.#book.find(index - 1, prevTerm)?.lastConf ?? 0;
    // The first members of a cluster come as changes that are committed from the start.
    if (last <= this.#book.committed || prevTerm <= 1) return;
    process.broke("two changes at once", `a change of membership at ${index}, and the one at ${last} is not committed`);
  }

  #elected(process: RaftProcess, view: RaftView): void {
    this.#elections.elected(process);
    const { term } = view;
    if (this.#isQuorumOf(process, view, (voter) => this.#elections.hasVote(process, term, voter))) return;
    process.broke("elected without a quorum", `it leads in term ${term} by too few votes`);
  }

  /** Under any configuration that may have been in force in the step; true where that is not known. */
  #isQuorumOf(process: RaftProcess, view: RaftView, saysYes: (voter: bigint) => boolean): boolean {
    const inForce = [process.conf, view.confState, process.snapshotConf].filter((conf) => conf !== undefined);
    return inForce.some((conf) => conf.voters.length === 0 || isQuorum(conf, saysYes));
  }

  #advanceCommit(process: RaftProcess, view: RaftView, wasLeader: boolean): void {
    const { lastIndex } = process.image;
    const { commitIndex, term } = view;
    if (commitIndex < process.commit) process.broke("commit back", `from ${process.commit} to ${commitIndex}`);
    if (commitIndex > lastIndex)
      process.broke("commit beyond the log", `${commitIndex}, where the log ends at ${lastIndex}`);
    const known = this.#book.committed;
    this.#checkSameCommitted(process, Math.min(known, commitIndex));
    process.commit = commitIndex;
    if (commitIndex <= known) return;
    for (let index = known + 1; index <= commitIndex; index++) this.#book.commit(process.image.termAt(index));
    this.#elections.committed(term, commitIndex);
    if (wasLeader && view.isLeader) this.#checkLeaderCommit(process, view);
  }

  #checkSameCommitted(process: RaftProcess, index: number): void {
    const committed = this.#book.canonical(index);
    if (committed === undefined || process.image.holds(index, committed.term)) return;
    const sentence = `it commits entry ${index} of term ${process.image.termAt(index)}, where term ${committed.term} is committed`;
    process.broke("state machine safety", sentence);
  }

  /** What a leader is the first to commit is of its own term, and durable on a quorum. */
  #checkLeaderCommit(process: RaftProcess, view: RaftView): void {
    const { term, commitIndex } = view;
    const entryTerm = process.image.termAt(commitIndex);
    if (entryTerm !== term) {
      const sentence = `it leads in term ${term} and commits up to entry ${commitIndex} of term ${entryTerm}`;
      process.broke("commit of an older term", sentence);
    }
    const isDurable = (voter: bigint): boolean => {
      const other = this.#processes.get(voter);
      return other !== undefined && (other.isExcused || other.durable.holds(commitIndex, term));
    };
    if (this.#isQuorumOf(process, view, isDurable)) return;
    const sentence = `it commits entry ${commitIndex}, which is not on the disks of a quorum`;
    process.broke("commit not durable", sentence);
  }

  #advanceApplied(process: RaftProcess, view: RaftView): void {
    const { appliedIndex, confState, commitIndex } = view;
    const before = process.applied;
    if (appliedIndex < before) process.broke("applied back", `from ${before} to ${appliedIndex}`);
    if (appliedIndex > commitIndex)
      process.broke("applied beyond commit", `${appliedIndex}, where ${commitIndex} is committed`);
    process.applied = appliedIndex;
    if (confState === process.conf) return;
    this.#checkConf(process, view, before);
    process.conf = confState;
  }

  #checkConf(process: RaftProcess, { appliedIndex, confState }: RaftView, before: number): void {
    const text = confText(confState);
    const now = this.#book.canonical(appliedIndex);
    const place = now?.lastConf ?? 0;
    const known = this.#confs.get(place);
    if (known === undefined) this.#confs.set(place, text);
    else if (known !== text) {
      const sentence = `as of entry ${place} it has ${text}, and another member ${known}`;
      process.broke("different configurations", sentence);
    }
    if (process.conf === undefined) return;
    const changes = (now?.confCount ?? 0) - (this.#book.canonical(before)?.confCount ?? 0);
    if (votersApart(process.conf, confState) <= changes) return;
    const sentence = `from ${confText(process.conf)} to ${text} by ${changes} entries`;
    process.broke("two changes at once", sentence);
  }
}
