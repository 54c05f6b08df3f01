/**
 * Counters: whole numbers in decimal text. The increments of a batch are one compare-and-swap. It compares the value,
 * which unlike a revision means the same after a restore.
 */
import {
  CompareResult,
  CompareTarget,
  decodeUtf8,
  encodeUtf8,
  KVService,
  newCompare,
  newRangeRequest,
  type TxnRequest,
} from "@quorate/proto";
import type { Batch, BatchedCall, Step } from "./batches.ts";
import { ClientError, invalidArgument } from "./errors.ts";
import { createdAt, firstKey, putOp, rangeOp } from "./requests.ts";
import type { Rpc } from "./rpc.ts";
import { pauseAfterConflicts, perform, type Task } from "./task.ts";

/** The number in a stored value. A missing key counts as 0. */
export function countOf(key: Uint8Array, value: Uint8Array | undefined): number {
  const text = value === undefined ? "0" : (decodeUtf8(value)?.trim() ?? "");
  if (/^[-+]?\d+$/.test(text) && Number.isSafeInteger(Number(text))) return Number(text);
  const name = JSON.stringify(decodeUtf8(key) ?? "(binary)");
  throw new ClientError("FailedPrecondition", `the value of ${name} is not a whole number of at most 53 bits`);
}

export function sumOf(count: number, by: number): number {
  if (Number.isSafeInteger(count + by)) return count + by;
  throw invalidArgument(`${count} + ${by} exceeds 53 bits`);
}

/** Each call gives an amount, and gets the count after it. */
export function incrementStep(rpc: Rpc, key: Uint8Array): Step<number, number> {
  /** What the key was last seen to hold. */
  let seen: { readonly value: Uint8Array | undefined } | undefined;
  let conflicts = 0;
  return function* (batch) {
    if (seen === undefined) {
      const read = rpc.call(KVService.range, newRangeRequest({ key }), { timeoutMs: batch.timeoutMs });
      if (batch.calls().length > 0) seen = { value: (yield* perform(read)).kvs[0]?.value };
      return;
    }
    const before = seen.value;
    seen = undefined;
    const after = yield* addUp(rpc, key, before, batch);
    conflicts = after.isConflict ? conflicts + 1 : 0;
    if (conflicts > 1) yield* perform(pauseAfterConflicts(rpc.host, conflicts - 1));
    else seen = after;
  };
}

/** Returns what the key holds afterwards. */
function* addUp(
  rpc: Rpc,
  key: Uint8Array,
  before: Uint8Array | undefined,
  batch: Batch<number, number>,
): Task<{ readonly value: Uint8Array | undefined; readonly isConflict: boolean }> {
  let count = countOf(key, before);
  const counts = new Map<BatchedCall<number, number>, number>();
  for (const call of batch.calls()) {
    try {
      count = sumOf(count, call.input);
      counts.set(call, count);
    } catch (error) {
      call.end({ error: error as ClientError });
    }
  }
  if (counts.size === 0) return { value: before, isConflict: false };
  const value = encodeUtf8(String(count));
  const result = yield* batch.write([...counts.keys()], (timeoutMs) =>
    rpc.call(KVService.txn, swap(key, before, value), { timeoutMs }),
  );
  if (result.error !== undefined) throw result.error;
  if (!result.value.succeeded) return { value: firstKey(result.value, 0)?.value, isConflict: true };
  for (const [call, own] of counts) call.end({ value: own });
  return { value, isConflict: false };
}

/** The key keeps its lease. */
function swap(key: Uint8Array, before: Uint8Array | undefined, value: Uint8Array): TxnRequest {
  const isUnchanged =
    before === undefined
      ? createdAt(key, 0)
      : newCompare({
          key,
          target: CompareTarget.VALUE,
          result: CompareResult.EQUAL,
          targetUnion: { kind: "value", value: before },
        });
  return {
    compare: [isUnchanged],
    success: [putOp({ key, value, ignoreLease: before !== undefined })],
    failure: [rangeOp({ key })],
  };
}
