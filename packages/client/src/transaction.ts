/** An optimistic read-modify-write transaction, as etcd's STM: the user's function runs again after each conflict. */
import { KVService } from "@quorate/proto";
import { type Bytes, checkOptions, keyOf } from "./bytes.ts";
import { AccessSet, type Isolation } from "./core/access-set.ts";
import { ClientError, invalidArgument } from "./core/errors.ts";
import { backoffMs, delay, perform } from "./core/task.ts";
import { type Entry, entryOf } from "./entry.ts";
import { type Comparison, comparesOf, type LeaseRef, op } from "./op.ts";
import { CALL_OPTIONS, type CallOptions, type Scope } from "./scope.ts";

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
  #compacted: ClientError | undefined;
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
      // The revision of the first read was compacted: a new attempt has a new one.
      if (error !== undefined && error === this.#compacted) return undefined;
      throw error;
    } finally {
      this.#isOver = true;
    }
    const request = this.#accesses.commitRequest();
    if (request === undefined) return { value };
    const outcome = this.#accesses.outcomeOf(await this.#scope.call(KVService.txn, request, this.#options));
    if (outcome === "guardFailed") throw new ClientError("GuardFailed", "the guard of the transaction does not hold");
    return outcome === "committed" ? { value } : undefined;
  }

  async #read(key: Uint8Array): Promise<void> {
    try {
      const request = this.#accesses.readRequest(key);
      this.#accesses.addRead(key, await this.#scope.call(KVService.range, request, this.#options));
    } catch (error) {
      if (!(error instanceof ClientError && error.code === "Compacted")) throw error;
      this.#compacted ??= error;
      throw this.#compacted;
    }
  }

  #checkOpen(): void {
    if (this.#isOver) throw new ClientError("Closed", "the transaction is over: its function must await all its work");
  }
}
