/** Everything that works on keys: for a whole cluster, or for a namespace of it. */
import { KVService } from "@quorate/proto";
import {
  type Bytes,
  bytesOf,
  checkId,
  checkOptions,
  checkWhole,
  intervalOf,
  type KeyRange,
  RANGE_OPTIONS,
} from "./bytes.ts";
import { ClientError, invalidArgument } from "./core/errors.ts";
import { tryLock } from "./core/lock.ts";
import { inNamespace } from "./core/namespace.ts";
import { Pages } from "./core/pages.ts";
import { grantLease, LeaseSession, renewLease } from "./core/session.ts";
import { ignore, operationOf } from "./core/task.ts";
import { Election } from "./election.ts";
import { Entry, entryOf } from "./entry.ts";
import { Leases } from "./leases.ts";
import { DEFAULT_TTL, type LockOptions, lockRequest, waitForLock, withinTimeout } from "./lock.ts";
import {
  compare,
  DELETE_OPTIONS,
  type DeleteOptions,
  type DeleteResult,
  deleteRequest,
  deleteResult,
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
  txnRequest,
  txnResult,
} from "./op.ts";
import { CALL_OPTIONS, type CallOptions, checkTimeout, promiseOf, type Scope } from "./scope.ts";
import { Lock, Session } from "./session.ts";
import { Transaction, type TransactOptions } from "./transaction.ts";
import { View } from "./view.ts";
import { Watch, type WatchOptions } from "./watch.ts";

export type TtlOption = {
  /** Deletes the key after this many seconds, through a new lease. */
  readonly ttl?: number | undefined;
};

/** `timeoutMs` is for each page. */
export type ListOptions = KeyRange &
  RangeOptions &
  CallOptions & {
    /** Keys per request. By default a page holds a few megabytes. */
    readonly pageSize?: number | undefined;
  };

export type SessionOptions = CallOptions & {
  /** In seconds. Default: 10. */
  readonly ttl?: number | undefined;
  /** Takes over this lease instead of granting one. */
  readonly lease?: bigint | undefined;
};

const ALL_KEYS = { prefix: "" } as const;
const TTL_OPTION = ["ttl"];

export class Keyspace {
  readonly leases: Leases;
  readonly #scope: Scope;

  /** @internal */
  constructor(scope: Scope) {
    this.#scope = scope;
    this.leases = new Leases(scope);
  }

  /** Undefined if the key does not exist. */
  async get(key: Bytes, options: ReadOptions & CallOptions = {}): Promise<Entry | undefined> {
    checkOptions(options, READ_OPTIONS, CALL_OPTIONS);
    return entryOf((await this.#scope.call(KVService.range, getRequest(key, options), options)).kvs[0]);
  }

  async put(key: Bytes, value: Bytes, options: PutOptions & TtlOption & CallOptions = {}): Promise<PutResult> {
    checkOptions(options, PUT_OPTIONS, TTL_OPTION, CALL_OPTIONS);
    const request = putRequest(key, value, options);
    if (options.ttl === undefined) return putResult(await this.#scope.call(KVService.put, request, options));
    if (options.lease !== undefined || options.keepLease === true)
      throw invalidArgument('"ttl" makes a new lease, so it does not go with "lease" or "keepLease"');
    const { lease } = await this.leases.grant(options.ttl, options);
    try {
      return putResult(await this.#scope.call(KVService.put, { ...request, lease }, options));
    } catch (error) {
      if (error instanceof ClientError && error.code !== "OutcomeUnknown") this.leases.revoke(lease).catch(ignore);
      throw error;
    }
  }

  /** Deletes a key, or a range of keys such as `{ prefix: "tmp/" }`. */
  async delete(keys: Bytes | KeyRange, options: DeleteOptions & CallOptions = {}): Promise<DeleteResult> {
    checkOptions(options, DELETE_OPTIONS, CALL_OPTIONS);
    return deleteResult(await this.#scope.call(KVService.deleteRange, deleteRequest(keys, options), options));
  }

  /** Reads a range of any size in pages, all at one revision. Any order but ascending keys takes a single request. */
  async *list(options: ListOptions = ALL_KEYS): AsyncGenerator<Entry, void> {
    checkOptions(options, RANGE_OPTIONS, LIST_OPTIONS, ["pageSize"], CALL_OPTIONS);
    const pages = new Pages(this.#scope.rpc, rangeRequest(options), {
      pageSize: checkWhole(options.pageSize, "pageSize", 1),
      timeoutMs: checkTimeout(options.timeoutMs),
    });
    while (!pages.isDone)
      for (const row of await promiseOf(operationOf(pages.next()), options.signal)) yield new Entry(row);
  }

  /** Reads a range in one request, together with the revision from which a watch can continue. */
  async range(options: KeyRange & RangeOptions & CallOptions): Promise<RangeResult> {
    checkOptions(options, RANGE_OPTIONS, LIST_OPTIONS, CALL_OPTIONS);
    return rangeResult(await this.#scope.call(KVService.range, rangeRequest(options), options));
  }

  async count(options: KeyRange & ReadOptions & CallOptions = ALL_KEYS): Promise<number> {
    checkOptions(options, RANGE_OPTIONS, READ_OPTIONS, CALL_OPTIONS);
    return (await this.#scope.call(KVService.range, { ...rangeRequest(options), countOnly: true }, options)).count;
  }

  /** Reports every change once and in order, through failovers. */
  watch(options: WatchOptions): Watch {
    return new Watch(this.#scope, options);
  }

  /** Resolves when the range is loaded. `signal` also closes the view later. */
  async view(options: KeyRange & CallOptions): Promise<View> {
    checkOptions(options, RANGE_OPTIONS, CALL_OPTIONS);
    return View.open(this.#scope, intervalOf(options), options);
  }

  /** One atomic step, built with `compare` and `op`. */
  async txn<const S extends readonly Op[] = [], const F extends readonly Op[] = []>(
    txn: Txn<S, F>,
    options: CallOptions = {},
  ): Promise<TxnResult<S, F>> {
    checkOptions(options, CALL_OPTIONS);
    return txnResult(txn, await this.#scope.call(KVService.txn, txnRequest(txn), options));
  }

  /**
   * Puts `value` only if the key is as expected: unchanged since an entry was read, equal to a value, or missing if
   * `expected` is undefined. Resolves to whether it was.
   */
  async compareAndSwap(
    key: Bytes,
    expected: Pick<Entry, "modRevision"> | Bytes | undefined,
    value: Bytes,
    options: Pick<PutOptions, "lease" | "keepLease"> & CallOptions = {},
  ): Promise<boolean> {
    const { signal, timeoutMs, ...put } = options;
    const isValue = typeof expected === "string" || ArrayBuffer.isView(expected);
    const check = isValue
      ? compare.value(key, "=", expected as Bytes)
      : compare.modRevision(key, "=", expected === undefined ? 0 : expected?.modRevision);
    return (await this.txn({ compare: [check], success: [op.put(key, value, put)] }, { signal, timeoutMs })).succeeded;
  }

  /**
   * Replaces a value with what `change` returns, and calls it again if the key was changed meanwhile. `undefined`
   * leaves the key as it is. The key keeps its lease. Resolves to the last result of `change`.
   */
  update<T extends Bytes | undefined>(
    key: Bytes,
    change: (current: Entry | undefined) => T | Promise<T>,
    options: Omit<TransactOptions, "isolation"> = {},
  ): Promise<T> {
    return this.transact(async (tx) => {
      const current = await tx.get(key);
      const value = await change(current);
      if (value !== undefined) tx.put(key, value, { lease: current?.lease });
      return value;
    }, options);
  }

  /** Runs `work`, and commits its writes if nothing that it read has changed. Otherwise runs it again. */
  transact<T>(work: (tx: Transaction) => T | Promise<T>, options: TransactOptions = {}): Promise<T> {
    return Transaction.run(this.#scope, work, options);
  }

  /** A lease that is renewed until the session or the client is closed. */
  async session(options: SessionOptions = {}): Promise<Session> {
    checkOptions(options, ["ttl", "lease"], CALL_OPTIONS);
    const { rpc } = this.#scope;
    const timeoutMs = checkTimeout(options.timeoutMs);
    const first =
      options.lease === undefined
        ? grantLease(rpc, checkWhole(options.ttl, "ttl", 1) ?? DEFAULT_TTL, timeoutMs)
        : renewLease(rpc, checkId(options.lease, "lease"), { timeoutMs });
    return new Session(this.#scope, new LeaseSession(rpc, await this.#scope.run(first, options.signal)));
  }

  /** Waits for a lock. Waiters get it in order. Its keys are under `name/`, which must hold no others. */
  async lock(name: Bytes, options: LockOptions = {}): Promise<Lock> {
    return new Lock(this.#scope, await waitForLock(this.#scope, lockRequest(name, "", options), options));
  }

  /** Takes a lock only if it is free. */
  async tryLock(name: Bytes, options: LockOptions = {}): Promise<Lock | undefined> {
    const attempt = operationOf(tryLock(this.#scope.rpc, lockRequest(name, "", options)));
    const hold = await withinTimeout(this.#scope, attempt, options);
    return hold === undefined ? undefined : new Lock(this.#scope, hold);
  }

  election(name: Bytes): Election {
    return new Election(this.#scope, name);
  }

  /** The keys under `prefix`, seen without it. The namespace shares this client's connections. */
  namespace(prefix: Bytes): Keyspace {
    return new Keyspace(this.#scope.withRpc(inNamespace(this.#scope.rpc, bytesOf(prefix, "prefix"))));
  }
}
