/** Converts calls to log entries, and flattens transactions into their requests and responses. */
import type { Compare, InternalRaftRequestBody, RequestOp, ResponseOp, TxnRequest, TxnResponse } from "@quorate/proto";
import type { Answer, Call } from "./history.ts";

/** A request and its result, if that is known. */
export type Part = { readonly call: Call; readonly answer: Answer | undefined };

/** A comparison of a transaction, and its result. */
export type Condition = { readonly compare: Compare; readonly holds: boolean };

const CALLS = {
  requestRange: "range",
  requestPut: "put",
  requestDeleteRange: "deleteRange",
  requestTxn: "txn",
} as const;
const ANSWERS = {
  responseRange: "range",
  responsePut: "put",
  responseDeleteRange: "deleteRange",
  responseTxn: "txn",
} as const;

/** The requests that a transaction can contain. */
export type InnerCall = Extract<Call, { readonly kind: (typeof CALLS)[keyof typeof CALLS] }>;

/** Undefined for an empty operation. */
export function callOf({ request }: RequestOp): InnerCall | undefined {
  return request === undefined ? undefined : ({ kind: CALLS[request.kind], request: request.value } as InnerCall);
}

export function answerOf(op: ResponseOp | undefined): Answer | undefined {
  const response = op?.response;
  return response === undefined ? undefined : ({ kind: ANSWERS[response.kind], response: response.value } as Answer);
}

/** The log entry that a request becomes; undefined if it does not go through the log. */
export function bodyOf({ kind, request }: Call): InternalRaftRequestBody | undefined {
  if (kind === "range" || kind === "leaseKeepAlive" || kind === "leaseTimeToLive") return undefined;
  return { kind: kind === "compact" ? "compaction" : kind, value: request } as InternalRaftRequestBody;
}

/** The requests of the branches that ran, in order. A call that is not a transaction is its own only part. */
export function partsOf({ call, answer }: Part): Part[] {
  if (call.kind !== "txn") return [{ call, answer }];
  if (answer?.kind !== "txn") return [];
  return branchTaken(call.request, answer.response).flatMap(partsOf);
}

/** The comparisons whose result follows from the response: all of them held, or the only one failed. */
export function conditionsOf({ call, answer }: Part): Condition[] {
  if (call.kind !== "txn" || answer?.kind !== "txn") return [];
  const { compare } = call.request;
  const { succeeded } = answer.response;
  const known = succeeded || compare.length === 1 ? compare : [];
  return [
    ...known.map((one) => ({ compare: one, holds: succeeded })),
    ...branchTaken(call.request, answer.response).flatMap(conditionsOf),
  ];
}

/** All puts and deletes of a request, in both branches of a transaction. */
export function writesIn(call: Call | undefined): Extract<Call, { readonly kind: "put" | "deleteRange" }>[] {
  if (call?.kind === "txn") return [...call.request.success, ...call.request.failure].map(callOf).flatMap(writesIn);
  return call?.kind === "put" || call?.kind === "deleteRange" ? [call] : [];
}

function branchTaken({ success, failure }: TxnRequest, { succeeded, responses }: TxnResponse): Part[] {
  return (succeeded ? success : failure).flatMap((op, i) => {
    const call = callOf(op);
    return call === undefined ? [] : [{ call, answer: answerOf(responses[i]) }];
  });
}
