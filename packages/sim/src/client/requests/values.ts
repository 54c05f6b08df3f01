/**
 * Values that tell who wrote them: no two requests write the same, so a checker can find each one again.
 *
 *     c3.17|payload
 */
import { decodeUtf8, encodeUtf8, newPutRequest, type RequestOp, type TxnRequest } from "@quorate/proto";
import type { Call } from "../../history/history.ts";

const BAR = "|";

export class Values {
  readonly #home: number;
  #count = 0;

  constructor(home: number) {
    this.#home = home;
  }

  /** A value that nobody has written before, with something in it for those who read it. */
  next(payload = ""): Uint8Array {
    this.#count++;
    return encodeUtf8(`c${this.#home}.${this.#count}${BAR}${payload}`);
  }
}

/** What was put into a value; undefined where it is none of ours. */
export function payloadOf(value: Uint8Array): string | undefined {
  const text = decodeUtf8(value);
  const bar = text?.indexOf(BAR) ?? -1;
  return bar < 0 ? undefined : text?.slice(bar + 1);
}

/** The same request with values that have not been written yet. */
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

/** Values that are empty stay so: they belong to puts that keep what is there, and to keys of locks. */
function fresh(value: Uint8Array, values: Values): Uint8Array {
  const payload = payloadOf(value);
  return payload === undefined ? value : values.next(payload);
}
