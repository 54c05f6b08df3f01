/**
 * Decides when a linearizable read may be served (raft thesis section 6.4; etcd's linearizableReadLoop).
 *
 * All waiting reads share one ReadIndex request, called a round. A read that arrives during a round waits for the next
 * round, because the current round may return a commit index from before that read. If a round gets no response, its
 * request is sent again with a new context number. The round then uses whichever response arrives first.
 */
import { CodedError } from "@quorate/base";

export const MAX_PENDING_READS = 16_384;
/** A round without a response is retried after this long, since the request or the response may be lost. */
export const RETRY_ROUND_MS = 500;

export class ReadError extends CodedError<{ readonly code: "Busy" | "TimedOut" | "Stopped" }> {
  override readonly name = "ReadError";
}

type Read = { readonly resolve: () => void; readonly reject: (error: ReadError) => void; readonly deadline: number };

/**
 * A group of reads that share one ReadIndex request. Each retry of the request gets the next context number, so a
 * response belongs to this round if its number is at least `firstContext`.
 */
type Round = { readonly firstContext: number; requestedAt: number; index: number | undefined; reads: Read[] };

export type ReadOptions = {
  readonly now: () => number;
  readonly timeoutMs: number;
  /** Requests a read state from raft, tagged with a number that is unique in this process. */
  readonly readIndex: (context: number) => void;
};

export class LinearizableReads {
  readonly #options: ReadOptions;
  #context = 0;
  #applied = 0;
  /** No read resolves before this index is applied. */
  #heldUntil = 0;
  #waiting: Read[] = [];
  #round: Round | undefined;

  constructor(options: ReadOptions) {
    this.#options = options;
  }

  /** Resolves once the state machine has applied everything that was committed before the call. */
  confirm(timeoutMs: number = this.#options.timeoutMs): Promise<void> {
    const { now } = this.#options;
    if (this.#waiting.length >= MAX_PENDING_READS) {
      return Promise.reject(new ReadError("too many reads are waiting", { code: "Busy" }));
    }
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject, deadline: now() + timeoutMs });
      this.#startRound();
    });
  }

  /** Records raft's read index for the request `context`. The round's reads resolve once `index` is applied. */
  confirmed(context: number, index: number): void {
    if (this.#round === undefined || context < this.#round.firstContext || context > this.#context) return;
    this.#round.index ??= index;
    this.#finishRound();
  }

  /** The state machine has applied the entries up to `index`. */
  applied(index: number): void {
    this.#applied = index;
    this.#finishRound();
  }

  /**
   * Holds all reads until the snapshot at `index` is restored. Call it before the restore can begin: a caller continues
   * only some time after its read has resolved, and must still find a whole state.
   */
  holdUntil(index: number): void {
    this.#heldUntil = index;
  }

  /** Retries the current round, because the new leader does not know the requests sent to the old one. */
  leaderChanged(): void {
    if (this.#round !== undefined && this.#round.index === undefined) this.#requestIndex(this.#round);
  }

  /** Fails reads that have timed out, and retries a round without a response. Called at each tick. */
  expire(): void {
    const now = this.#options.now();
    const overdue = (read: Read): boolean => read.deadline <= now;
    for (const read of [...(this.#round?.reads ?? []), ...this.#waiting].filter(overdue)) {
      read.reject(new ReadError("no quorum confirmed the read in time", { code: "TimedOut" }));
    }
    this.#waiting = this.#waiting.filter((read) => !overdue(read));
    const round = this.#round;
    if (round === undefined) return;
    round.reads = round.reads.filter((read) => !overdue(read));
    if (round.reads.length === 0) this.#endRound();
    else if (round.index === undefined && now - round.requestedAt >= RETRY_ROUND_MS) this.#requestIndex(round);
  }

  stop(): void {
    for (const read of [...(this.#round?.reads ?? []), ...this.#waiting]) {
      read.reject(new ReadError("this member is stopping", { code: "Stopped" }));
    }
    this.#round = undefined;
    this.#waiting = [];
  }

  #startRound(): void {
    if (this.#round !== undefined || this.#waiting.length === 0) return;
    this.#round = { firstContext: this.#context + 1, requestedAt: 0, index: undefined, reads: this.#waiting };
    this.#waiting = [];
    this.#requestIndex(this.#round);
  }

  #requestIndex(round: Round): void {
    round.requestedAt = this.#options.now();
    this.#options.readIndex(++this.#context);
  }

  #finishRound(): void {
    const round = this.#round;
    if (round?.index === undefined || this.#applied < round.index) return;
    if (this.#applied < this.#heldUntil) return;
    for (const read of round.reads) read.resolve();
    this.#endRound();
  }

  #endRound(): void {
    this.#round = undefined;
    this.#startRound();
  }
}
