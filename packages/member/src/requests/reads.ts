/**
 * Linearizable reads (thesis section 6.4; etcd's linearizableReadLoop). All waiting reads share one ReadIndex round. A
 * read that arrives during a round waits for the next round, because the current round may have taken the commit index
 * before the read arrived.
 *
 * If a round gets no response, its request is repeated under a new id. Ids are unique even across restarts of this
 * member. The round accepts the first response to any of its requests. That is safe because every one of those requests
 * was sent after the round's reads had arrived.
 */
import type { RequestIds } from "./request-ids.ts";

/** The maximum number of reads that wait for the next ReadIndex request. */
export const MAX_PENDING_READS = 65_536;
/** A ReadIndex request is retried after this long, in case it or its response was lost (etcd: readIndexRetryTime). */
export const RETRY_READ_INDEX_MS = 500;

export type Read<W> = { readonly waiter: W; readonly startedMs: number };
type Round<W> = {
  /**
   * The ids of the round's ReadIndex request and its retries. There are few, since the round ends when its reads time
   * out.
   */
  readonly ids: bigint[];
  mustAsk: boolean;
  askedMs: number;
  index: number | undefined;
  reads: Read<W>[];
};

const NO_READS: readonly never[] = [];

export class Reads<W> {
  /** Counts the ReadIndex rounds that timed out, and the retries, for metrics. */
  failedRounds = 0;
  slowRounds = 0;
  readonly #timeoutMs: number;
  readonly #ids: Pick<RequestIds, "next">;
  #waiting: Read<W>[] = [];
  #round: Round<W> | undefined;

  constructor(timeoutMs: number, ids: Pick<RequestIds, "next">) {
    this.#timeoutMs = timeoutMs;
    this.#ids = ids;
  }

  /** Queues a read. Returns false if the queue is full. */
  add(waiter: W, nowMs: number): boolean {
    if (this.#waiting.length >= MAX_PENDING_READS) return false;
    this.#waiting.push({ waiter, startedMs: nowMs });
    return true;
  }

  /**
   * Starts a round for all waiting reads, unless a round is already in progress.
   * @returns the id of the ReadIndex request that the caller must now pass to raft, or undefined if no request is due.
   *   The request is either the round's first attempt or a retry.
   */
  startRound(nowMs: number): bigint | undefined {
    if (this.#round === undefined) {
      if (this.#waiting.length === 0) return undefined;
      this.#round = { ids: [], mustAsk: true, askedMs: nowMs, index: undefined, reads: this.#waiting };
      this.#waiting = [];
    }
    const round = this.#round;
    if (!round.mustAsk || round.index !== undefined) return undefined;
    const id = this.#ids.next();
    round.ids.push(id);
    round.mustAsk = false;
    round.askedMs = nowMs;
    return id;
  }

  /** Takes raft's response to the request `id`. The reads of that round must wait until `index` is applied. */
  answered(id: bigint, index: number): void {
    if (this.#round?.ids.includes(id)) this.#round.index ??= index;
  }

  /** The local store holds everything up to `index`: returns the reads that may proceed. */
  applied(index: number): readonly Read<W>[] {
    const round = this.#round;
    if (round?.index === undefined || index < round.index) return NO_READS;
    this.#round = undefined;
    return round.reads;
  }

  /**
   * Repeats the current round's request, which may have been dropped. Called when the leader changes, and when a leader
   * commits the first entry of its term.
   */
  askAgain(): void {
    if (this.#round !== undefined) this.#round.mustAsk = true;
  }

  /** Returns the reads that have timed out, and schedules a retry of an unanswered ReadIndex request. */
  tick(nowMs: number): readonly Read<W>[] {
    const overdue = this.#overdueOf(this.#waiting, nowMs);
    if (overdue.length > 0) this.#waiting = this.#waiting.slice(overdue.length);
    const round = this.#round;
    if (round === undefined) return overdue;
    const failed = this.#overdueOf(round.reads, nowMs);
    if (failed.length > 0) round.reads = round.reads.slice(failed.length);
    if (round.reads.length === 0) {
      this.#round = undefined;
      this.failedRounds++;
    } else if (round.index === undefined && nowMs - round.askedMs >= RETRY_READ_INDEX_MS) {
      this.slowRounds++;
      round.mustAsk = true;
    }
    return failed.length === 0 ? overdue : [...overdue, ...failed];
  }

  /** Removes and returns all waiting reads. */
  takeAll(): readonly Read<W>[] {
    const all = [...(this.#round?.reads ?? []), ...this.#waiting];
    this.#round = undefined;
    this.#waiting = [];
    return all;
  }

  /** Reads are in order of arrival, so the expired ones are at the front. */
  #overdueOf(reads: readonly Read<W>[], nowMs: number): readonly Read<W>[] {
    let overdue = 0;
    while (overdue < reads.length && reads[overdue]!.startedMs + this.#timeoutMs <= nowMs) overdue++;
    return overdue === 0 ? NO_READS : reads.slice(0, overdue);
  }
}
