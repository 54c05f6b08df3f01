/**
 * C9: raft's safety properties, checked at every event of a run: what a member writes, what becomes durable, what it
 * sends, and its state after each step. The checker sees only the calls below, and its cost per event does not grow
 * with the run. It also collects the canonical log. A violation is thrown as `RuleBroken`.
 *
 *     member.step --> afterStep(view, effects.appends) --> messageLeft(each message) --> the network, the clients
 *     disk: append durable --> appendDurable --> member.step([appended])
 */
import { assert } from "@quorate/base";
import type { Append } from "@quorate/member";
import type { ConfState, Entry, Message } from "@quorate/proto";
import type { LogEntry, Moment } from "../../history/history.ts";
import { Elections } from "./raft-elections.ts";
import { LogBook } from "./raft-log-book.ts";
import { checkMessage } from "./raft-messages.ts";
import { type LoadedLog, RaftProcess } from "./raft-process.ts";
import { confText, isQuorum, votersApart } from "./raft-quorum.ts";
import { writeAppend, writeEntry } from "./raft-writes.ts";

/** A member's state after a step. `Member` satisfies it. */
export type RaftView = {
  readonly term: number;
  readonly isLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  /** The configuration at the applied index. */
  readonly confState: ConfState;
};

export class RaftCheck {
  readonly #newMoment: () => Moment;
  readonly #book = new LogBook(() => this.#now());
  readonly #elections = new Elections(this.#book);
  /** The newest process of each member. */
  readonly #processes = new Map<bigint, RaftProcess>();
  /** The configuration after each membership change, by the change's index. */
  readonly #confs = new Map<number, string>();
  /** The moment of the current call, created on first use. */
  #moment: Moment | undefined;

  /** @param newMoment returns a moment that is later than all earlier ones. */
  constructor(newMoment: () => Moment) {
    this.#newMoment = newMoment;
  }

  /** The last index that is known to be committed anywhere. */
  get committedIndex(): number {
    return this.#book.committed;
  }

  /** The number of terms that had a leader. */
  get elections(): number {
    return this.#elections.count;
  }

  /** Decodes the whole committed log. */
  log(): LogEntry[] {
    return this.#book.log();
  }

  /** Call it at every start of a process, before its first step, with what it loaded from disk. */
  started(id: bigint, loaded: LoadedLog & { readonly entries: readonly Entry[] }): void {
    this.#moment = undefined;
    const before = this.#processes.get(id);
    assert(before?.isRunning !== true, "a member has one process at a time");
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

  /** The process has exited, for any reason. */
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

  /**
   * Call it after each step, before any of its effects is carried out.
   * @param appends the appends of this step.
   */
  afterStep(id: bigint, view: RaftView, appends: readonly Append[]): void {
    this.#moment = undefined;
    const process = this.#running(id);
    const { term, isLeader, commitIndex } = view;
    const wasLeader = process.isLeader && process.term === term;
    for (const append of appends) writeAppend(process, append, this.#book);
    if (term < process.term) process.violate("term back", `from term ${process.term} to ${term}`);
    process.term = term;
    process.isLeader = isLeader;
    if (isLeader && !wasLeader) this.#elected(process, view);
    if (commitIndex !== process.commit) this.#advanceCommit(process, view, wasLeader);
    this.#advanceApplied(process, view);
    // Checked last, because a commit in this step may have allowed the leader to propose the change.
    for (const { index, prevTerm } of this.#book.newConfs.splice(0)) this.#checkConfAlone(process, index, prevTerm);
  }

  /** Raft has been notified that entries up to `index` are applied, so it may accept the next membership change. */
  reportedApplied(id: bigint, index: number): void {
    const process = this.#running(id);
    const { applied } = process;
    if (index > applied)
      process.violate("reported before applied", `raft was notified of ${index}, and ${applied} is applied`);
  }

  /** An append is durable. Call it in order, before the member is notified. */
  appendDurable(id: bigint, append: Append): void {
    const process = this.#running(id);
    const at = process.pending.indexOf(append);
    assert(at >= 0, "a durable append was pending");
    // Earlier appends that need no notification may have been skipped.
    for (const done of process.pending.splice(0, at + 1)) process.makeDurable(done);
  }

  /** The member sends a message to a peer. */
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
    assert(process?.isRunning === true, "the member is running");
    return process;
  }

  /**
   * The previous membership change must be committed when a new one is proposed. Otherwise their quorums might not
   * intersect.
   */
  #checkConfAlone(process: RaftProcess, index: number, prevTerm: number): void {
    const last = this.#book.find(index - 1, prevTerm)?.lastConf ?? 0;
    // The initial members are added by changes that are committed from the start.
    if (last <= this.#book.committed || prevTerm <= 1) return;
    process.violate(
      "two changes at once",
      `a change of membership at ${index}, and the one at ${last} is not committed`,
    );
  }

  #elected(process: RaftProcess, view: RaftView): void {
    this.#elections.elected(process);
    const { term } = view;
    if (this.#isQuorumOf(process, view, (voter) => this.#elections.hasVote(process, term, voter))) return;
    process.violate("elected without a quorum", `it leads in term ${term} by too few votes`);
  }

  /**
   * Whether there is a quorum in any configuration that may have been active during the step. True if that is unknown.
   */
  #isQuorumOf(process: RaftProcess, view: RaftView, agrees: (voter: bigint) => boolean): boolean {
    const inForce = [process.conf, view.confState, process.snapshotConf].filter((conf) => conf !== undefined);
    return inForce.some((conf) => conf.voters.length === 0 || isQuorum(conf, agrees));
  }

  #advanceCommit(process: RaftProcess, view: RaftView, wasLeader: boolean): void {
    const { lastIndex } = process.image;
    const { commitIndex, term } = view;
    if (commitIndex < process.commit) process.violate("commit back", `from ${process.commit} to ${commitIndex}`);
    if (commitIndex > lastIndex)
      process.violate("commit beyond the log", `${commitIndex}, where the log ends at ${lastIndex}`);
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
    process.violate("state machine safety", sentence);
  }

  /** An index that a leader newly commits must be from its own term, and durable on a quorum. */
  #checkLeaderCommit(process: RaftProcess, view: RaftView): void {
    const { term, commitIndex } = view;
    const entryTerm = process.image.termAt(commitIndex);
    if (entryTerm !== term) {
      const sentence = `it leads in term ${term} and commits up to entry ${commitIndex} of term ${entryTerm}`;
      process.violate("commit of an older term", sentence);
    }
    const isDurable = (voter: bigint): boolean => {
      const other = this.#processes.get(voter);
      return other !== undefined && (other.isExcused || other.durable.holds(commitIndex, term));
    };
    if (this.#isQuorumOf(process, view, isDurable)) return;
    const sentence = `it commits entry ${commitIndex}, which is not on the disks of a quorum`;
    process.violate("commit not durable", sentence);
  }

  #advanceApplied(process: RaftProcess, view: RaftView): void {
    const { appliedIndex, confState, commitIndex } = view;
    const before = process.applied;
    if (appliedIndex < before) process.violate("applied back", `from ${before} to ${appliedIndex}`);
    if (appliedIndex > commitIndex)
      process.violate("applied beyond commit", `${appliedIndex}, where ${commitIndex} is committed`);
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
      process.violate("different configurations", sentence);
    }
    if (process.conf === undefined) return;
    const changes = (now?.confCount ?? 0) - (this.#book.canonical(before)?.confCount ?? 0);
    if (votersApart(process.conf, confState) <= changes) return;
    const sentence = `from ${confText(process.conf)} to ${text} by ${changes} entries`;
    process.violate("two changes at once", sentence);
  }
}
