/**
 * Proposes the requests that the Lock and Election services make on behalf of a caller. These requests pass the same
 * validation and quota check as a client's requests. The caller's permissions are checked when a request is applied.
 */
import { fail } from "@quorate/base";
import type { Caller } from "@quorate/host";
import { checkDeleteRange, checkTxn, quotaCost } from "@quorate/machine";
import {
  CompareTarget,
  type InternalRaftRequestBody,
  newCompare,
  newDeleteRangeRequest,
  newPutRequest,
  newTxnRequest,
  type RequestOpRequest,
  type TxnRequest,
} from "@quorate/proto";
import { faultOf } from "../call/checks.ts";
import type { ServiceErrorCode } from "../call/statuses.ts";
import type { CallRecord } from "../call-record/account.ts";
import type { EtcdServer, Settled } from "../etcd-server.ts";
import { QuotaGate } from "../gates/quota-gate.ts";

/** The kinds of request that locks and elections propose. A successful result has the same `kind` as its request. */
type Kind = "txn" | "deleteRange" | "leaseGrant";
type InnerRequest = Extract<InternalRaftRequestBody, { readonly kind: Kind }>;
type Answer<K extends Kind> =
  Extract<Settled, { readonly kind: K }> | { readonly kind: "failed"; readonly code: ServiceErrorCode };

export class InnerRequests {
  readonly #server: EtcdServer;
  readonly #quota: QuotaGate;

  constructor(server: EtcdServer) {
    this.#server = server;
    this.#quota = new QuotaGate(server);
  }

  propose<K extends Kind>(
    caller: Caller,
    request: InnerRequest & { readonly kind: K },
    done: (answer: Answer<K>) => void,
  ): void {
    const settle = (settled: Settled): void => {
      if (settled.kind !== request.kind && settled.kind !== "failed")
        fail(`${request.kind} was settled as ${settled.kind}`);
      done(settled as Answer<K>);
    };
    const refuse = (code: ServiceErrorCode): void => done({ kind: "failed", code });
    const cost = quotaCost(request);
    if (cost > 0 && this.#server.isMemoryLow) return refuse("NoMemory");
    if (!this.#quota.fits(cost)) return this.#quota.raise(() => refuse("NoSpace"));
    const fault = faultOf(() => checkInner(request));
    if (fault === undefined) this.#server.propose(caller, request, settle);
    else refuse(fault);
  }

  /**
   * Proposes a transaction whose success branch puts the key of a lock or election. Sets `account.hasPutKey` if that
   * branch ran.
   */
  put(caller: Caller, txn: TxnRequest, account: CallRecord | undefined, done: (answer: Answer<"txn">) => void): void {
    this.propose(caller, { kind: "txn", value: txn }, (answer) => {
      if (account !== undefined && answer.kind === "txn" && answer.succeeded) account.hasPutKey = true;
      done(answer);
    });
  }
}

/** A key with its create revision; 0 means that the key does not exist. */
export type KeyOfRevision = { readonly key: Uint8Array; readonly created: number };

/** A transaction that runs `then` only if the key still has that create revision. */
export function ifSame(
  { key, created }: KeyOfRevision,
  then: readonly RequestOpRequest[],
  otherwise: readonly RequestOpRequest[] = [],
): TxnRequest {
  const targetUnion = { kind: "createRevision", value: created } as const;
  return newTxnRequest({
    compare: [newCompare({ key, target: CompareTarget.CREATE, targetUnion })],
    success: then.map((request) => ({ request })),
    failure: otherwise.map((request) => ({ request })),
  });
}

export function putIfSame(key: KeyOfRevision, lease: bigint, value: Uint8Array): TxnRequest {
  return ifSame(key, [{ kind: "requestPut", value: newPutRequest({ key: key.key, value, lease }) }]);
}

export function deleteIfSame(key: KeyOfRevision): TxnRequest {
  return ifSame(key, [{ kind: "requestDeleteRange", value: newDeleteRangeRequest({ key: key.key }) }]);
}

function checkInner(request: InnerRequest): void {
  // --max-txn-ops applies only to the transactions of clients.
  if (request.kind === "txn") checkTxn(request.value, Number.POSITIVE_INFINITY);
  else if (request.kind === "deleteRange") checkDeleteRange(request.value);
}
