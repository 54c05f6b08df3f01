/** An optimistic read-modify-write transaction, like etcd's STM. The user's function runs again after each conflict. */
import type { TxnRequest, TxnResponse } from "@quorate/proto";
import { type Bytes, checkOptions, checkTimeout, keyOf, textOf } from "./bytes.ts";
import { AccessSet, type Isolation } from "./core/access-set.ts";
import { ClientError, guardFailed, invalidArgument } from "./core/errors.ts";
import { readForWrite, refreshHistory } from "./core/rpc.ts";
import { ignore, operationOf, pauseAfterConflicts, perform } from "./core/task.ts";
import { Deadline } from "./deadline.ts";
import { type Entry, entryOf } from "./entry.ts";
import type { Schema } from "./json.ts";
import { JsonCodec } from "./json-codec.ts";
import { comparesOf, type GuardOption, op, type PutOptions, type TtlOption } from "./op.ts";
import { ackRequest, encodeJob, type JobOptions, type JobRef, pushRequest, type QueueRef } from "./queue/job-op.ts";
import { CALL_OPTIONS, type CallOptions, promiseOf, type Scope } from "./scope.ts";

/** Conflicts are retried until `timeoutMs` has passed or `signal` fires. By default there is no limit. */
export type TransactOptions = CallOptions &
  GuardOption & {
    /** Default: `serializable-snapshot`. */
    readonly isolation?: Isolation | undefined;
  };

export type UpdateOptions = TtlOption & GuardOption & CallOptions;

const ISOLATIONS: readonly string[] = ["serializable-snapshot", "serializable", "repeatable-read", "read-committed"];
const MUST_AWAIT = "the function of a transaction must await all its work";

/** The reads and writes of a transaction, with values that must fit a schema. */
export type JsonTransaction<Input, Output = Input> = {
  get(key: Bytes): Promise<Output | undefined>;
  put(key: Bytes, value: Input, options?: Pick<PutOptions, "lease" | "ttl">): void;
};

type Limits = { readonly signal: AbortSignal | undefined; readonly deadline: Deadline };

export class Transaction {
  readonly #scope: Scope;
  readonly #accesses: AccessSet;
  readonly #limits: Limits;
  /** The pending checks of asynchronous schemas. */
  readonly #checks: Promise<unknown>[] = [];
  /** The first read determines the transaction's revision, so concurrent reads wait for it. */
  #firstRead: Promise<void> | undefined;
  /**
   * The time and the value of `history.doubts` when the first read returned. They are used to detect a restore since
   * that read.
   */
  #begun: { readonly atMs: number; readonly doubts: number } | undefined;
  /** Set if a read has failed because the cluster no longer has the transaction's revision. */
  #outdated: ClientError | undefined;
  #isOver = false;
  /** Counts the calls of `get` that have not returned. It no longer changes once the function has returned. */
  #openReads = 0;

  private constructor(scope: Scope, accesses: AccessSet, limits: Limits) {
    this.#scope = scope;
    this.#accesses = accesses;
    this.#limits = limits;
  }

  /**
   * @internal Runs `work` until it commits without a conflict.
   * @param key the only key that the transaction uses, if known. This client's transactions on that key then run one at
   *   a time, so that they do not conflict.
   */
  static async run<T>(
    scope: Scope,
    work: (tx: Transaction) => T | Promise<T>,
    options: TransactOptions,
    key?: Uint8Array,
  ): Promise<T> {
    checkOptions(options, ["isolation", "guard"], CALL_OPTIONS);
    const { isolation = "serializable-snapshot", guard = [], signal, timeoutMs } = options;
    if (!ISOLATIONS.includes(isolation)) throw invalidArgument(`the isolation must be one of ${ISOLATIONS.join(", ")}`);
    const guards = comparesOf([guard].flat());
    const deadline = new Deadline(scope.rpc.host, checkTimeout(timeoutMs), "the transaction did not commit");
    for (let conflicts = 0; ; conflicts++) {
      const endTurn = key && (await promiseOf(deadline.limit(scope.shared.updates.take(scope.nameOf(key))), signal));
      try {
        const tx = new Transaction(scope, new AccessSet(isolation, guards), { signal, deadline });
        const committed = await tx.#attempt(work);
        if (committed !== undefined) return committed.value;
      } finally {
        endTurn?.();
      }
      if (conflicts > 0)
        await scope.run(perform(deadline.limit(pauseAfterConflicts(scope.rpc.host, conflicts))), signal);
    }
  }

  /** Reads a key. The result reflects the transaction's own earlier writes. */
  get(key: Bytes): Promise<Entry | undefined> {
    return this.#counted(this.#get(key));
  }

  /** Returns the same transaction with parsed values. A value that does not fit fails as with `db.json`. */
  json<Input, Output = Input>(schema: Schema<Input, Output>): JsonTransaction<Input, Output> {
    const codec = new JsonCodec(schema);
    return {
      get: (key) => this.#counted(this.#get(key).then((entry) => entry && codec.parse(entry))),
      put: (key, value, options) => this.put(key, this.#textOf(codec.encode(textOf(keyOf(key)), value)), options),
    };
  }

  #textOf({ text, checked }: { readonly text: Bytes; readonly checked?: Promise<unknown> }): Bytes {
    if (checked === undefined) return text;
    checked.catch(ignore);
    this.#checks.push(checked);
    return text;
  }

  #counted<T>(read: Promise<T>): Promise<T> {
    this.#countReads(1);
    // This runs directly before the caller continues, so the function cannot return between the two.
    const end = (): void => this.#countReads(-1);
    read.then(end, end);
    return read;
  }

  #countReads(change: number): void {
    if (!this.#isOver) this.#openReads += change;
  }

  async #get(key: Bytes): Promise<Entry | undefined> {
    const bytes = keyOf(key);
    if (this.#firstRead !== undefined) await this.#firstRead;
    if (this.#accesses.lookup(bytes) === undefined) {
      const read = this.#read(bytes);
      this.#firstRead ??= read;
      await read;
    }
    return entryOf(this.#accesses.lookup(bytes)?.row);
  }

  /** Puts a key. The write is buffered until the commit. */
  put(key: Bytes, value: Bytes, options: Pick<PutOptions, "lease" | "ttl"> = {}): void {
    this.#checkOpen();
    checkOptions(options, ["lease", "ttl"]);
    this.#accesses.addWrite(keyOf(key), op.put(key, value, options).request);
  }

  /** Deletes a key. The deletion is buffered until the commit. */
  delete(key: Bytes): void {
    this.#checkOpen();
    this.#accesses.addWrite(keyOf(key), op.delete(key).request);
  }

  /** Pushes a job as part of the commit. The queue may be in any namespace of this client. */
  push<Value = Bytes>(queue: QueueRef<Value>, value: NoInfer<Value>, options: JobOptions = {}): void {
    this.#checkOpen();
    this.#accesses.addJobOp(pushRequest(queue, this.#textOf(encodeJob(queue, value)), options));
  }

  /**
   * Acknowledges a job as part of the commit. If the job was lost, nothing is written and the transaction rejects with
   * `LockLost`.
   */
  ack(job: JobRef): void {
    this.#checkOpen();
    this.#accesses.addJobOp(ackRequest(job));
  }

  /** Runs `work` once and commits. Resolves to undefined after a conflict. */
  async #attempt<T>(work: (tx: Transaction) => T | Promise<T>): Promise<{ readonly value: T } | undefined> {
    let value: T;
    try {
      value = await this.#limits.deadline.race(() => work(this));
    } catch (error) {
      // The cluster no longer has this attempt's revision. Treat that as a conflict, and retry at a new revision.
      if (error !== undefined && error === this.#outdated) return undefined;
      throw error;
    } finally {
      this.#isOver = true;
    }
    if (this.#openReads > 0) throw invalidArgument(`a read is still open: ${MUST_AWAIT}`);
    if (this.#checks.length > 0) await this.#limits.deadline.race(() => Promise.all(this.#checks));
    if (await this.#mayBeRestored()) return undefined;
    const request = this.#accesses.commitRequest();
    if (request === undefined) return { value };
    const response = await this.#commit(request);
    const outcome = response && this.#accesses.outcomeOf(response);
    if (outcome === "guardFailed") throw guardFailed();
    return outcome === "committed" ? { value } : undefined;
  }

  /**
   * Resolves to true if the cluster may have been restored since the first read. That counts as a conflict, because the
   * revisions that were read mean nothing after a restore.
   */
  async #mayBeRestored(): Promise<boolean> {
    if (this.#begun === undefined) return false;
    const { rpc } = this.#scope;
    const { signal, deadline } = this.#limits;
    const check = { timeoutMs: deadline.leftMs(), sinceMs: this.#begun.atMs };
    await promiseOf(operationOf(refreshHistory(rpc, check)), signal);
    return rpc.history.doubts !== this.#begun.doubts;
  }

  /** Sends the commit. Resolves to undefined, without sending it, if the cluster may have been restored meanwhile. */
  async #commit(request: TxnRequest): Promise<TxnResponse | undefined> {
    const { signal, deadline } = this.#limits;
    try {
      return await this.#scope.txn(request, { signal, timeoutMs: deadline.leftMs() }, this.#begun?.doubts);
    } catch (error) {
      if (error instanceof ClientError && error.code === "ClusterChanged") return undefined;
      throw error;
    }
  }

  async #read(key: Uint8Array): Promise<void> {
    try {
      const request = this.#accesses.readRequest(key);
      const { signal, deadline } = this.#limits;
      this.#accesses.addRead(key, await promiseOf(readForWrite(this.#scope.rpc, request, deadline.leftMs()), signal));
      const { host, history } = this.#scope.rpc;
      this.#begun ??= { atMs: host.now(), doubts: history.doubts };
    } catch (error) {
      if (!(error instanceof ClientError && (error.code === "Compacted" || error.code === "FutureRevision")))
        throw error;
      this.#outdated ??= error;
      throw this.#outdated;
    }
  }

  /**
   * An attempt that ended with open reads commits nothing, and its caller gets an error. Its late writes do not throw
   * as well, because nobody awaits them, so the error would end the process.
   */
  #checkOpen(): void {
    if (this.#isOver && this.#openReads === 0)
      throw new ClientError("Closed", `the transaction is over: ${MUST_AWAIT}`);
  }
}
