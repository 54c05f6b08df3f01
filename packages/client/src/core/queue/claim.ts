/**
 * A consumer's claim on a job, with the writes that acknowledge, delay or fail the job. Each of these writes applies
 * only while the claim still exists.
 */
import { bytesFromLatin1, EMPTY_BYTES, equalBytes } from "@quorate/base";
import {
  type Compare,
  type KeyValue,
  KVService,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import { ClientError, clusterChanged, outcomeUnknown } from "../errors.ts";
import { firstKey, hasValue, putOp, rangeOp, together } from "../requests.ts";
import { IDEMPOTENT, persistentCall } from "../rpc.ts";
import { REVOKE_TIMEOUT_MS } from "../session.ts";
import { attempt, type Operation, operationOf, perform, type Result, race, type Task } from "../task.ts";
import { ClaimLease } from "./claim-lease.ts";
import { type Claimed, wasDelayed } from "./claim-request.ts";
import { ClaimSession } from "./claim-session.ts";
import { delayFrom } from "./clock.ts";
import { Flag } from "./flag.ts";
import type { JobQueue } from "./job-queue.ts";
import { DUE, type Folder, type Note } from "./layout.ts";

type Taken = Pick<Claim, "job" | "token"> & Pick<Claimed, "request" | "free"> & { readonly isLeaseShared: boolean };

/** What to do with an unfinished job. It is retried after `delayMs`, or marked as failed if `delayMs` is absent. */
export type Move = { readonly note: Note; readonly delayMs?: number };

/** The user's request to delay or fail a job, made with `job.postpone` or `job.fail`. `cause` is the user's error. */
export type Decision = Move & { readonly cause?: unknown };

/** Whether a write has ended the claim. */
export type Applied = "no" | "maybe" | "yes";

export class Claim {
  readonly queue: JobQueue;
  readonly name: string;
  /** The row that has the job's value. */
  readonly job: KeyValue;
  /** The first delivery of a job is attempt 1. */
  readonly attempt: number;
  /** The latest error of an earlier attempt. */
  readonly lastError: string | undefined;
  /** The revision at which the claim was made. */
  readonly token: number;
  readonly session: ClaimSession;
  readonly isSuspect: boolean;
  /** It is undefined if the running jobs share a lease. */
  readonly ownLease: ClaimLease | undefined;
  /**
   * A comparison that holds only while this claim exists. It compares the claim's unique value, because the lease may
   * be shared with other claims, and a restored cluster reuses revisions.
   */
  readonly guard: Compare;
  /**
   * Set by `job.fail` and `job.postpone`. The worker then applies this decision instead of acknowledging the job, even
   * if the handler has not awaited that call.
   */
  decision: Decision | undefined;
  /** The `Job` object that is passed to the user's handler. */
  publicJob: object | undefined;
  readonly #mark: Uint8Array;
  readonly #wasDelayed: boolean;
  /**
   * Whether the job was acknowledged (`ack`), and whether it was delayed or marked as failed (`move`). Each value only
   * advances from "no" to "maybe" to "yes".
   */
  readonly #applied: Record<"ack" | "move", Applied> = { ack: "no", move: "no" };
  /** Counts this consumer's pending writes that may delete the claim. */
  #endings = 0;
  /**
   * Set if `verify` was postponed because one of our pending writes may delete the claim. `verify` runs again after
   * those writes.
   */
  #mustVerify = false;
  /**
   * Makes calls of `move` run one at a time. The latest call raises this flag when it ends, and the next call waits for
   * the flag.
   */
  #moving: Flag | undefined;

  constructor(queue: JobQueue, taken: Taken, onGivenUp: (reason: ClientError) => void) {
    const { free, request, job, token, isLeaseShared } = taken;
    this.queue = queue;
    this.name = free.name;
    this.job = job;
    this.attempt = free.note.attempts + 1;
    this.lastError = free.note.error;
    this.token = token;
    this.isSuspect = free.isSuspect;
    this.session = new ClaimSession(request.lease, () => this.#delete(), onGivenUp);
    this.#mark = bytesFromLatin1(request.mark);
    this.guard = hasValue(queue.layout.key("claims", free.name), this.#mark);
    this.ownLease = isLeaseShared ? undefined : new ClaimLease(queue.rpc, request.lease, this.guard);
    this.#wasDelayed = wasDelayed(free);
  }

  get isAcked(): boolean {
    return this.#applied.ack === "yes";
  }

  get isMoved(): boolean {
    return this.#applied.move === "yes";
  }

  /** Whether the acknowledgement may claim the next job on this job's lease. */
  get canLend(): boolean {
    return this.#endings === 0 && this.ownLease?.canBeLent === true;
  }

  get #isOver(): boolean {
    return this.isAcked || this.isMoved;
  }

  /**
   * Returns the operations that delete the finished job. The caller must make them conditional on `guard`, and must
   * register the write with `beginWrite` or `ending`.
   */
  ackOps(): RequestOp[] {
    return [...this.#leave("delayed", DUE), ...this.queue.layout.freeId(this.name)];
  }

  /**
   * Registers a pending write that may delete the claim, so that `verify` does not mistake the deletion for a lost job.
   * Call the returned function once, with the outcome of the write.
   */
  beginWrite(kind: "ack" | "move"): (applied: Applied) => void {
    this.#endings++;
    return (applied) => {
      this.#note(kind, applied);
      this.#endings--;
      if (this.#mustVerify) this.verify();
    };
  }

  /** Acknowledges the job, and is safe to call again. Throws `LockLost` if this consumer has lost the job. */
  *ack(timeoutMs?: number): Task<void> {
    if (!this.isAcked) yield* this.ending("ack", operationOf(this.#sendAck(timeoutMs)), () => true);
  }

  /** Delays the job or marks it as failed, and is safe to call again. Returns "no" if the claim had already ended. */
  *move(move: Move, timeoutMs?: number): Task<Applied> {
    const [earlier, own] = [this.#moving, new Flag()];
    this.#moving = own;
    try {
      if (earlier !== undefined) yield* perform(earlier.raised);
      // An earlier call has already delayed or failed the job, for example when the worker recorded a timeout.
      if (this.isMoved) return "no";
      for (let isHeld = true; isHeld && !this.#isOver;) isHeld = yield* this.#sendMove(move, timeoutMs);
      return this.#applied.move;
    } finally {
      own.raise();
    }
  }

  /** Reads the claim's key, and ends the session if the key is gone. Call it whenever the key may have been deleted. */
  verify(): void {
    this.#mustVerify = this.#endings > 0;
    if (this.#mustVerify || this.#isOver) return;
    const read = operationOf(persistentCall(this.queue.rpc, KVService.txn, together(this.#reads())));
    const check = race(this.session.ended, read);
    check((result) => {
      if (result.error !== undefined || this.#isHeldIn(result.value) || this.#isOver) return;
      if (this.#endings > 0) this.#mustVerify = true;
      else this.session.close(jobLost());
    });
  }

  *#delete(): Task<unknown> {
    const { rpc, layout } = this.queue;
    if (this.ownLease !== undefined) return yield* this.ownLease.revoke();
    if (this.#isOver) return;
    const txn = { compare: [this.guard], success: layout.deleteFrom(this.name, "claims"), failure: [] };
    return yield* perform(rpc.call(KVService.txn, txn, { ...IDEMPOTENT, timeoutMs: REVOKE_TIMEOUT_MS }));
  }

  /** Runs a write that may end the claim, and records whether it did. */
  *ending<T>(kind: "ack" | "move", write: Operation<T>, hasEnded: (response: T) => boolean): Task<T> {
    const end = this.beginWrite(kind);
    let applied: Applied = "maybe";
    try {
      const result = yield* attempt(write);
      applied = appliedBy(result, hasEnded);
      if (result.error !== undefined) throw result.error;
      return result.value;
    } finally {
      end(applied);
    }
  }

  *#sendAck(timeoutMs: number | undefined): Task<void> {
    const txn = { compare: [this.guard], success: this.ackOps(), failure: this.#reads() };
    const options = { ...IDEMPOTENT, timeoutMs, onUnknown: () => this.#note("ack", "maybe") };
    const response = yield* perform(this.queue.rpc.call(KVService.txn, txn, options));
    if (response.succeeded || this.isAcked) return;
    const isOnlyAck = this.#applied.ack === "no" && this.#endings === 1;
    if (isOnlyAck || firstKey(response, this.#wasDelayed ? 2 : 1)?.createRevision === this.job.createRevision)
      throw jobLost();
    const search = yield* attempt(operationOf(this.#endedWithJob(response.header?.revision ?? 0, timeoutMs)));
    if (search.error !== undefined) throw outcomeUnknown(search.error);
    if (!search.value) throw jobLost();
  }

  /**
   * Finds out whether an acknowledgement with an unknown outcome was applied. A binary search over past revisions finds
   * the revision at which the claim was deleted. If the job was deleted in the same revision, we acknowledged it,
   * because only the claim's holder can do that. Throws if the cluster no longer has these revisions.
   */
  *#endedWithJob(latest: number, timeoutMs: number | undefined): Task<boolean> {
    const readAt = (revision: number): Operation<TxnResponse> =>
      this.queue.rpc.call(KVService.txn, together(this.#reads(revision)), { timeoutMs });
    let [held, gone] = [this.token, latest];
    while (gone - held > 1) {
      const middle = held + Math.floor((gone - held) / 2);
      const read = yield* attempt(readAt(middle));
      if (read.error !== undefined && read.error.code !== "Compacted") throw read.error;
      if (read.error !== undefined || this.#isHeldIn(read.value)) held = middle;
      else gone = middle;
    }
    if (!this.#isHeldIn(yield* perform(readAt(held)))) throw clusterChanged("its history lacks the claim of the job");
    const after = yield* perform(readAt(gone));
    return after.responses.every((_, i) => firstKey(after, i) === undefined);
  }

  /**
   * Sends the write that delays or fails the job. Returns true if the caller must try again. That happens if the claim
   * still exists but another comparison has failed, because the queue's clock was deleted.
   */
  *#sendMove(move: Move, timeoutMs: number | undefined): Task<boolean> {
    const txn = { ...(yield* this.#moveRequest(move, timeoutMs)), failure: this.#reads() };
    const options = { ...IDEMPOTENT, timeoutMs, onUnknown: () => this.#note("move", "maybe") };
    const write = this.queue.rpc.call(KVService.txn, txn, options);
    const response = yield* this.ending("move", write, ({ succeeded }) => succeeded);
    return !response.succeeded && this.#isHeldIn(response);
  }

  *#moveRequest({ note, delayMs }: Move, timeoutMs: number | undefined): Task<Omit<TxnRequest, "failure">> {
    const { name, job, guard } = this;
    const { layout, clock } = this.queue;
    if (delayMs === undefined)
      return {
        compare: [guard],
        success: [...this.#leave("delayed", DUE), ...layout.putFailed(name, job.value, note)],
      };
    const compare = [guard];
    const value = this.#wasDelayed ? [] : [putOp({ key: layout.key("delayed", name), value: job.value })];
    if (delayMs === 0) return { compare, success: [...this.#leave(), ...value, layout.putDue(name, note)] };
    const time = yield* clock.time(timeoutMs);
    const timer = layout.putTimer(name, note, delayFrom(time, delayMs));
    return { compare: [...compare, time.exists], success: [...this.#leave(DUE), ...value, timer] };
  }

  /**
   * Returns the operations that delete the job's keys under `jobs/`, `claims/` and `tries/`.
   * @param ifDelayed further prefixes under which to delete the job's key. They apply only if the job's value was under
   *   `delayed/` at the time of the claim.
   */
  #leave(...ifDelayed: readonly Folder[]): RequestOp[] {
    return this.queue.layout.deleteFrom(this.name, "jobs", "claims", "tries", ...(this.#wasDelayed ? ifDelayed : []));
  }

  /** Returns the reads of the claim's key and of the three keys that can hold the job's value, in that order. */
  #reads(revision = 0): RequestOp[] {
    return (["claims", "jobs", "delayed", "failed"] as const).map((folder) =>
      rangeOp({ key: this.queue.layout.key(folder, this.name), keysOnly: folder !== "claims", revision }),
    );
  }

  #isHeldIn(response: TxnResponse): boolean {
    return equalBytes(firstKey(response, 0)?.value ?? EMPTY_BYTES, this.#mark);
  }

  #note(kind: "ack" | "move", applied: Applied): void {
    if (applied !== "no" && this.#applied[kind] !== "yes") this.#applied[kind] = applied;
  }
}

export function appliedBy<T>(result: Result<T>, hasEnded: (response: T) => boolean): Applied {
  if (result.error !== undefined) return result.error.code === "OutcomeUnknown" ? "maybe" : "no";
  return hasEnded(result.value) ? "yes" : "no";
}

/** Delays a job, and takes its attempt back. */
export function postponement({ attempt, lastError }: Claim, delayMs: number): Move {
  return { note: { attempts: attempt - 1, error: lastError }, delayMs };
}

export function jobLost(): ClientError {
  return new ClientError("LockLost", "this consumer no longer has the job");
}

export function jobAcked(): ClientError {
  return new ClientError("Closed", "the job was acknowledged");
}
