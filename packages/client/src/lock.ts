/** The options and the timeout handling that locks, elections, registrations and `queue.take` share. */
import { type Bytes, bytesOf, checkOptions, checkTimeout, checkWhole, keyOf } from "./bytes.ts";
import type { LockName } from "./core/contenders.ts";
import { ClientError } from "./core/errors.ts";
import { acquireLock, type Hold, type LockRequest } from "./core/lock.ts";
import { type Operation, operationOf, perform, within } from "./core/task.ts";
import { CALL_OPTIONS, type CallOptions, type Scope } from "./scope.ts";

export type LockOptions = {
  /** If the holder dies, the lock is released after this many seconds. Default: 10. */
  readonly ttl?: number | undefined;
  /** Cancels the wait. It has no effect once the lock is held. */
  readonly signal?: AbortSignal | undefined;
  /** The longest time to wait. By default the wait has no limit, and continues during outages. */
  readonly timeoutMs?: number | undefined;
};

export const DEFAULT_TTL = 10;

/** Validates the options, and returns the TTL. */
export function ttlOf(options: LockOptions): number {
  checkOptions(options, ["ttl"], CALL_OPTIONS);
  return checkWhole(options.ttl, "ttl", 1) ?? DEFAULT_TTL;
}

export function lockNameOf({ shared }: Scope, name: Bytes): LockName {
  return { name: keyOf(name, "name"), countsEveryKey: shared.locksCountEveryKey };
}

export function lockRequest(scope: Scope, name: Bytes, value: Bytes, options: LockOptions): LockRequest {
  const ttl = ttlOf(options);
  return { ...lockNameOf(scope, name), value: bytesOf(value, "value"), ttl };
}

export function waitForLock(scope: Scope, request: LockRequest, options: LockOptions): Promise<Hold> {
  return withinTimeout(scope, operationOf(acquireLock(scope.rpc, request)), options);
}

export function withinTimeout<T>(
  scope: Scope,
  operation: Operation<T>,
  options: CallOptions,
  failure = "the lock was not taken",
): Promise<T> {
  const { signal, timeoutMs = Number.POSITIVE_INFINITY } = options;
  const late = (): ClientError => new ClientError("Timeout", `${failure} within ${timeoutMs} ms`);
  return scope.run(perform(within(scope.rpc.host, checkTimeout(timeoutMs), operation, late)), signal);
}
