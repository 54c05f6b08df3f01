/**
 * Tracks the pending commands and their callers. A command waits here, in the order of the calls, until there is a
 * leader and the window has room (send-window.ts). Under overload it may be refused instead (shedding.ts).
 *
 * - A command may have an idempotency id or require a machine version. Such a command also waits until all members are
 *   known to support that option.
 * - A lost command (flights.ts) is proposed again with the same sequence number. It is still applied only once
 *   (sessions.ts).
 * - A command from the user's `leaderTask` is appended at most once, and only in that task's term.
 */
import { SerialMap, Slab } from "@quorate/base";
import type { Proposal, ProposalDone, RaftError } from "@quorate/raft";
import { ReplicaError } from "../errors.ts";
import type { Host } from "../ports.ts";
import { type Conditions, encodeCommand } from "./command-codec.ts";
import { copyResult, copyThrown } from "./copy-result.ts";
import { Flights } from "./flights.ts";
import type { Receipt } from "./forwarding.ts";
import { SendWindow } from "./send-window.ts";
import type { CommandId } from "./sessions.ts";
import { Shedding } from "./shedding.ts";
import type { Verdict } from "./version-gate.ts";

/** Commands are encoded into shared blocks of this size. That wastes little, because the log frees entries in order. */
const BLOCK_BYTES = 64 * 1024;

const RESULT_MISSED = "the command was applied or rejected, but its outcome did not reach this replica";

/** What `apply` returned or threw. */
export type Outcome<Result> = { readonly value: Result } | { readonly thrown: unknown };

export type Request = {
  readonly command: Uint8Array;
  readonly conditions: Conditions | undefined;
  /** For a command of the leader task: the only term in which it may be appended. */
  readonly term: number | undefined;
  readonly timeoutMs: number;
};

/** The leader that this replica knows. */
export type Leader = {
  readonly term: number;
  readonly isSelf: boolean;
  readonly receipt: Receipt | undefined;
  /** The round trips and the disk sync that every command needs. */
  readonly distanceMs: number;
};

type Waiter<Result> = Pick<Request, "term" | "timeoutMs"> & {
  readonly sequence: number;
  readonly resolve: (result: Result) => void;
  readonly reject: (error: unknown) => void;
  readonly requestedAt: number;
  readonly data: Uint8Array;
  /** The command's id and required version. They are cleared once all members are known to support them. */
  conditions: Conditions | undefined;
  /** The latest attempt, while it is in raft's queue. */
  proposal: Proposal | undefined;
  /** Raft has accepted an attempt, so the command may be in the log. */
  mayBeInLog: boolean;
};

export type ProposalsOptions = {
  readonly runId: bigint;
  readonly host: Pick<Host, "now" | "nextTurn" | "limits">;
  readonly tickMs: number;
  /** The replica's default, by which the window is sized. */
  readonly timeoutMs: number;
  readonly memberCount: () => number;
  /** Returns the bytes that this replica's disk allows the log to take now. */
  readonly allowance: () => number;
  /** Returns the number of committed entries that this replica has yet to apply. */
  readonly unapplied: () => number;
  readonly appliedTerm: () => number;
  readonly propose: (data: Uint8Array, term: number | undefined, done: ProposalDone) => Proposal;
  /** Decides whether a command with these conditions may be proposed now. */
  readonly check: (conditions: Conditions, requestedAt: number) => Verdict;
};

export class Proposals<Result> {
  readonly #options: ProposalsOptions;
  /** The pending commands by sequence number, oldest first. The other fields name commands only by that number. */
  readonly #waiting = new SerialMap<Waiter<Result>>();
  readonly #blocks = new Slab(BLOCK_BYTES);
  readonly #flights: Flights;
  readonly #window: SendWindow;
  readonly #shedding: Shedding;
  #waitingBytes = 0;
  #sequence = 0;
  /** The first command that has not had its turn yet. */
  #next = 1;
  /** The commands that were lost, dropped or not allowed yet. They get another turn after the next tick. */
  #postponed: number[] = [];
  /** The commands that have another turn before `#next`. The oldest is last. */
  #again: number[] = [];
  #leader: Leader | undefined;
  /** The term of the leader that got the commands in flight. */
  #term = 0;
  #appliedInSlice = 0;

  constructor(options: ProposalsOptions) {
    const { tickMs, timeoutMs, memberCount } = options;
    const { slowBytesPerMs } = options.host.limits;
    this.#options = options;
    this.#flights = new Flights({ tickMs, timeoutMs, slowBytesPerMs, onLost: (sequence) => this.#lost(sequence) });
    this.#window = new SendWindow({ slowBytesPerMs, memberCount });
    this.#shedding = new Shedding(timeoutMs);
  }

  /**
   * Proposes a command. The promise `result` settles once this replica has applied the command. `giveUp` rejects that
   * promise, and also cancels the command if raft has not accepted it yet.
   */
  propose(request: Request): { readonly result: Promise<Result>; readonly giveUp: (why: string) => ReplicaError } {
    const { limits, nextTurn } = this.#options.host;
    const isTooLarge = this.#waiting.size > 0 && this.#waitingBytes + request.command.length > limits.pendingBytes;
    if (isTooLarge || this.#waiting.size >= limits.pendingCommands) {
      const busy = new ReplicaError("Busy", "too many commands wait for their result");
      // A caller who retries at once would otherwise keep the event loop from ever finishing those commands.
      return { result: new Promise((_, reject) => nextTurn(() => reject(busy))), giveUp: () => busy };
    }
    const sequence = ++this.#sequence;
    const result = new Promise<Result>((resolve, reject) => this.#add(sequence, request, resolve, reject));
    return { result, giveUp: (why) => this.#giveUp(sequence, "Aborted", why) };
  }

  /** Called for every committed command, whoever proposed it. `outcome` is undefined for a duplicate. */
  applied({ runId, sequence }: CommandId, outcome: Outcome<Result> | undefined): void {
    this.#appliedInSlice++;
    if (runId !== this.#options.runId) return;
    const nowMs = this.#options.host.now();
    const flight = this.#flights.land(sequence, nowMs);
    if (flight !== undefined) {
      const { sentMs, startMs, requestedAt, patienceMs } = flight;
      const distanceMs = this.#leader?.distanceMs ?? 0;
      this.#window.finished(flight, nowMs - startMs, Math.min(distanceMs, this.#flights.gapMs));
      this.#shedding.finished({ sentMs, queuedMs: nowMs - requestedAt - distanceMs, patienceMs }, nowMs);
    }
    const waiter = this.#take(sequence);
    // This entry is a duplicate. If the caller is still waiting, the first copy was applied elsewhere and reached this
    // replica inside a snapshot, so its result is unknown.
    if (outcome === undefined) waiter?.reject(new ReplicaError("OutcomeUnknown", RESULT_MISSED));
    else if ("value" in outcome) waiter?.resolve(copyResult(outcome.value));
    else waiter?.reject(copyThrown(outcome.thrown));
  }

  /** The replica pauses its applying, which has taken `ms` since the last pause. */
  sliceEnded(ms: number): void {
    this.#window.applied(this.#appliedInSlice, ms);
    this.#appliedInSlice = 0;
    this.#sendDue(this.#options.host.now());
  }

  /** A snapshot from the leader may hold commands that are in flight. Only another copy can end their calls. */
  restored(): void {
    this.#flights.loseAll();
  }

  /** Sends what is due to the current leader. Called at each tick, and whenever a command may have become due. */
  follow(leader: Leader | undefined): void {
    this.#leader = leader;
    const receipt = leader?.receipt;
    if (receipt?.term === this.#term && receipt.origin === `${this.#options.runId}`)
      this.#flights.confirm(receipt.sequence);
    this.#resumePostponed();
    this.#sendDue(this.#options.host.now());
  }

  /** Fails the commands that have timed out, and finds the lost ones. */
  tick(): void {
    const nowMs = this.#options.host.now();
    for (const { sequence, requestedAt, timeoutMs } of this.#waiting.values()) {
      if (nowMs < requestedAt + timeoutMs) continue;
      this.#giveUp(sequence, "TimedOut", "there was no result in time");
      this.#shedding.timedOut(timeoutMs, nowMs);
    }
    this.#flights.tick();
    this.#shedding.tick(this.#waiting.size + this.#flights.commands > 0, nowMs);
  }

  endLeaderTask(): void {
    for (const { sequence, term } of this.#waiting.values())
      if (term !== undefined) this.#giveUp(sequence, "Aborted", "the leader task has ended");
  }

  stop(why: string): void {
    for (const { sequence } of this.#waiting.values()) this.#giveUp(sequence, "Stopped", why);
  }

  #add(sequence: number, request: Request, resolve: (result: Result) => void, reject: (error: unknown) => void): void {
    const { runId, host } = this.#options;
    const { command, conditions, term, timeoutMs } = request;
    const oldest = this.#waiting.oldest?.sequence ?? sequence;
    const data = encodeCommand({ id: { runId, sequence, oldest }, conditions, command }, this.#blocks);
    const requestedAt = host.now();
    this.#waitingBytes += data.length;
    this.#waiting.add(sequence, {
      sequence,
      resolve,
      reject,
      requestedAt,
      data,
      term,
      timeoutMs,
      conditions,
      proposal: undefined,
      mayBeInLog: false,
    });
    this.#next = Math.max(this.#next, oldest);
    this.#sendDue(requestedAt);
  }

  #resumePostponed(): void {
    const again = [...this.#again, ...this.#postponed].filter((sequence) => this.#waiting.get(sequence) !== undefined);
    this.#again = again.sort((a, b) => b - a);
    this.#postponed = [];
  }

  /**
   * Returns true if commands may go to this leader. Those of an earlier term may have survived in its log, and then
   * come before its first entry. Repeating them all at once would double a backlog, and newer ones must not overtake.
   */
  #enterTerm({ term }: Leader): boolean {
    if (term === this.#term) return true;
    if (this.#flights.commands > 0 && this.#options.appliedTerm() < term) return false;
    this.#term = term;
    this.#flights.loseAll();
    this.#resumePostponed();
    return true;
  }

  #sendDue(nowMs: number): void {
    if (this.#leader === undefined || !this.#enterTerm(this.#leader)) return;
    while (this.#again.length > 0 || this.#next <= this.#sequence) {
      const waiter = this.#waiting.get(this.#again.at(-1) ?? this.#next);
      if (waiter !== undefined && !this.#takeTurn(waiter, nowMs)) return;
      if (this.#again.pop() === undefined) this.#next++;
    }
  }

  /** Sends, postpones or fails a command. Returns false if it must wait instead, and all later commands with it. */
  #takeTurn(waiter: Waiter<Result>, nowMs: number): boolean {
    const { sequence, conditions, requestedAt, mayBeInLog } = waiter;
    const waitedMs = nowMs - requestedAt;
    if (!mayBeInLog && this.#shedding.refuses(waitedMs, waiter.timeoutMs, nowMs)) {
      this.#giveUp(sequence, "Busy", "the cluster is overloaded, and would not finish in time");
      return true;
    }
    // A lost command has had its place in the window already.
    if (!mayBeInLog && !this.#hasRoom(waitedMs)) return false;
    const verdict = conditions === undefined ? "propose" : this.#options.check(conditions, requestedAt);
    if (verdict === "confirming") return false;
    if (verdict === "wait") this.#postponed.push(sequence);
    else if (verdict !== "propose") this.#take(sequence)?.reject(verdict);
    else this.#send(waiter, nowMs);
    return true;
  }

  #hasRoom(waitedMs: number): boolean {
    const { isCalm } = this.#shedding;
    const targetMs = this.#shedding.targetMs(waitedMs);
    // Faster replicas can keep this one behind. Its commands would then be late, and keep it from catching up.
    if (!isCalm && this.#window.msToApply(this.#options.unapplied()) > 2 * targetMs) return false;
    const distanceMs = isCalm ? (this.#leader?.distanceMs ?? 0) : 0;
    return this.#window.hasRoom(this.#flights, targetMs, distanceMs) && this.#flights.bytes < this.#options.allowance();
  }

  #send(waiter: Waiter<Result>, nowMs: number): void {
    const { data, term } = waiter;
    waiter.conditions = undefined;
    this.#flights.add(waiter, data.length, this.#leader?.isSelf === true, nowMs);
    waiter.proposal = this.#options.propose(data, term, (error) => {
      waiter.proposal = undefined;
      if (error === undefined) waiter.mayBeInLog = true;
      else this.#refused(waiter, error);
    });
  }

  #refused({ sequence, mayBeInLog }: Waiter<Result>, error: RaftError): void {
    this.#flights.remove(sequence);
    // A leader that is transferring leadership or is overloaded drops proposals.
    if (error.code === "ProposalDropped" || mayBeInLog) this.#postponed.push(sequence);
    else
      this.#take(sequence)?.reject(
        new ReplicaError(error.code === "Stopped" ? "Stopped" : "Busy", error.message, error),
      );
  }

  #lost(sequence: number): void {
    const waiter = this.#waiting.get(sequence);
    if (waiter === undefined || (waiter.term !== undefined && waiter.mayBeInLog)) return;
    if (waiter.proposal !== undefined) waiter.proposal.cancelled = true;
    this.#postponed.push(sequence);
  }

  /** Cancels a command. If it may be in the log, the error is `OutcomeUnknown` instead of `code`. */
  #giveUp(sequence: number, code: "TimedOut" | "Aborted" | "Stopped" | "Busy", why: string): ReplicaError {
    const waiter = this.#take(sequence);
    if (waiter?.proposal !== undefined) this.#flights.remove(sequence);
    else if (waiter !== undefined) this.#flights.abandon(sequence, this.#options.host.now());
    const error = waiter?.mayBeInLog
      ? new ReplicaError("OutcomeUnknown", `${why}; the command may still take effect`)
      : new ReplicaError(code, `${why}; the command was not proposed`);
    waiter?.reject(error);
    return error;
  }

  /** Removes a command, also from raft's queue. */
  #take(sequence: number): Waiter<Result> | undefined {
    const waiter = this.#waiting.get(sequence);
    if (waiter === undefined) return undefined;
    if (waiter.proposal !== undefined) waiter.proposal.cancelled = true;
    this.#waiting.delete(sequence);
    this.#waitingBytes -= waiter.data.length;
    return waiter;
  }
}
