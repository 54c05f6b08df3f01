/** The API for all operations on keys, either in the whole cluster or in a namespace. */
import { KVService } from "@quorate/proto";
import {
  type Bytes,
  bytesOf,
  checkId,
  checkOptions,
  checkTimeout,
  checkWhole,
  describe,
  type KeyRange,
  keyOf,
  RANGE_OPTIONS,
} from "./bytes.ts";
import { guardFailed, invalidArgument } from "./core/errors.ts";
import { getMany } from "./core/get-many.ts";
import { tryLock } from "./core/lock.ts";
import { Pages } from "./core/pages.ts";
import { openSession, resumeSession } from "./core/session.ts";
import { operationOf } from "./core/task.ts";
import { Election } from "./election.ts";
import { Entry, entryOf } from "./entry.ts";
import { type IncrementOptions, increment } from "./increment.ts";
import type { Schema } from "./json.ts";
import { JsonValues } from "./json-values.ts";
import { Leases } from "./leases.ts";
import { DEFAULT_TTL, type LockOptions, lockRequest, waitForLock, withinTimeout } from "./lock.ts";
import {
  compare,
  DELETE_OPTIONS,
  type DeleteOptions,
  type DeleteResult,
  deleteRequest,
  deleteResult,
  type GuardOption,
  getRequest,
  LIST_OPTIONS,
  type Op,
  op,
  PUT_OPTIONS,
  type PutOptions,
  type PutResult,
  putRequest,
  putResult,
  type RangeOptions,
  type RangeResult,
  READ_OPTIONS,
  type ReadOptions,
  rangeRequest,
  rangeResult,
  type Txn,
  type TxnResult,
  txnDecoder,
  txnRequest,
} from "./op.ts";
import { Queue } from "./queue/queue.ts";
import { type RegisterOptions, Registration } from "./registration.ts";
import { CALL_OPTIONS, type CallOptions, promiseOf, type Scope } from "./scope.ts";
import { Lock, Session } from "./session.ts";
import { Transaction, type TransactOptions, type UpdateOptions } from "./transaction.ts";
import { openView, PLAIN_ENTRIES, type View, type ViewOptions } from "./view.ts";
import { Watch, type WatchOptions } from "./watch.ts";

/** The options of `list`. `timeoutMs` applies to each page separately. */
export type ListOptions = KeyRange &
  RangeOptions &
  CallOptions & {
    /** Keys per request. By default a page holds a few megabytes. */
    readonly pageSize?: number | undefined;
  };

export type SessionOptions = CallOptions & {
  /** The TTL of the lease, in seconds. Default: 10. */
  readonly ttl?: number | undefined;
  /** Takes over this lease instead of granting one. */
  readonly lease?: bigint | undefined;
};

const ALL_KEYS = { prefix: "" } as const;
const GUARD_OPTION = ["guard"] as const;

export class Keyspace {
  readonly leases: Leases;
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
    this.leases = new Leases(scope);
  }

  /** Resolves to the key's entry, or to undefined if the key does not exist. */
  async get(key: Bytes, options: ReadOptions & CallOptions = {}): Promise<Entry | undefined> {
    checkOptions(options, READ_OPTIONS, CALL_OPTIONS);
    return entryOf((await this.#scope.send(KVService.range, getRequest(key, options), options)).kvs[0]);
  }

  /**
   * Reads keys at one revision, and returns them in the given order. Each request reads up to 128 keys.
   */
  async getMany(keys: readonly Bytes[], options: ReadOptions & CallOptions = {}): Promise<(Entry | undefined)[]> {
    checkOptions(options, READ_OPTIONS, CALL_OPTIONS);
    if (!Array.isArray(keys)) throw invalidArgument(`the keys must be an array, not ${describe(keys)}`);
    const task = getMany(
      this.#scope.rpc,
      Array.from(keys, (key: Bytes) => keyOf(key)),
      {
        revision: checkWhole(options.revision, "revision", 0) ?? 0,
        serializable: options.serializable === true,
        timeoutMs: checkTimeout(options.timeoutMs),
      },
    );
    return (await this.#scope.finish(task, options)).map(entryOf);
  }

  async put(key: Bytes, value: Bytes, options: PutOptions & GuardOption & CallOptions = {}): Promise<PutResult> {
    checkOptions(options, PUT_OPTIONS, GUARD_OPTION, CALL_OPTIONS);
    if (options.ttl === undefined && options.guard === undefined)
      return putResult(await this.#scope.send(KVService.put, putRequest(key, value, options), options));
    const { guard, signal, timeoutMs, ...put } = options;
    return this.#guarded(op.put(key, value, put), { guard, signal, timeoutMs });
  }

  /** Deletes a key, or a range of keys such as `{ prefix: "tmp/" }`. */
  async delete(keys: Bytes | KeyRange, options: DeleteOptions & GuardOption & CallOptions = {}): Promise<DeleteResult> {
    checkOptions(options, DELETE_OPTIONS, GUARD_OPTION, CALL_OPTIONS);
    if (options.guard !== undefined) return this.#guarded(op.delete(keys, { previous: options.previous }), options);
    return deleteResult(await this.#scope.send(KVService.deleteRange, deleteRequest(keys, options), options));
  }

  /**
   * Reads a range of any size in pages, all at one revision. Only ascending key order can be paged, so any other order
   * is read in a single request.
   */
  list(options: ListOptions = ALL_KEYS): AsyncGenerator<Entry, void> {
    // Read the options now, because the caller may change them later. If they are invalid, the error is deferred until
    // the iteration starts.
    try {
      checkOptions(options, RANGE_OPTIONS, LIST_OPTIONS, ["pageSize"], CALL_OPTIONS);
      const pages = new Pages(this.#scope.rpc, rangeRequest(options), {
        pageSize: checkWhole(options.pageSize, "pageSize", 1),
        timeoutMs: checkTimeout(options.timeoutMs),
      });
      return entriesOf(pages, options.signal);
    } catch (error) {
      return entriesOf(error as Error, undefined);
    }
  }

  /** Reads a range in one request. The result includes the store's revision, so a watch can continue from there. */
  async range(options: KeyRange & RangeOptions & CallOptions): Promise<RangeResult> {
    checkOptions(options, RANGE_OPTIONS, LIST_OPTIONS, CALL_OPTIONS);
    return rangeResult(await this.#scope.send(KVService.range, rangeRequest(options), options));
  }

  async count(options: KeyRange & ReadOptions & CallOptions = ALL_KEYS): Promise<number> {
    checkOptions(options, RANGE_OPTIONS, READ_OPTIONS, CALL_OPTIONS);
    return (await this.#scope.send(KVService.range, { ...rangeRequest(options), countOnly: true }, options)).count;
  }

  /** Watches keys. Every change is reported once and in order, even across failovers. */
  watch(options: WatchOptions): Watch {
    return new Watch(this.#scope, options);
  }

  /**
   * Creates a live local copy of a range, and resolves when it is loaded. To limit that wait, use `timeoutMs`, because
   * aborting `signal` later closes the view.
   */
  view(options: ViewOptions): Promise<View> {
    return openView(this.#scope, options, PLAIN_ENTRIES);
  }

  /** Runs an atomic transaction, whose parts are built with `compare` and `op`. */
  async txn<const S extends readonly Op[] = [], const F extends readonly Op[] = []>(
    txn: Txn<S, F>,
    options: CallOptions = {},
  ): Promise<TxnResult<S, F>> {
    checkOptions(options, CALL_OPTIONS);
    const [request, decode] = [txnRequest(txn), txnDecoder(txn)];
    return decode(await this.#scope.txn(request, options));
  }

  /**
   * Puts `value` only if the key matches `expected`, and resolves to whether the put was applied.
   *
   * If `expected` is an entry, the key must be unchanged since that entry was read. If it is a value, the key must have
   * that value. If it is undefined, the key must not exist.
   */
  async compareAndSwap(
    key: Bytes,
    expected: Pick<Entry, "modRevision"> | Bytes | undefined,
    value: Bytes,
    options: Pick<PutOptions, "ttl" | "lease" | "keepLease"> & CallOptions = {},
  ): Promise<boolean> {
    const { signal, timeoutMs, ...put } = options;
    const isValue = typeof expected === "string" || ArrayBuffer.isView(expected);
    const check = isValue
      ? compare.value(key, "=", expected as Bytes)
      : compare.modRevision(key, "=", expected === undefined ? 0 : expected?.modRevision);
    return (await this.txn({ compare: [check], success: [op.put(key, value, put)] }, { signal, timeoutMs })).succeeded;
  }

  /**
   * Replaces a key's value with the result of `change`, which is called again if the key was modified meanwhile. If
   * `change` returns undefined, nothing is written. Without `ttl` the key keeps its lease. Resolves to the last result
   * of `change`.
   */
  async update<T extends Bytes | undefined>(
    key: Bytes,
    change: (current: Entry | undefined) => T | Promise<T>,
    options: UpdateOptions = {},
  ): Promise<T> {
    checkOptions(options as UpdateOptions & TransactOptions, ["ttl", "isolation"], GUARD_OPTION, CALL_OPTIONS);
    const { ttl, ...others } = options;
    const name = keyOf(key);
    checkWhole(ttl, "ttl", 1);
    const work = async (tx: Transaction): Promise<T> => {
      const current = await tx.get(name);
      const value = await change(current);
      if (value !== undefined) tx.put(name, value, ttl === undefined ? { lease: current?.lease } : { ttl });
      return value;
    };
    return Transaction.run(this.#scope, work, others, name);
  }

  /** Adds `by` to a whole number that is stored as text, and resolves to the sum. A missing key counts as 0. */
  increment(key: Bytes, by = 1, options: IncrementOptions = {}): Promise<number> {
    return increment(this.#scope, key, by, options);
  }

  /** Runs `work`, and commits its writes if nothing that it read has changed. Otherwise runs it again. */
  transact<T>(work: (tx: Transaction) => T | Promise<T>, options: TransactOptions = {}): Promise<T> {
    return Transaction.run(this.#scope, work, options);
  }

  /** Opens a session, which is a lease that is renewed until the session or the client is closed. */
  async session(options: SessionOptions = {}): Promise<Session> {
    checkOptions(options, ["ttl", "lease"], CALL_OPTIONS);
    const { rpc } = this.#scope;
    const timeoutMs = checkTimeout(options.timeoutMs);
    const first =
      options.lease === undefined
        ? openSession(rpc, checkWhole(options.ttl, "ttl", 1) ?? DEFAULT_TTL, timeoutMs)
        : resumeSession(rpc, checkId(options.lease, "lease"), timeoutMs);
    return new Session(this.#scope, await this.#scope.run(first, options.signal));
  }

  /**
   * Puts a key that exists until the registration or the client is closed. If this process crashes, the key expires
   * after `ttl` seconds.
   */
  register(key: Bytes, value: Bytes, options: RegisterOptions = {}): Promise<Registration> {
    return Registration.open(this.#scope, key, value, options);
  }

  /** Waits for a lock, which is granted in order of arrival. Its keys are under the prefix `name/`. */
  async lock(name: Bytes, options: LockOptions = {}): Promise<Lock> {
    return new Lock(this.#scope, await waitForLock(this.#scope, lockRequest(this.#scope, name, "", options), options));
  }

  /** Takes a lock only if it is free. */
  async tryLock(name: Bytes, options: LockOptions = {}): Promise<Lock | undefined> {
    const attempt = operationOf(tryLock(this.#scope.rpc, lockRequest(this.#scope, name, "", options)));
    const hold = await withinTimeout(this.#scope, attempt, options);
    return hold === undefined ? undefined : new Lock(this.#scope, hold);
  }

  /** Works like `lock`, but allows up to `limit` holders at once. */
  async semaphore(name: Bytes, limit: number, options: LockOptions = {}): Promise<Lock> {
    const request = {
      ...lockRequest(this.#scope, name, "", options),
      limit: checkWhole(limit ?? Number.NaN, "limit", 1),
    };
    return new Lock(this.#scope, await waitForLock(this.#scope, request, options));
  }

  /** Returns the job queue with this name. Its keys are under the prefix `name/`. */
  queue(name: Bytes): Queue {
    return new Queue(this.#scope, name, undefined);
  }

  /** Returns an API that reads and writes values as JSON, and validates them with `schema`. */
  json<Input, Output = Input>(schema: Schema<Input, Output>): JsonValues<Input, Output> {
    return new JsonValues(this, this.#scope, schema);
  }

  election(name: Bytes): Election {
    return new Election(this.#scope, name);
  }

  /**
   * Returns a keyspace that adds `prefix` to all keys, and strips it from results. It shares this client's connections.
   */
  namespace(prefix: Bytes): Keyspace {
    return new Keyspace(this.#scope.namespace(bytesOf(prefix, "prefix")));
  }

  async #guarded<T extends { readonly revision: number }>(
    write: Op<T>,
    { guard = [], signal, timeoutMs }: GuardOption & CallOptions,
  ): Promise<T> {
    const result = await this.txn({ compare: [guard].flat(), success: [write] }, { signal, timeoutMs });
    if (!result.succeeded) throw guardFailed();
    return { ...result.results[0], revision: result.revision };
  }
}

async function* entriesOf(pages: Pages | Error, signal: AbortSignal | undefined): AsyncGenerator<Entry, void> {
  if (!(pages instanceof Pages)) throw pages;
  while (!pages.isDone) for (const row of await promiseOf(operationOf(pages.next()), signal)) yield new Entry(row);
}
