/**
 * Describes how each service checks access to a request's keys. The admission checks use these descriptions to deny a
 * request early, with the status that the service would return. The services and the state machine still run their own
 * checks, because permissions can change before the request is executed.
 */
import {
  checkMayPut,
  checkMayRead,
  checkMayTxn,
  checkMayUseLease,
  checkMayWrite,
  checkPut,
  checkRange,
  checkTxn,
  isReadOnlyTxn,
  isSerializableTxn,
  type Judging,
  type Requester,
} from "@quorate/machine";
import type { PutRequest, RangeRequest, TxnRequest } from "@quorate/proto";
import { type KeyOp, rangeOfPut } from "../call-record/action.ts";
import type { ServiceLimits } from "../etcd-server.ts";
import { PlainPut } from "../kv/plain-put.ts";
import { PlainTxn } from "../kv/plain-txn.ts";

export type KeyAccess<Req> = {
  /** @throws MachineError if the caller lacks a permission. */
  readonly check: (state: Judging, caller: Requester, op: KeyOp, request: Req) => void;
  /** Throws if the request is invalid. A request that is both invalid and denied gets this error, not the denial. */
  readonly validate?: (request: Req, limits: ServiceLimits) => void;
  /** Whether the member serves this request without a quorum. If so, a denial must not need a quorum either. */
  readonly isLocal?: (request: Req) => boolean;
  /** The service reports a denial with the code Unknown, as etcd's locks and elections do. */
  readonly losesCode?: boolean;
};

export const RANGE_ACCESS: KeyAccess<RangeRequest> = {
  check: checkRead,
  validate: checkRange,
  isLocal: ({ serializable }) => serializable,
};

export const WATCH_ACCESS: KeyAccess<unknown> = { check: checkRead, isLocal: () => true };

export const PUT_ACCESS: KeyAccess<PlainPut | PutRequest> = {
  check(state, caller, op, put) {
    if (!(put instanceof PlainPut)) checkMayPut(state, caller, put);
    else if (op.op === "put") checkMayWrite(state, caller, op.range);
  },
  validate(put) {
    if (!(put instanceof PlainPut)) checkPut(put);
  },
};

export const TXN_ACCESS: KeyAccess<PlainTxn | TxnRequest> = {
  check(state, caller, _op, txn) {
    if (!(txn instanceof PlainTxn && txn.isPermitted(state.auth, caller))) checkMayTxn(state, caller, decoded(txn));
  },
  validate: (txn, { maxTxnOps }) => checkTxn(decoded(txn), maxTxnOps),
  isLocal: (txn) => !(txn instanceof PlainTxn) && isReadOnlyTxn(txn) && isSerializableTxn(txn),
};

/** Locks and elections need read permission for their whole prefix, but write permission only for the caller's key. */
export const QUEUE_ACCESS: KeyAccess<unknown> = {
  check(state, caller, op) {
    checkRead(state, caller, op);
    if (op.op !== "put") return;
    checkMayWrite(state, caller, rangeOfPut(op));
    checkMayUseLease(state, caller, op.lease);
  },
  losesCode: true,
};

function checkRead(state: Judging, caller: Requester, op: KeyOp): void {
  if (op.op !== "txn") checkMayRead(state, caller, op.range);
}

function decoded(txn: PlainTxn | TxnRequest): TxnRequest {
  return txn instanceof PlainTxn ? txn.decode() : txn;
}
