/**
 * Records the reads and buffers the writes of an optimistic transaction. Each attempt of the transaction has its own
 * `AccessSet`, which also builds the request that commits the attempt.
 */
import { KeyMap, latin1FromBytes } from "@quorate/base";
import {
  type Compare,
  CompareResult,
  type KeyValue,
  newKeyValue,
  newRangeRequest,
  type RangeRequest,
  type RangeResponse,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import { modifiedAt } from "./requests.ts";

/** The isolation levels of etcd's software transactional memory (STM). */
export type Isolation =
  /** Reads are at one revision. A change to a key that was read or written is a conflict. */
  | "serializable-snapshot"
  /** Reads are at one revision. A change to a key that was read is a conflict. */
  | "serializable"
  /** Each key is read once, at the latest revision. A change to it is a conflict. */
  | "repeatable-read"
  /** There are no conflicts. */
  | "read-committed";

type Access = { readonly key: Uint8Array; readonly row: KeyValue | undefined };

export class AccessSet {
  readonly #isolation: Isolation;
  readonly #guards: readonly Compare[];
  readonly #reads = new KeyMap<Access>();
  readonly #writes = new KeyMap<Access & { readonly op: RequestOp }>();
  readonly #jobOps: RequestOp[] = [];
  /** The revision of the first read, which all later reads use. It stays 0 unless the isolation is serializable. */
  #revision = 0;

  constructor(isolation: Isolation, guards: readonly Compare[]) {
    this.#isolation = isolation;
    this.#guards = guards;
  }

  /** Returns the buffered write or the earlier read of a key, or undefined if the key has yet to be read. */
  lookup(key: Uint8Array): Access | undefined {
    const name = latin1FromBytes(key);
    return this.#writes.get(name) ?? this.#reads.get(name);
  }

  readRequest(key: Uint8Array): RangeRequest {
    return newRangeRequest({ key, revision: this.#revision });
  }

  addRead(key: Uint8Array, { header, kvs }: RangeResponse): void {
    if (this.#isolation.startsWith("serializable")) this.#revision ||= header?.revision ?? 0;
    const name = latin1FromBytes(key);
    if (!this.#reads.has(name)) this.#reads.set(name, { key, row: kvs[0] });
  }

  /** Buffers a put or a deletion of one key until the commit. */
  addWrite(key: Uint8Array, op: RequestOp): void {
    const row = op.request?.kind === "requestPut" ? newKeyValue(op.request.value) : undefined;
    this.#writes.set(latin1FromBytes(key), { key, row, op });
  }

  /** Buffers the push or acknowledgement of a queue job. Reads do not see this operation, and it causes no conflict. */
  addJobOp(op: RequestOp): void {
    this.#jobOps.push(op);
  }

  /**
   * Builds the transaction that commits this attempt, or returns undefined if there is nothing to write or to check.
   * The comparisons of the user's `guard` option go into an outer transaction, so that their failure can be told apart
   * from a conflict with another writer.
   */
  commitRequest(): TxnRequest | undefined {
    const success = [...this.#writes.values()].map(({ op }) => op).concat(this.#jobOps);
    const txn = { compare: this.#conflictChecks(), success, failure: [] };
    if (this.#guards.length > 0)
      return { compare: [...this.#guards], success: [{ request: { kind: "requestTxn", value: txn } }], failure: [] };
    return success.length === 0 && (this.#revision > 0 || txn.compare.length === 0) ? undefined : txn;
  }

  outcomeOf({ succeeded, responses }: TxnResponse): "committed" | "conflict" | "guardFailed" {
    if (this.#guards.length === 0) return succeeded ? "committed" : "conflict";
    const inner = responses[0]?.response;
    if (!succeeded || inner?.kind !== "responseTxn") return "guardFailed";
    return inner.value.succeeded ? "committed" : "conflict";
  }

  #conflictChecks(): Compare[] {
    if (this.#isolation === "read-committed") return [];
    const checks = [...this.#reads.values()].map(({ key, row }) => modifiedAt(key, row?.modRevision ?? 0));
    if (this.#isolation !== "serializable-snapshot" || this.#revision === 0) return checks;
    for (const [name, { key }] of this.#writes)
      if (!this.#reads.has(name)) checks.push({ ...modifiedAt(key, this.#revision + 1), result: CompareResult.LESS });
    return checks;
  }
}
