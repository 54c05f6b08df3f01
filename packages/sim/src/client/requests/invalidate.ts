/** Makes a request invalid in a way that members reject at once, to check that rejected requests have no effect. */
import { EMPTY_BYTES, type Prng } from "@quorate/base";
import { newRangeRequest, newRequestOp, type RequestOp, type SortOrder, type TxnRequest } from "@quorate/proto";
import type { Call } from "../../history/history.ts";
import { ZERO } from "./keys.ts";
import { type Values, withFreshValues } from "./values.ts";

/** The share of all random requests. */
export const INVALID_CHANCE = 0.025;
/** More operations than one transaction may have (etcd: 128). */
const TOO_MANY_OPS = 129;
const NO_SORT_ORDER = 7 as SortOrder;

export function invalidate(random: Prng, call: Call, values: Values): Call {
  switch (call.kind) {
    case "range":
      if (random.chance(0.5)) return { kind: "range", request: { ...call.request, key: EMPTY_BYTES } };
      return { kind: "range", request: { ...call.request, sortOrder: NO_SORT_ORDER } };
    case "put":
      return { kind: "put", request: invalidPut(random, call.request, values) };
    case "deleteRange":
      return { kind: "deleteRange", request: { ...call.request, key: EMPTY_BYTES } };
    case "txn":
      return withFreshValues({ kind: "txn", request: invalidTxn(random, call.request) }, values);
    default:
      return call;
  }
}

type Put = Extract<Call, { readonly kind: "put" }>["request"];

function invalidPut(random: Prng, request: Put, values: Values): Put {
  const dice = random.below(3);
  if (dice === 0) return { ...request, key: EMPTY_BYTES };
  if (dice === 1) return { ...request, value: values.next(), ignoreValue: true };
  return { ...request, lease: 1n, ignoreLease: true };
}

function invalidTxn(random: Prng, { compare, success, failure }: TxnRequest): TxnRequest {
  const writes = success.filter(({ request }) => request?.kind === "requestPut");
  const dice = random.below(10);
  // Put one key twice or, failing that, add an empty operation.
  if (dice < 6 && writes.length > 0) return { compare, success: [...success, random.pick(writes)], failure };
  if (dice < 9) return { compare, success, failure: [...failure, newRequestOp()] };
  const range: RequestOp = { request: { kind: "requestRange", value: newRangeRequest({ key: ZERO }) } };
  return { compare, success: Array.from({ length: TOO_MANY_OPS }, () => range), failure };
}
