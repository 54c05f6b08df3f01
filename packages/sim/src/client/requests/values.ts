/**
 * Unique values that name their writer, so that a checker can trace each one to its request.
 *
 *     c3.17|payload
 */
import { decodeUtf8 } from "@quorate/base";
import { encodeUtf8, newPutRequest, type RequestOp, type TxnRequest } from "@quorate/proto";
import type { Call } from "../../history/history.ts";

const BAR = "|";

export class Values {
  readonly #clientId: number;
  #count = 0;

  constructor(clientId: number) {
    this.#clientId = clientId;
  }

  /** Returns a new unique value with this payload. */
  next(payload = ""): Uint8Array {
    this.#count++;
    return encodeUtf8(`c${this.#clientId}.${this.#count}${BAR}${payload}`);
  }
}

/** Returns undefined if the value is not in this format. */
export function payloadOf(value: Uint8Array): string | undefined {
  const text = decodeUtf8(value);
  const bar = text?.indexOf(BAR) ?? -1;
  return bar < 0 ? undefined : text?.slice(bar + 1);
}

/** Copies a request, with new unique values. */
export function withFreshValues(call: Call, values: Values): Call {
  if (call.kind === "put")
    return { kind: "put", request: { ...call.request, value: fresh(call.request.value, values) } };
  if (call.kind === "txn") return { kind: "txn", request: freshTxn(call.request, values) };
  return call;
}

function freshTxn({ compare, success, failure }: TxnRequest, values: Values): TxnRequest {
  const renew = (ops: readonly RequestOp[]): RequestOp[] => ops.map((op) => freshOp(op, values));
  return { compare, success: renew(success), failure: renew(failure) };
}

function freshOp(op: RequestOp, values: Values): RequestOp {
  const { request } = op;
  if (request?.kind === "requestPut") {
    const value = newPutRequest({ ...request.value, value: fresh(request.value.value, values) });
    return { request: { kind: "requestPut", value } };
  }
  if (request?.kind === "requestTxn")
    return { request: { kind: "requestTxn", value: freshTxn(request.value, values) } };
  return op;
}

/** Empty values stay empty. They belong to puts with `ignoreValue`, and to lock keys. */
function fresh(value: Uint8Array, values: Values): Uint8Array {
  const payload = payloadOf(value);
  return payload === undefined ? value : values.next(payload);
}
