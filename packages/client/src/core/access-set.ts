/** The reads and the buffered writes of one attempt of an optimistic transaction, and the request that commits them. */
import { latin1FromBytes } from "@quorate/base";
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

/** The levels of etcd's STM. */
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
  readonly #reads = new Map<string, Access>();
  readonly #writes = new Map<string, Access & { readonly op: RequestOp }>();
  readonly #jobOps: RequestOp[] = [];
  /** Holds the revision of the first read, if all reads are at one revision. */
  #revision = 0;

  constructor(isolation: Isolation, guards: readonly Compare[]) {
    this.#isolation = isolation;
    this.#guards = guards;
  }

  /** What the transaction sees of a key; undefined if it has to be read. */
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

  /** `op` puts or deletes one key. */
  addWrite(key: Uint8Array, op: RequestOp): void {
    const row = op.request?.kind === "requestPut" ? newKeyValue(op.request.value) : undefined;
    this.#writes.set(latin1FromBytes(key), { key, row, op });
  }

  /** `op` pushes or acknowledges a job. Reads do not see it, and it conflicts with nothing. */
  addJobOp(op: RequestOp): void {
    this.#jobOps.push(op);
  }

  /**
   * Undefined if there is nothing to commit or to check. Guards enclose the rest, so that their failure is distinct.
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
