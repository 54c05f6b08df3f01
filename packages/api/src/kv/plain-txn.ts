/**
 * The fast path for transactions whose bytes go into the log unchanged. Such a transaction has the simple form that
 * machine/kv/plain-txn.ts defines. It also writes at least one key, and writes no key twice. These conditions cover all
 * checks of `checkTxn`, except for the limit on the number of operations.
 */
import { EMPTY_BYTES } from "@quorate/base";
import {
  type AuthStore,
  FieldScanner,
  type PlainBranch,
  PlainTxnLayout,
  permitsPlainTxn,
  type Requester,
} from "@quorate/machine";
import { type KeyRange, keyRange } from "@quorate/mvcc";
import { decodeTxnRequest, type TxnRequest } from "@quorate/proto";
import { type Action, type KeyOp, txnOpAction } from "../call-record/action.ts";

const FNV_OFFSET = 0x811c9dc5;
const FNV_PRIME = 0x01000193;

/** Scratch space, valid within one call. */
const FIELDS = new FieldScanner();
const LAYOUT = new PlainTxnLayout();
const KEY_HASHES: number[] = [];

/** A TxnRequest in its canonical encoding. */
export class PlainTxn {
  /** A view of the received bytes. */
  readonly bytes: Uint8Array;
  /** The bytes that the transaction counts against the backend quota. */
  readonly cost: number;
  /** The number of operations that is compared with `--max-txn-ops`. */
  readonly width: number;

  constructor(bytes: Uint8Array, cost: number, width: number) {
    this.bytes = bytes;
    this.cost = cost;
    this.width = width;
  }

  decode(): TxnRequest {
    return decodeTxnRequest(this.bytes);
  }

  /** Returns the action that `txnAction` would return for the decoded request. */
  describe(): Action {
    const { bytes } = this;
    readLayout(bytes);
    const compare: KeyRange[] = [];
    for (let i = 0; i < LAYOUT.compare.length; i++) compare.push(rangeOf(bytes, LAYOUT.compare.at(i)));
    return txnOpAction({
      op: "txn",
      compare,
      success: opsOf(bytes, LAYOUT.success),
      failure: opsOf(bytes, LAYOUT.failure),
    });
  }

  /** A fast permission check. False is not yet a denial: the caller must then check the decoded request. */
  isPermitted(auth: AuthStore, requester: Requester): boolean {
    // `LAYOUT` is shared, and other requests may have overwritten it since decoding, so parse the bytes again.
    return !auth.isEnabled || (readLayout(this.bytes) && permitsPlainTxn(auth, requester, this.bytes, LAYOUT));
  }
}

/** @throws ProtoError. */
export function decodeTxn(bytes: Uint8Array): PlainTxn | TxnRequest {
  const { success, failure } = LAYOUT;
  const isPlain =
    readLayout(bytes) &&
    (writes(success) || writes(failure)) &&
    !mayRepeatKey(bytes, success) &&
    !mayRepeatKey(bytes, failure);
  return isPlain ? new PlainTxn(bytes, LAYOUT.cost, LAYOUT.width) : decodeTxnRequest(bytes);
}

function readLayout(bytes: Uint8Array): boolean {
  FIELDS.reset(bytes);
  const isPlain = LAYOUT.read(FIELDS, bytes.length);
  FIELDS.reset(EMPTY_BYTES);
  return isPlain;
}

function rangeOf(bytes: Uint8Array, key: { readonly keyStart: number; readonly keyEnd: number }): KeyRange {
  return keyRange(bytes.subarray(key.keyStart, key.keyEnd));
}

function opsOf(bytes: Uint8Array, branch: PlainBranch): KeyOp[] {
  const ops: KeyOp[] = [];
  for (let i = 0; i < branch.length; i++) {
    const plain = branch.at(i);
    const range = rangeOf(bytes, plain);
    if (plain.kind !== "put") ops.push({ op: plain.kind, range });
    else ops.push({ op: "put", range, valueBytes: plain.valueEnd - plain.valueStart, lease: plain.lease });
  }
  return ops;
}

function writes(ops: PlainBranch): boolean {
  for (let i = 0; i < ops.length; i++) if (ops.at(i).kind !== "get") return true;
  return false;
}

/** Returns true if two written keys have the same hash. A collision is harmless: the request takes the slow path. */
function mayRepeatKey(bytes: Uint8Array, ops: PlainBranch): boolean {
  if (ops.length < 2) return false;
  let count = 0;
  for (let i = 0; i < ops.length; i++) {
    const { kind, keyStart, keyEnd } = ops.at(i);
    if (kind === "get") continue;
    const hash = hashOf(bytes, keyStart, keyEnd);
    for (let earlier = 0; earlier < count; earlier++) if (KEY_HASHES[earlier] === hash) return true;
    KEY_HASHES[count++] = hash;
  }
  return false;
}

/** FNV-1a. */
function hashOf(bytes: Uint8Array, start: number, end: number): number {
  let hash = FNV_OFFSET | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, FNV_PRIME);
  return hash;
}
