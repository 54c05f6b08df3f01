/**
 * Classifies operations, and finds the revisions that a read refers to. Reads have no log entry, so their expected
 * result follows from the revision in the response header.
 */
import type { RangeRequest, RequestOp } from "@quorate/proto";
import type { Answer, Call, Operation } from "../history/history.ts";
import { isReadOnly, isSerializable } from "../model/model-path.ts";
import { REFUSALS } from "../model/model-result.ts";

/**
 * A `linearizable` read must reflect everything that completed before its call, and a `serializable` one may be stale.
 * A `write` goes through the log. A `lease` call is served from the leader's lease state.
 */
export type OperationClass = "linearizable" | "serializable" | "write" | "lease";

export function classOf(call: Call): OperationClass {
  switch (call.kind) {
    case "range":
      return call.request.serializable ? "serializable" : "linearizable";
    case "txn":
      if (!isReadOnly(call.request)) return "write";
      return isSerializable(call.request) ? "serializable" : "linearizable";
    case "leaseKeepAlive":
    case "leaseTimeToLive":
      return "lease";
    default:
      return "write";
  }
}

/** The revision in the response header; undefined unless the call succeeded. */
export function headerRevision(answer: Answer | undefined): number | undefined {
  if (answer === undefined || answer.kind === "refused" || answer.kind === "unknown") return undefined;
  return answer.response.header?.revision ?? 0;
}

/**
 * The revisions that a read requests explicitly. For a successful transaction, only those in the branch that it took.
 */
export function askedRevisions({ call, answer }: Operation): readonly number[] {
  if (call.kind === "range") return isPresent(call.request) ? [] : [call.request.revision];
  if (call.kind !== "txn") return [];
  const { success, failure } = call.request;
  if (answer?.kind !== "txn") return numbered([...success, ...failure]);
  return numbered(answer.response.succeeded ? success : failure);
}

/** In a transaction, any revision except 0 is taken literally. */
function numbered(ops: readonly RequestOp[]): number[] {
  const revisions = ops.map(({ request }) => (request?.kind === "requestRange" ? request.value.revision : 0));
  return revisions.filter((revision) => revision !== 0);
}

/** Whether a range reads at the current revision. */
export function isPresent({ revision }: RangeRequest): boolean {
  return revision <= 0;
}

export function isRefused({ answer }: Operation, reason: keyof typeof REFUSALS): boolean {
  return answer?.kind === "refused" && answer.message === REFUSALS[reason];
}
