/**
 * Implements counters, which are stored as whole numbers in decimal text. One compare-and-swap applies all increments
 * of a batch. The comparison uses the key's value, because a restored cluster reuses revisions.
 */
import { decodeUtf8 } from "@quorate/base";
import { CompareResult, CompareTarget, encodeUtf8, newCompare, newPutRequest, type TxnRequest } from "@quorate/proto";
import type { Batch, BatchedCall, Step } from "./batches.ts";
import { ClientError, invalidArgument } from "./errors.ts";
import { type Background, type ExpiringPut, sendTxn } from "./expiring-puts.ts";
import { createdAt, firstKey, rangeOp } from "./requests.ts";
import { type Rpc, readForWrite } from "./rpc.ts";
import { pauseAfterConflicts, perform, type Task } from "./task.ts";

/** `ttl` resets the key's expiry each time. `initialTtl` applies only if the key is created. Both are in seconds. */
export type Increment = {
  readonly by: number;
  readonly ttl?: number | undefined;
  readonly initialTtl?: number | undefined;
};

type Counter = { readonly rpc: Rpc; readonly key: Uint8Array; readonly background: Background };

/**
 * Returns the key's new TTL after the increments are applied in order. Returns undefined if the key keeps its lease.
 */
export function ttlAfter(increments: readonly Increment[], exists: boolean): number | undefined {
  return increments.findLast(({ ttl }) => ttl !== undefined)?.ttl ?? (exists ? undefined : increments[0]?.initialTtl);
}

/** Parses the stored value of a counter. A missing key counts as 0. */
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

/** Returns a function that applies a batch of increments. Each call gets the count just after its own increment. */
export function incrementStep(rpc: Rpc, key: Uint8Array, background: Background): Step<Increment, number> {
  /** The last known value of the key. If `seen` is undefined, the key must be read first. */
  let seen: { readonly value: Uint8Array | undefined } | undefined;
  let conflicts = 0;
  return function* (batch) {
    if (seen === undefined) {
      const read = readForWrite(rpc, { key }, batch.timeoutMs);
      if (batch.calls().length > 0) seen = { value: (yield* perform(read)).kvs[0]?.value };
      return;
    }
    const before = seen.value;
    seen = undefined;
    const after = yield* addUp({ rpc, key, background }, before, batch);
    conflicts = after.isConflict ? conflicts + 1 : 0;
    if (conflicts > 1) yield* perform(pauseAfterConflicts(rpc.host, conflicts - 1));
    else seen = after;
  };
}

/**
 * Tries to apply the batch with one compare-and-swap. Returns the key's latest value, whether or not the swap
 * succeeded.
 */
function* addUp(
  { rpc, key, background }: Counter,
  before: Uint8Array | undefined,
  batch: Batch<Increment, number>,
): Task<{ readonly value: Uint8Array | undefined; readonly isConflict: boolean }> {
  let count = countOf(key, before);
  const counts = new Map<BatchedCall<Increment, number>, number>();
  for (const call of batch.calls()) {
    try {
      count = sumOf(count, call.input.by);
      counts.set(call, count);
    } catch (error) {
      call.end({ error: error as ClientError });
    }
  }
  if (counts.size === 0) return { value: before, isConflict: false };
  const value = encodeUtf8(String(count));
  const calls = [...counts.keys()];
  const increments = calls.map(({ input }) => input);
  const txn = swap(key, before, value, ttlAfter(increments, before !== undefined));
  const result = yield* batch.write(calls, (timeoutMs) => sendTxn(rpc, txn, { timeoutMs }, background));
  if (result.error !== undefined) throw result.error;
  if (!result.value.succeeded) return { value: firstKey(result.value, 0)?.value, isConflict: true };
  for (const [call, own] of counts) call.end({ value: own });
  return { value, isConflict: false };
}

/** Builds a transaction that puts `value` if the key still has the value `before`. Without `ttl`, its lease stays. */
function swap(key: Uint8Array, before: Uint8Array | undefined, value: Uint8Array, ttl: number | undefined): TxnRequest {
  const isUnchanged =
    before === undefined
      ? createdAt(key, 0)
      : newCompare({
          key,
          target: CompareTarget.VALUE,
          result: CompareResult.EQUAL,
          targetUnion: { kind: "value", value: before },
        });
  const ignoreLease = before !== undefined && ttl === undefined;
  const put: ExpiringPut = { ...newPutRequest({ key, value, ignoreLease }), ttl };
  return {
    compare: [isUnchanged],
    success: [{ request: { kind: "requestPut", value: put } }],
    failure: [rangeOp({ key })],
  };
}
