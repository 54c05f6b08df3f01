/**
 * Reads the contenders of a lock or election. Other keys may share the prefix `NAME/`, such as plain keys and those of
 * a nested name. A member cannot filter by the form of a key, so a read that meets such keys is repeated with a higher
 * limit.
 */
import { concatBytes, latin1FromBytes, prefixEnd } from "@quorate/base";
import { type KeyValue, KVService, type RangeRequest, SortOrder, SortTarget, type TxnResponse } from "@quorate/proto";
import type { RequestOptions } from "./calls/call.ts";
import { ClientError } from "./errors.ts";
import { rangeAt, rangeOp, together } from "./requests.ts";
import type { Rpc } from "./rpc.ts";
import { perform, type Task } from "./task.ts";

export type LockName = {
  readonly name: Uint8Array;
  /** How many contenders may hold the lock at once. Default: 1. */
  readonly limit?: number;
  /** Every key under the name counts as a contender, as it does for etcd's own clients. */
  readonly countsEveryKey?: boolean;
};

type Row = Pick<KeyValue, "key" | "lease">;
type Read = (oldest: Partial<RangeRequest>) => Task<TxnResponse>;

/** A read passes over this many keys that are not contenders. */
export const MAX_OTHER_KEYS = 1_000;

/** Returns the range that contains the keys of all contenders. */
export function queueOf(name: Uint8Array): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  const key = concatBytes([name, Uint8Array.of(0x2f)]);
  return { key, rangeEnd: prefixEnd(key) };
}

/**
 * Whether a key under `NAME/` has the form of a contender, whose last part is its lease ID in hex. Anything else that
 * looks like a generated ID counts too, because overlooking a contender would give the lock to two holders: some
 * clients write the ID in decimal, and a put can change the lease of a holder's key.
 */
export function isContender({ name, countsEveryKey }: LockName, { key, lease }: Row): boolean {
  const id = latin1FromBytes(key, name.length + 1);
  return countsEveryKey || /^-?[\da-f]{14,20}$/.test(id) || (lease !== 0n && id === lease.toString(16));
}

/** Whether a key can be an election's leader. A key without a lease belongs to no process. */
export function isCandidate(lock: LockName, row: Row): boolean {
  return lock.countsEveryKey || (row.lease !== 0n && isContender(lock, row));
}

/**
 * Returns the first `limit` contenders, and the response that they are from.
 * @param read sends a transaction whose last operation is the given range, which is sorted by create revision.
 */
export function* readContenders(
  lock: LockName,
  read: Read,
  counts: typeof isContender = isContender,
): Task<[KeyValue[], TxnResponse]> {
  const { name, limit = 1 } = lock;
  for (const others of [0, MAX_OTHER_KEYS]) {
    const sorted = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND, limit: limit + others };
    const response = yield* read({ ...queueOf(name), ...sorted });
    const { kvs = [], more } = rangeAt(response, response.responses.length - 1) ?? {};
    const rows = kvs.filter((row) => counts(lock, row)).slice(0, limit);
    if (rows.length === limit || !more) return [rows, response];
  }
  throw new ClientError("FailedPrecondition", "too many other keys are under the lock's name: use another name");
}

export function* readLeader(rpc: Rpc, lock: LockName, options: RequestOptions): Task<KeyValue | undefined> {
  const read: Read = (oldest) => perform(rpc.call(KVService.txn, together([rangeOp(oldest)]), options));
  return (yield* readContenders(lock, read, isCandidate))[0][0];
}
