/**
 * Tracks the pending commands and their callers.
 *
 * - A command may have an idempotency id or require a machine version. Such a command waits here until all members are
 *   known to support that option.
 * - A command that may have been lost is proposed again with the same sequence number. It is still applied only once
 *   (sessions.ts).
 * - A command from the user's `leaderTask` is appended at most once, and only in that task's term.
 */
import { SerialMap, Slab } from "@quorate/base";
import type { Proposal, ProposalDone, RaftError } from "@quorate/raft";
import { type Conditions, encodeCommand } from "./command-codec.ts";
import { ReplicaError } from "./errors.ts";
import type { CommandId } from "./sessions.ts";
import type { Verdict } from "./version-gate.ts";

/** A command without a result is proposed again after this delay. A shorter delay would add load to a slow disk. */
const RETRY_MS = 2_000;
/** Commands are encoded into shared blocks of this size. That wastes little, because the log frees entries in order. */
const BLOCK_BYTES = 64 * 1024;

const RESULT_MISSED = "the command was applied or rejected, but its outcome did not reach this replica";

/** What `apply` returned or threw. */
export type Outcome<Result> = { readonly value: Result } | { readonly thrown: unknown };

type Waiter<Result> = {
  readonly sequence: number;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
  readonly requestedAt: number;
  readonly data: Uint8Array;
  /** For a command of the leader task: the only term in which it may be appended. */
  readonly term: number | undefined;
  /** The command's id and required version. They are cleared once all members are known to support them. */
  conditions: Conditions | undefined;
  /** The latest attempt. */
  proposal: Proposal | undefined;
  /** When to propose the command again. Undefined while it waits for a leader, or if it must not be repeated. */
  retryAt: number | undefined;
  /** Raft has accepted an attempt, so the command may be in the log. */
  mayBeInLog: boolean;
};

export type ProposalsOptions = {
  readonly origin: bigint;
  readonly now: () => number;
  readonly timeoutMs: number;
  readonly maxPending: number;
  readonly slowBytesPerMs: number;
  readonly propose: (data: Uint8Array, term: number | undefined, done: ProposalDone) => Proposal;
  /** Decides whether a command with these conditions may be proposed now. */
  readonly check: (conditions: Conditions, requestedAt: number) => Verdict;
};

export class Proposals<Result> {
  readonly #options: ProposalsOptions;
  /** The pending commands by sequence number, oldest first. */
  readonly #waiting = new SerialMap<Waiter<Result>>();
  readonly #blocks = new Slab(BLOCK_BYTES);
  #sequence = 0;
  /** The first command that waits for the members to be confirmed. Later ones wait too, so as not to overtake it. */
  #confirming: number | undefined;

  constructor(options: ProposalsOptions) {
    this.#options = options;
  }

  /**
   * Proposes a command. The promise `result` settles once this replica has applied the command. `giveUp` rejects that
   * promise, and also cancels the command if raft has not accepted it yet.
   */
  propose(
    command: Uint8Array,
    conditions: Conditions | undefined,
    term: number | undefined,
  ): { readonly result: Promise<Result>; readonly giveUp: (why: string) => ReplicaError } {
    if (this.#waiting.size >= this.#options.maxPending) {
      const busy = new ReplicaError("Busy", "too many commands wait for their result");
      return { result: Promise.reject(busy), giveUp: () => busy };
    }
    const sequence = ++this.#sequence;
    const result = new Promise<Result>((resolve, reject) => {
      const { origin, now } = this.#options;
      const oldest = this.#waiting.oldest?.sequence ?? sequence;
      const data = encodeCommand({ id: { origin, sequence, oldest }, conditions, command }, this.#blocks);
      const waiter = {
        sequence,
        resolve,
        reject,
        requestedAt: now(),
        data,
        term,
        conditions,
        proposal: undefined,
        retryAt: undefined,
        mayBeInLog: false,
      };
      this.#waiting.add(sequence, waiter);
      this.#send(waiter);
    });
    return { result, giveUp: (why) => this.#giveUp(sequence, "Aborted", why) };
  }

  /** Called for every committed command, whoever proposed it. `outcome` is undefined for a duplicate. */
  applied({ origin, sequence }: CommandId, outcome: Outcome<Result> | undefined): void {
    if (origin !== this.#options.origin) return;
    // This entry is a duplicate. If the caller is still waiting, the first copy was applied elsewhere and reached this
    // replica inside a snapshot, so its result is unknown.
    if (outcome === undefined) return this.#fail(sequence, new ReplicaError("OutcomeUnknown", RESULT_MISSED));
    const waiter = this.#waiting.get(sequence);
    this.#waiting.delete(sequence);
    if ("value" in outcome) waiter?.resolve(outcome.value);
    else waiter?.reject(outcome.thrown);
  }

  /** Proposes the pending commands again, because the old leader may have lost them. */
  leaderChanged(): void {
    for (const waiter of this.#waiting.values()) if (waiter.retryAt !== undefined) this.#send(waiter);
  }

  /** Fails commands that have timed out, and retries those that are due. Called at each tick. */
  expire(): void {
    const now = this.#options.now();
    this.#confirming = undefined;
    for (const waiter of this.#waiting.values()) {
      if (waiter.requestedAt + this.#options.timeoutMs <= now)
        this.#giveUp(waiter.sequence, "TimedOut", "there was no result in time");
      else if (waiter.retryAt !== undefined && waiter.retryAt <= now) this.#send(waiter);
    }
  }

  endLeaderTask(): void {
    for (const { sequence, term } of this.#waiting.values())
      if (term !== undefined) this.#giveUp(sequence, "Aborted", "the leader task has ended");
  }

  stop(why: string): void {
    for (const { sequence } of this.#waiting.values()) this.#giveUp(sequence, "Stopped", why);
  }

  #send(waiter: Waiter<Result>): void {
    const { sequence } = waiter;
    const verdict = this.#verdictOn(sequence, waiter);
    if (verdict instanceof ReplicaError) return this.#fail(sequence, verdict);
    if (verdict === "confirming") this.#confirming ??= sequence;
    if (verdict !== "propose") {
      waiter.retryAt = this.#options.now();
      return;
    }
    waiter.conditions = undefined;
    waiter.retryAt = undefined;
    waiter.proposal = this.#options.propose(waiter.data, waiter.term, (error) => {
      waiter.retryAt = this.#options.now();
      if (error !== undefined) return this.#refused(sequence, waiter, error);
      waiter.retryAt = waiter.term === undefined ? waiter.retryAt + this.#retryMs(waiter) : undefined;
      waiter.mayBeInLog = true;
    });
  }

  /** Even the largest command is repeated once before it times out. */
  #retryMs({ data }: Waiter<Result>): number {
    return (
      RETRY_MS +
      Math.min(Math.floor(data.length / this.#options.slowBytesPerMs), Math.max(0, this.#options.timeoutMs - 2 * RETRY_MS))
    );
  }

  #verdictOn(sequence: number, { conditions, requestedAt }: Waiter<Result>): Verdict {
    if (this.#confirming !== undefined && sequence > this.#confirming) return "wait";
    return conditions === undefined ? "propose" : this.#options.check(conditions, requestedAt);
  }

  #refused(sequence: number, waiter: Waiter<Result>, error: RaftError): void {
    // A leader that is transferring leadership or is overloaded drops proposals: retry at the next tick.
    if (error.code === "ProposalDropped" || waiter.mayBeInLog) return;
    this.#fail(sequence, new ReplicaError(error.code === "Stopped" ? "Stopped" : "Busy", error.message, error));
  }

  /** Cancels a command. If it may be in the log, the error is `OutcomeUnknown` instead of `code`. */
  #giveUp(sequence: number, code: "TimedOut" | "Aborted" | "Stopped", why: string): ReplicaError {
    const waiter = this.#waiting.get(sequence);
    if (waiter?.proposal !== undefined) waiter.proposal.cancelled = true;
    const error = waiter?.mayBeInLog
      ? new ReplicaError("OutcomeUnknown", `${why}; the command may still take effect`)
      : new ReplicaError(code, `${why}; the command was not proposed`);
    this.#fail(sequence, error);
    return error;
  }

  #fail(sequence: number, error: ReplicaError): void {
    const waiter = this.#waiting.get(sequence);
    this.#waiting.delete(sequence);
    waiter?.reject(error);
  }
}
