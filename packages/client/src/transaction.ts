/** An optimistic read-modify-write transaction, as etcd's STM: the user's function runs again after each conflict. */
import { KVService, type TxnRequest, type TxnResponse } from "@quorate/proto";
import { type Bytes, checkOptions, keyOf } from "./bytes.ts";
import { AccessSet, type Isolation } from "./core/access-set.ts";
import { ClientError, invalidArgument } from "./core/errors.ts";
import { refreshHistory } from "./core/rpc.ts";
import { backoffMs, delay, operationOf, perform } from "./core/task.ts";
import { type Entry, entryOf } from "./entry.ts";
import { type Comparison, comparesOf, type LeaseRef, op } from "./op.ts";
import { CALL_OPTIONS, type CallOptions, promiseOf, type Scope } from "./scope.ts";

/** `timeoutMs` is for each request. Conflicts are retried until `signal` fires. */
export type TransactOptions = CallOptions & {
  /** Default: `serializable-snapshot`. */
  readonly isolation?: Isolation | undefined;
  /** Must hold at the commit, or the call rejects with `GuardFailed`: `[lock.guard]`. */
  readonly guard?: readonly Comparison[] | undefined;
};

const ISOLATIONS: readonly string[] = ["serializable-snapshot", "serializable", "repeatable-read", "read-committed"];
const MAX_CONFLICT_PAUSE_MS = 200;

export class Transaction {
  readonly #scope: Scope;
  readonly #accesses: AccessSet;
  readonly #options: CallOptions;
  /** The first read fixes the revision, so concurrent ones wait for it. */
  #firstRead: Promise<void> | undefined;
  /** When the first read returned, and `history.doubts` then. */
  #begun: { readonly atMs: number; readonly doubts: number } | undefined;
  /** The error of a read whose revision the cluster no longer has. */
  #outdated: ClientError | undefined;
  #isOver = false;

  private constructor(scope: Scope, accesses: AccessSet, options: CallOptions) {
    this.#scope = scope;
    this.#accesses = accesses;
    this.#options = options;
  }

  /** @internal */
  static async run<T>(scope: Scope, work: (tx: Transaction) => T | Promise<T>, options: TransactOptions): Promise<T> {
    checkOptions(options, ["isolation", "guard"], CALL_OPTIONS);
    const { isolation = "serializable-snapshot", guard = [], signal } = options;
    if (!ISOLATIONS.includes(isolation)) throw invalidArgument(`the isolation must be one of ${ISOLATIONS.join(", ")}`);
    const { host } = scope.rpc;
    for (let conflicts = 0; ; conflicts++) {
      const committed = await new Transaction(scope, new AccessSet(isolation, comparesOf(guard)), options).#attempt(
        work,
      );
      if (committed !== undefined) return committed.value;
      if (conflicts > 0)
        await scope.run(perform(delay(host, backoffMs(host, conflicts - 1, MAX_CONFLICT_PAUSE_MS))), signal);
    }
  }

  /** Sees the transaction's own writes. */
  async get(key: Bytes): Promise<Entry | undefined> {
    const bytes = keyOf(key);
    if (this.#firstRead !== undefined) await this.#firstRead;
    if (this.#accesses.lookup(bytes) === undefined) {
      const read = this.#read(bytes);
      this.#firstRead ??= read;
      await read;
    }
    return entryOf(this.#accesses.lookup(bytes)?.row);
  }

  /** Buffered until the commit. */
  put(key: Bytes, value: Bytes, options: { readonly lease?: LeaseRef | undefined } = {}): void {
    this.#checkOpen();
    checkOptions(options, ["lease"]);
    this.#accesses.addWrite(keyOf(key), op.put(key, value, options).request);
  }

  /** Buffered until the commit. */
  delete(key: Bytes): void {
    this.#checkOpen();
    this.#accesses.addWrite(keyOf(key), op.delete(key).request);
  }

  /** Undefined after a conflict. */
  async #attempt<T>(work: (tx: Transaction) => T | Promise<T>): Promise<{ readonly value: T } | undefined> {
    let value: T;
    try {
      value = await work(this);
    } catch (error) {
      // A new attempt has a new revision.
      if (error !== undefined && error === this.#outdated) return undefined;
      throw error;
    } finally {
      this.#isOver = true;
    }
    if (await this.#mayBeRestored()) return undefined;
    const request = this.#accesses.commitRequest();
    if (request === undefined) return { value };
    const response = await this.#commit(request);
    const outcome = response && this.#accesses.outcomeOf(response);
    if (outcome === "guardFailed") throw new ClientError("GuardFailed", "the guard of the transaction does not hold");
    return outcome === "committed" ? { value } : undefined;
  }

  /** The revisions that were read say nothing in another history, so that counts as a conflict. */
  async #mayBeRestored(): Promise<boolean> {
    if (this.#begun === undefined) return false;
    const { rpc } = this.#scope;
    const { signal, timeoutMs } = this.#options;
    await promiseOf(operationOf(refreshHistory(rpc, timeoutMs, this.#begun.atMs)), signal);
    return rpc.history.doubts !== this.#begun.doubts;
  }

  /** Undefined if it was not sent, because the cluster may have been restored while it waited for a member. */
  async #commit(request: TxnRequest): Promise<TxnResponse | undefined> {
    try {
      return await this.#scope.call(KVService.txn, request, this.#options, this.#begun?.doubts);
    } catch (error) {
      if (error instanceof ClientError && error.code === "ClusterChanged") return undefined;
      throw error;
    }
  }

  async #read(key: Uint8Array): Promise<void> {
    try {
      const request = this.#accesses.readRequest(key);
      this.#accesses.addRead(key, await this.#scope.call(KVService.range, request, this.#options));
      const { host, history } = this.#scope.rpc;
      this.#begun ??= { atMs: host.now(), doubts: history.doubts };
    } catch (error) {
      if (!(error instanceof ClientError && (error.code === "Compacted" || error.code === "FutureRevision")))
        throw error;
      this.#outdated ??= error;
      throw this.#outdated;
    }
  }

  #checkOpen(): void {
    if (this.#isOver) throw new ClientError("Closed", "the transaction is over: its function must await all its work");
  }
}
