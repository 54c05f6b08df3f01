/**
 * Checks that a history is well formed, whatever the responses say: moments are ordered, and no value is written twice.
 */
import type { RequestOp } from "@quorate/proto";
import type { Call, History, Moment, Operation, WatchRecord } from "../../history/history.ts";

/** Returns one sentence per problem. */
export function findMalformed({ operations, watches, holds }: History): string[] {
  const moments = [
    ...operations.flatMap(({ called, returned }) => [called, returned]),
    ...watches.flatMap(({ created, deliveries }) => [created, ...deliveries.map(({ at }) => at)]),
    ...holds.flatMap(({ acquired, released }) => [acquired, released]),
  ].filter((moment) => moment !== undefined);
  return [
    ...checkMoments(moments),
    ...operations.flatMap((operation, i) => checkOperation(operation, i)),
    ...checkValues(operations),
    ...watches.flatMap((watch, i) => checkWatch(watch, i)),
  ];
}

function checkMoments(moments: readonly Moment[]): string[] {
  const sorted = [...moments].sort((a, b) => a.order - b.order);
  return sorted.flatMap((moment, i) => {
    const before = sorted[i - 1];
    if (before === undefined) return [];
    if (before.order === moment.order) return [`two records share moment ${moment.order}`];
    return before.ms > moment.ms ? [`moment ${moment.order} is earlier than the one before`] : [];
  });
}

function checkOperation({ called, returned, answer, call }: Operation, index: number): string[] {
  if ((returned === undefined) !== (answer === undefined))
    return [`operation ${index} has only one of its response and its return time`];
  if (returned !== undefined && returned.order <= called.order) return [`operation ${index} returned before its call`];
  if (answer === undefined || answer.kind === "unknown" || answer.kind === "refused") return [];
  return answer.kind === call.kind ? [] : [`operation ${index}, a ${call.kind}, was answered as a ${answer.kind}`];
}

function checkValues(operations: readonly Operation[]): string[] {
  const seen = new Set<string>();
  return operations.flatMap(({ call, answer }, i) => {
    // The client repeats a write that was refused.
    if (answer?.kind === "refused") return [];
    // An invalid transaction may put the same key and value twice.
    const values = new Set(valuesOf(call).map((bytes) => bytes.toHex()));
    return [...values].flatMap((value) => {
      if (value === "") return [];
      if (seen.has(value)) return [`operation ${i} writes a value again`];
      seen.add(value);
      return [];
    });
  });
}

export function valuesOf(call: Call): Uint8Array[] {
  if (call.kind === "put") return [call.request.value];
  if (call.kind !== "txn") return [];
  return [...call.request.success, ...call.request.failure].flatMap(valuesOfOp);
}

function valuesOfOp({ request }: RequestOp): Uint8Array[] {
  if (request?.kind === "requestPut") return [request.value.value];
  if (request?.kind === "requestTxn") return valuesOf({ kind: "txn", request: request.value });
  return [];
}

function checkWatch({ deliveries, resumes }: WatchRecord, index: number): string[] {
  const faults: string[] = [];
  const [first] = deliveries;
  if (first !== undefined && first.kind !== "created" && first.kind !== "canceled") {
    faults.push(`watch ${index} begins with ${first.kind}`);
  }
  const end = deliveries.findIndex(({ kind }) => kind === "canceled" || kind === "lost");
  if (end >= 0 && end < deliveries.length - 1) faults.push(`watch ${index} has deliveries after its end`);
  if (resumes !== undefined && resumes >= index) faults.push(`watch ${index} resumes a later one`);
  return faults;
}
