/** A job that a consumer has taken, and the writes that end that. Each of them applies only while the claim exists. */
import { type Compare, type KeyValue, KVService, type RequestOp, type TxnResponse } from "@quorate/proto";
import { ClientError, clusterChanged, outcomeUnknown } from "../errors.ts";
import { firstKey, leasedTo, rangeOp, together } from "../requests.ts";
import { IDEMPOTENT, persistentCall } from "../rpc.ts";
import { type LeaseSession, REVOKE_TIMEOUT_MS } from "../session.ts";
import { attempt, type Operation, operationOf, perform, race, type Task } from "../task.ts";
import { delayFrom } from "./clock.ts";
import { Flag } from "./flag.ts";
import type { JobQueue } from "./job-queue.ts";
import type { Note } from "./layout.ts";

type Taken = Pick<Claim, "name" | "job" | "attempt" | "token" | "session">;

export class Claim {
  readonly queue: JobQueue;
  readonly name: string;
  readonly job: KeyValue;
  /** The first delivery of a job is attempt 1. */
  readonly attempt: number;
  /** The revision at which the claim was made. */
  readonly token: number;
  /** The job returns to the queue when this lease ends. */
  readonly session: LeaseSession;
  /** The guard compares the lease, because a restored cluster uses its revisions again. */
  readonly guard: Compare;
  #ack: "no" | "maybe" | "yes" = "no";
  /** Counts this consumer's pending writes that may delete the claim. */
  #endings = 0;
  #isSuspect = false;
  #isClosing = false;
  readonly #closed = new Flag();

  constructor(queue: JobQueue, { name, job, attempt, token, session }: Taken) {
    this.queue = queue;
    this.name = name;
    this.job = job;
    this.attempt = attempt;
    this.token = token;
    this.session = session;
    this.guard = leasedTo(queue.layout.key("claims", name), session.id);
  }

  get isAcked(): boolean {
    return this.#ack === "yes";
  }

  /** These finish the job. They must be sent with `guard`, through `acking`. */
  ackOps(): RequestOp[] {
    return [...this.#leave(), ...this.queue.layout.freeId(this.name)];
  }

  /** Runs a write that may finish the job, and records whether it did. */
  *acking<T>(write: Operation<T>, hasAcked: (response: T) => boolean): Task<T> {
    let isKnown = false;
    this.#endings++;
    try {
      const result = yield* attempt(write);
      isKnown = result.error?.code !== "OutcomeUnknown";
      if (result.error !== undefined) throw result.error;
      if (hasAcked(result.value)) this.#ack = "yes";
      return result.value;
    } finally {
      if (!isKnown) this.#noteUnknownAck();
      this.#endings--;
      if (this.#isSuspect) this.verify();
    }
  }

  /** Finishes the job, and may be called again. Throws `LockLost` if this consumer has lost the job instead. */
  *ack(timeoutMs?: number): Task<void> {
    if (!this.isAcked) yield* this.acking(operationOf(this.#sendAck(timeoutMs)), () => true);
  }

  /** Moves the job to the delayed ones. It does nothing if the claim has ended. */
  *postpone(note: Note, delayMs: number): Task<void> {
    const { layout, clock } = this.queue;
    for (let isHeld = true; isHeld; ) {
      const time = yield* clock.time();
      const puts = layout.putDelayed(this.name, this.job.value, note, delayFrom(time, delayMs));
      const response = yield* this.#move(puts, time.exists);
      isHeld = !response.succeeded && this.#isHeldIn(response);
    }
  }

  /** Moves the job to the failed ones. It does nothing if the claim has ended. */
  *fail(note: Note): Task<void> {
    yield* this.#move(this.queue.layout.putFailed(this.name, this.job.value, note));
  }

  /** Ends the session if the claim's key is gone. It is called whenever that may have happened. */
  verify(): void {
    this.#isSuspect = this.#endings > 0;
    if (this.#isSuspect || this.isAcked) return;
    const read = operationOf(persistentCall(this.queue.rpc, KVService.txn, together(this.#reads())));
    const check = race(this.session.ended, read);
    check((result) => {
      if (result.error !== undefined || this.#isHeldIn(result.value) || this.isAcked) return;
      if (this.#endings > 0) this.#isSuspect = true;
      else this.close(jobLost());
    });
  }

  /** Ends the session now, and revokes the lease once. The returned operation only waits for that, and never fails. */
  close(reason: ClientError): Operation<undefined> {
    if (!this.#isClosing) {
      this.#isClosing = true;
      operationOf(this.session.close(reason, REVOKE_TIMEOUT_MS))(() => this.#closed.raise());
    }
    return this.#closed.raised;
  }

  *#sendAck(timeoutMs: number | undefined): Task<void> {
    const txn = { compare: [this.guard], success: this.ackOps(), failure: this.#reads() };
    const options = { ...IDEMPOTENT, timeoutMs, onUnknown: () => this.#noteUnknownAck() };
    const response = yield* perform(this.queue.rpc.call(KVService.txn, txn, options));
    if (response.succeeded || this.isAcked) return;
    const isOnlyAck = this.#ack === "no" && this.#endings === 1;
    if (isOnlyAck || firstKey(response, 1)?.createRevision === this.job.createRevision) throw jobLost();
    const search = yield* attempt(operationOf(this.#endedWithJob(response.header?.revision ?? 0, timeoutMs)));
    if (search.error !== undefined) throw outcomeUnknown(search.error);
    if (!search.value) throw jobLost();
  }

  /**
   * Bisects the history for the revision at which the claim ended, and tells whether the job was finished in it. Only
   * the holder can have done that. It throws if the cluster no longer has this part of the history.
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

  #move(puts: readonly RequestOp[], ...conditions: readonly Compare[]): Task<TxnResponse> {
    const success = [...this.#leave(), ...puts];
    const txn = { compare: [this.guard, ...conditions], success, failure: this.#reads().slice(0, 1) };
    return perform(this.queue.rpc.call(KVService.txn, txn, IDEMPOTENT));
  }

  #leave(): RequestOp[] {
    return this.queue.layout.deleteFrom(this.name, "jobs", "claims", "tries");
  }

  /** Reads the claim, and then the job in each state. */
  #reads(revision = 0): RequestOp[] {
    return (["claims", "jobs", "delayed", "failed"] as const).map((folder) =>
      rangeOp({ key: this.queue.layout.key(folder, this.name), keysOnly: folder !== "claims", revision }),
    );
  }

  #isHeldIn(response: TxnResponse): boolean {
    return firstKey(response, 0)?.lease === this.session.id;
  }

  #noteUnknownAck(): void {
    if (this.#ack === "no") this.#ack = "maybe";
  }
}

export function jobLost(): ClientError {
  return new ClientError("LockLost", "this consumer no longer has the job");
}

export function jobAcked(): ClientError {
  return new ClientError("Closed", "the job was acknowledged");
}
