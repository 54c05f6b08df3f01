/**
 * The writes of one log entry. The first change allocates a new revision; without a change there is none. It also keeps
 * track of which keys are attached to which lease.
 */
import { latin1FromBytes } from "@quorate/base";
import {
  type DeleteRangeRequest,
  type DeleteRangeResponse,
  newDeleteRangeResponse,
  newPutResponse,
  newResponseHeader,
  newTxnResponse,
  type PutRequest,
  type PutResponse,
  type ResponseOp,
  type TxnResponse,
} from "@quorate/proto";
import type { Change, Keyspace } from "./keyspace.ts";
import type { Branch, Step } from "./model-path.ts";
import { answerRange, intervalOf } from "./model-range.ts";

/** A lease as the keyspace sees it, without a TTL. */
export type ModelLease = {
  readonly id: bigint;
  /** The attached keys, as latin1 strings. */
  readonly keys: Set<string>;
};

export class ModelWrite {
  readonly #keyspace: Keyspace;
  readonly #leases: ReadonlyMap<bigint, ModelLease>;
  readonly #before: number;
  /** In sub-revision order. */
  readonly changes: Change[] = [];

  constructor(keyspace: Keyspace, leases: ReadonlyMap<bigint, ModelLease>, revision: number) {
    this.#keyspace = keyspace;
    this.#leases = leases;
    this.#before = revision;
  }

  /** The revision as seen within the write: the new one after the first change. */
  get revision(): number {
    return this.changes.length > 0 ? this.#before + 1 : this.#before;
  }

  put(request: PutRequest): PutResponse {
    const key = latin1FromBytes(request.key);
    const before = this.#keyspace.at(key, this.#before + 1);
    const value = request.ignoreValue && before !== undefined ? before.value : request.value;
    const lease = request.ignoreLease && before !== undefined ? before.lease : request.lease;
    this.#leases.get(before?.lease ?? 0n)?.keys.delete(key);
    this.#leases.get(lease)?.keys.add(key);
    this.changes.push(this.#keyspace.put(key, this.#before + 1, { value, lease }));
    const header = newResponseHeader({ revision: this.revision });
    return newPutResponse({ header, prevKv: request.prevKv ? before : undefined });
  }

  deleteRange({ key, rangeEnd, prevKv }: DeleteRangeRequest): DeleteRangeResponse {
    const there = this.#keyspace.within(intervalOf(key, rangeEnd), this.#before + 1);
    for (const kv of there) this.delete(latin1FromBytes(kv.key));
    const header = newResponseHeader({ revision: this.revision });
    return newDeleteRangeResponse({ header, deleted: there.length, prevKvs: prevKv ? there : [] });
  }

  /** The key must exist. */
  delete(key: string): void {
    const before = this.#keyspace.at(key, this.#before + 1);
    this.#leases.get(before?.lease ?? 0n)?.keys.delete(key);
    this.changes.push(this.#keyspace.delete(key, this.#before + 1));
  }

  /** Executes a branch. The headers of its response and of nested transactions are left empty. */
  run({ succeeded, steps }: Branch): TxnResponse {
    const responses = steps.map((step): ResponseOp => ({ response: this.#step(step) }));
    return newTxnResponse({ header: newResponseHeader(), succeeded, responses });
  }

  #step(step: Step): ResponseOp["response"] {
    switch (step.kind) {
      case "range":
        return { kind: "responseRange", value: answerRange(this.#keyspace, step.request, this.revision) };
      case "put":
        return { kind: "responsePut", value: this.put(step.request) };
      case "deleteRange":
        return { kind: "responseDeleteRange", value: this.deleteRange(step.request) };
      case "txn":
        return { kind: "responseTxn", value: this.run(step.branch) };
      case "empty":
        return undefined;
    }
  }
}
