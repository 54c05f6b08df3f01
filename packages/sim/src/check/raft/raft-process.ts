/**
 * The raft checker's state for one process of a member, and for its disk. It also checks what the next process loads:
 * everything that was durable, plus any prefix of the pending writes.
 */
import type { Append } from "@quorate/member";
import type { ConfState, SnapshotMetadata } from "@quorate/proto";
import type { Moment } from "../../history/history.ts";
import { LogImage } from "./raft-log-image.ts";
import { RuleBroken } from "./raft-rule-broken.ts";

type TermAndVote = { readonly term: number; readonly vote: bigint };

/** What a process loads from disk when it starts. */
export type LoadedLog = {
  readonly hardState: TermAndVote;
  /** The snapshot before the entries. Its index is 0 if there is none. */
  readonly snapshot: Pick<SnapshotMetadata, "index" | "term">;
  /** A fault has destroyed durable data (a wiped directory, an old copy, damage), so such a loss is not a violation. */
  readonly isExcused: boolean;
};

export class RaftProcess {
  readonly id: bigint;
  readonly #now: () => Moment;
  isRunning: boolean = true;
  readonly isExcused: boolean;
  /** As of its last step. */
  term: number;
  isLeader: boolean = false;
  commit: number = 0;
  applied: number = 0;
  /** Undefined before its first step. */
  conf: ConfState | undefined;
  /** The configuration of the last snapshot written. Raft uses it before the member has applied it. */
  snapshotConf: ConfState | undefined;
  /** Raft's view of its log: everything that was passed to the disk. */
  readonly image: LogImage;
  /** The part that is known to be durable. */
  readonly durable: LogImage;
  /** The term and vote that were last passed to the disk, and those that are durable. */
  submitted: TermAndVote;
  saved: TermAndVote;
  /** Appends that are not durable yet, in order. */
  readonly pending: Append[] = [];
  /** By term: the member's durable votes, and the votes that it has sent to others. */
  readonly votes: Map<number, bigint>;
  readonly given: Map<number, bigint>;

  /**
   * The images start empty after the snapshot, and the caller fills them.
   * @param before the previous process.
   */
  constructor(
    id: bigint,
    { hardState, snapshot, isExcused }: LoadedLog,
    { before, now }: { readonly before: RaftProcess | undefined; readonly now: () => Moment },
  ) {
    this.id = id;
    this.#now = now;
    this.isExcused = isExcused || before?.isExcused === true;
    this.term = hardState.term;
    this.image = new LogImage(snapshot);
    this.durable = new LogImage(snapshot);
    this.submitted = hardState;
    this.saved = hardState;
    this.votes = before?.votes ?? new Map<number, bigint>();
    this.given = before?.given ?? new Map<number, bigint>();
    this.#noteVote(hardState);
  }

  /** Ends the run with a violation by this member. */
  violate(rule: string, sentence: string): never {
    const text = `member ${this.id.toString(16)}: ${sentence}`;
    throw new RuleBroken(`C9 ${rule}`, text, this.#now());
  }

  /** Records an append as durable. Call it in order. */
  makeDurable({ hardState, snapshot, entries }: Append): void {
    const { durable } = this;
    if (hardState !== undefined) {
      this.saved = hardState;
      this.#noteVote(hardState);
    }
    if (snapshot !== undefined) durable.reset(snapshot.metadata.index, snapshot.metadata.term);
    for (const { index, term } of entries) if (index > durable.baseIndex) durable.append(index, term);
  }

  /**
   * Compares what the next process loaded with what this one left.
   * @param last the end of the loaded log.
   */
  checkRestart({ term, vote }: TermAndVote, last: { readonly index: number; readonly term: number }): void {
    const { saved, durable, pending } = this;
    if (term < saved.term) this.violate("term lost", `term ${saved.term} was durable, and it starts again in ${term}`);
    const isPendingVote = pending.some(({ hardState }) => hardState?.term === term && hardState.vote === vote);
    if (term === saved.term && vote !== saved.vote && !isPendingVote) {
      const votes = `durable for ${saved.vote.toString(16)}, and is now ${vote.toString(16)}`;
      this.violate("vote lost", `its vote in term ${term} was ${votes}`);
    }
    // By log matching, two logs that end with the same index and term are equal.
    const ends = pending.flatMap(({ entries, snapshot }) => [
      ...entries,
      ...(snapshot === undefined ? [] : [snapshot.metadata]),
    ]);
    const isLast = (end: { readonly index: number; readonly term: number }): boolean =>
      end.index === last.index && end.term === last.term;
    if (isLast({ index: durable.lastIndex, term: durable.lastTerm }) || ends.some(isLast)) return;
    const before = `its log was durable up to ${durable.lastIndex} (term ${durable.lastTerm})`;
    this.violate("durable entry lost", `${before}, and ends at ${last.index} (term ${last.term}) now`);
  }

  #noteVote({ term, vote }: TermAndVote): void {
    if (vote !== 0n) this.votes.set(term, vote);
  }
}
