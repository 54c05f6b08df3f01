/**
 * Checks the "bank" profile from the history alone. Every read of all accounts must add up to the total, whether it is
 * linearizable, serializable, historical or in a transaction. Once the accounts exist, none may be missing.
 */
import { equalBytes } from "@quorate/base";
import type {
  KeyValue,
  RangeRequest,
  RangeResponse,
  RequestOp,
  ResponseOp,
  TxnRequest,
  TxnResponse,
} from "@quorate/proto";
import type { History, Operation, Violation } from "../history/history.ts";
import { type Bank, balanceOf } from "./profiles/bank.ts";
import { prefixed } from "./requests/keys.ts";

const RULE = "C1 bank sum";

type Reading = { readonly operation: number; readonly revision: number; readonly kvs: readonly KeyValue[] };

/** Returns the violations in the order of the operations. */
export function checkBank(history: Pick<History, "operations">, bank: Bank): Violation[] {
  const readings = history.operations.flatMap((operation, index) => readingsOf(operation, index, bank));
  let opened = Number.POSITIVE_INFINITY;
  for (const { kvs, revision } of readings) if (kvs.length > 0) opened = Math.min(opened, revision);
  return readings.flatMap((reading) => {
    const sentence = problemOf(reading, bank, opened);
    const at = history.operations[reading.operation]?.returned;
    return sentence === undefined ? [] : [{ rule: RULE, sentence, at, operations: [reading.operation] }];
  });
}

function problemOf({ kvs, revision }: Reading, bank: Bank, opened: number): string | undefined {
  if (kvs.length === 0 && revision < opened) return undefined;
  const sum = kvs.reduce((total, { value }) => total + balanceOf(value), 0);
  if (kvs.length === bank.accounts && sum === bank.total) return undefined;
  return `a read at revision ${revision} found ${kvs.length} accounts with ${sum} in all, not ${bank.accounts} with ${bank.total}`;
}

function readingsOf({ call, answer }: Operation, operation: number, bank: Bank): Reading[] {
  const found: { readonly revision: number; readonly kvs: readonly KeyValue[] }[] = [];
  const take = (request: RangeRequest, response: RangeResponse): void => {
    if (!isWhole(request, bank)) return;
    const revision = request.revision > 0 ? request.revision : (response.header?.revision ?? 0);
    found.push({ revision, kvs: response.kvs });
  };
  if (call.kind === "range" && answer?.kind === "range") take(call.request, answer.response);
  if (call.kind === "txn" && answer?.kind === "txn") visitTxn(call.request, answer.response, take);
  return found.map((reading) => ({ operation, ...reading }));
}

type Visit = (request: RangeRequest, response: RangeResponse) => void;

function visitTxn({ success, failure }: TxnRequest, { succeeded, responses }: TxnResponse, visit: Visit): void {
  const ops: readonly RequestOp[] = succeeded ? success : failure;
  ops.forEach(({ request }, i) => {
    const response: ResponseOp["response"] = responses[i]?.response;
    if (request?.kind === "requestRange" && response?.kind === "responseRange") visit(request.value, response.value);
    if (request?.kind === "requestTxn" && response?.kind === "responseTxn")
      visitTxn(request.value, response.value, visit);
  });
}

/** Whether the request reads all accounts with their values. */
function isWhole(request: RangeRequest, { prefix }: Bank): boolean {
  const { key, rangeEnd } = prefixed(prefix);
  if (!equalBytes(request.key, key) || request.rangeEnd === undefined || !equalBytes(request.rangeEnd, rangeEnd)) {
    return false;
  }
  const { limit, keysOnly, countOnly, minModRevision, maxModRevision, minCreateRevision, maxCreateRevision } = request;
  const isFiltered = minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0;
  return limit === 0 && !keysOnly && !countOnly && !isFiltered;
}
