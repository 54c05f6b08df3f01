/** Implements `db.increment`. A client's increments of one key are batched, except for increments with a guard. */
import { type Bytes, checkOptions, checkTimeout, checkWhole, describe, keyOf } from "./bytes.ts";
import { countOf, type Increment, incrementStep, sumOf, ttlAfter } from "./core/counter.ts";
import { invalidArgument } from "./core/errors.ts";
import { CALL_OPTIONS, promiseOf, type Scope } from "./scope.ts";
import { Transaction, type UpdateOptions } from "./transaction.ts";

export type IncrementOptions = UpdateOptions & {
  /** Like `ttl`, but only if this call creates the key. So the counter starts from 0 again after this many seconds. */
  readonly initialTtl?: number | undefined;
};

export async function increment(scope: Scope, key: Bytes, by: number, options: IncrementOptions): Promise<number> {
  checkOptions(options, ["ttl", "initialTtl", "guard"], CALL_OPTIONS);
  if (!Number.isSafeInteger(by)) throw invalidArgument(`the increment must be a whole number, not ${describe(by)}`);
  const { ttl, initialTtl, ...others } = options;
  if (ttl !== undefined && initialTtl !== undefined) throw invalidArgument('"ttl" does not go with "initialTtl"');
  const input = { by, ttl: checkWhole(ttl, "ttl", 1), initialTtl: checkWhole(initialTtl, "initialTtl", 1) };
  const name = keyOf(key);
  if (options.guard !== undefined) return Transaction.run(scope, (tx) => addIn(tx, name, input), others, name);
  const { rpc, shared, background } = scope;
  const call = { input, timeoutMs: checkTimeout(options.timeoutMs) ?? rpc.timeoutMs, enter: shared.tracing?.context };
  const sum = shared.increments.submit(scope.nameOf(name), call, () => incrementStep(rpc, name, background));
  return promiseOf(sum, options.signal, true);
}

async function addIn(tx: Transaction, key: Uint8Array, input: Increment): Promise<number> {
  const current = await tx.get(key);
  const sum = sumOf(countOf(key, current?.value), input.by);
  const ttl = ttlAfter([input], current !== undefined);
  tx.put(key, String(sum), ttl === undefined ? { lease: current?.lease } : { ttl });
  return sum;
}
