/**
 * Implements locks and elections as a queue of keys. The keys are compatible with etcd's `concurrency` package and with
 * its Lock and Election services. Each contender puts the key `NAME/LEASE` with its own lease. The oldest key holds the
 * lock, and every other contender waits for the deletion of its predecessor. The key's create revision is the fencing
 * token.
 *
 * A semaphore is the same queue with `limit` holders. A waiter watches only the `limit` keys directly ahead of its own,
 * because one of those keys must be deleted before the waiter can become a holder.
 *
 * A contender leaves the queue by revoking its lease, so contenders cannot share a session. Deleting only the key would
 * not be safe: a delayed duplicate of the put could recreate the key, and nobody would release it. Once the lease is
 * revoked, such a put fails.
 */
import { concatBytes, decodeUtf8, equalBytes, hasCode } from "@quorate/base";
import { encodeUtf8, FilterType, type KeyValue, KVService, SortOrder } from "@quorate/proto";
import { type LockName, queueOf, readContenders, readLeader } from "./contenders.ts";
import { ClientError, underlying } from "./errors.ts";
import { createdAt, firstKey, putOp, rangeOp, together } from "./requests.ts";
import { IDEMPOTENT, persist, persistentCall, type Rpc } from "./rpc.ts";
import { type LeaseSession, openSession, resumeSession } from "./session.ts";
import { attempt, ignore, type Operation, operationOf, perform, race, type Task } from "./task.ts";
import { nextChange } from "./watch/next-change.ts";

export type LockRequest = LockName & {
  /** The value of the contender's key. In an election, it is the value that the leader proclaims. */
  readonly value: Uint8Array;
  /** The TTL of the contender's lease, in seconds. */
  readonly ttl: number;
};

/** A lock that is held. Closing the session releases the lock. If the session is lost, the lock is lost too. */
export type Hold = { readonly key: Uint8Array; readonly token: number; readonly session: LeaseSession };

/** Waits for the lock, and retries during outages. A contender that loses its lease meanwhile joins the queue again. */
export function* acquireLock(rpc: Rpc, request: LockRequest): Task<Hold> {
  for (;;) {
    try {
      const hold = yield* persist(rpc.host, () => contend(rpc, request, true));
      if (hold !== undefined) return hold;
    } catch (error) {
      if (!hasCode(error, "LeaseLost") && !hasCode(error, "LeaseNotFound")) throw error;
    }
  }
}

/** Takes the lock only if it is free. */
export function tryLock(rpc: Rpc, request: LockRequest): Task<Hold | undefined> {
  return contend(rpc, request, false);
}

/** Takes over a lock that is held with `lease`, for example after a restart. Returns undefined if it is not held. */
export function* resumeLock(rpc: Rpc, lock: LockName, lease: bigint, timeoutMs?: number): Task<Hold | undefined> {
  const key = keyOf(lock.name, lease);
  // Check the holder first, so that a lease which does not hold the lock is not renewed. The result stays valid,
  // because the oldest key remains the oldest for as long as it exists.
  const holder = yield* readLeader(rpc, lock, { timeoutMs, isPartOfWrite: true });
  if (holder === undefined || !equalBytes(holder.key, key)) return undefined;
  const session = yield* attempt(operationOf(resumeSession(rpc, lease, timeoutMs)));
  if (session.error?.code === "LeaseNotFound") return undefined;
  if (session.error !== undefined) throw session.error;
  const hold = { key, token: holder.createRevision, session: session.value };
  watchOwnKey(rpc, lock, hold);
  return hold;
}

function keyOf(name: Uint8Array, lease: bigint): Uint8Array {
  return concatBytes([name, encodeUtf8(`/${lease.toString(16)}`)]);
}

function* contend(rpc: Rpc, request: LockRequest, waits: boolean): Task<Hold | undefined> {
  const session = yield* openSession(rpc, request.ttl);
  let hold: Hold | undefined;
  let hasLeft = false;
  try {
    const key = keyOf(request.name, session.id);
    const turn = operationOf(queueUp(rpc, request, { key, lease: session.id, waits }));
    const token = yield* perform(race(turn, session.ended));
    if (token === undefined) {
      // The lock was not taken. Wait until our key is deleted, or the caller's next attempt could queue behind it.
      yield* session.close(notTaken());
      hasLeft = true;
      return undefined;
    }
    if (!session.isAlive) return yield* perform(session.ended);
    hold = { key, token, session };
    watchOwnKey(rpc, request, hold);
    return hold;
  } catch (error) {
    throw underlying(error);
  } finally {
    if (hold === undefined && !hasLeft) operationOf(session.close(notTaken()))(ignore);
  }
}

function notTaken(): ClientError {
  return new ClientError("Closed", "the lock was not taken");
}

/**
 * Joins the queue, and returns the fencing token once the lock is acquired. Returns undefined if the key was deleted
 * meanwhile, or if the lock is taken and `waits` is false.
 */
function* queueUp(
  rpc: Rpc,
  request: LockRequest,
  { key, lease, waits }: { readonly key: Uint8Array; readonly lease: bigint; readonly waits: boolean },
): Task<number | undefined> {
  const { name, value, limit = 1 } = request;
  const own = rangeOp({ key, keysOnly: true });
  const put = putOp({ key, value, lease });
  const [holders, joined] = yield* readContenders(request, (oldest) => {
    const join = { compare: [createdAt(key, 0)], success: [put, rangeOp(oldest)], failure: [own, rangeOp(oldest)] };
    return perform(rpc.call(KVService.txn, join, IDEMPOTENT));
  });
  const token = (joined.succeeded ? joined.header?.revision : firstKey(joined, 0)?.createRevision) ?? 0;
  if (includes(leased(holders), token)) return token;
  if (!waits) return undefined;
  const nearest = { sortOrder: SortOrder.DESCEND, maxCreateRevision: token - 1 };
  for (;;) {
    const [older, read] = yield* readContenders(request, (oldest) =>
      persistentCall(rpc, KVService.txn, together([own, rangeOp({ ...oldest, ...nearest })])),
    );
    if (firstKey(read, 0)?.createRevision !== token) return undefined;
    const ahead = leased(older).map((row) => row.key);
    if (ahead.length < limit) return token;
    yield* perform(nextDeletion(rpc, name, ahead, read.header?.revision ?? 0));
  }
}

function includes(holders: readonly KeyValue[], token: number): boolean {
  return holders.some(({ createRevision }) => createRevision === token);
}

/**
 * Returns `rows` unchanged, but throws if a key has no lease. Such a key never expires, so it would block the lock
 * forever.
 */
function leased(rows: readonly KeyValue[]): readonly KeyValue[] {
  const stray = rows.find(({ lease }) => lease === 0n);
  if (stray === undefined) return rows;
  const key = JSON.stringify(decodeUtf8(stray.key) ?? "(binary)");
  throw new ClientError("FailedPrecondition", `the key ${key} has no lease, and would hold the lock forever`);
}

/**
 * Ends the lock's session when the lock is lost. That happens if the key is deleted, if the lease is revoked, or if a
 * restore brings back an earlier holder.
 */
function watchOwnKey(rpc: Rpc, lock: LockName, hold: Hold): void {
  const { key, token, session } = hold;
  const check = (): ReturnType<typeof readContenders> =>
    readContenders(lock, (oldest) =>
      persistentCall(rpc, KVService.txn, { compare: [createdAt(key, token)], success: [rangeOp(oldest)], failure: [] }),
    );
  function* untilLost(): Task<string> {
    for (let revision = token; ;) {
      yield* perform(nextDeletion(rpc, lock.name, [key], revision));
      const read = yield* attempt(operationOf(check()));
      if (read.error?.code === "Closed") throw read.error;
      if (read.error !== undefined) return `the key of the lock cannot be checked: ${read.error.message}`;
      const [holders, { succeeded, header }] = read.value;
      if (!succeeded) return "the key of the lock was deleted";
      if (!includes(holders, token)) return "a restore has brought back an earlier holder";
      revision = header?.revision ?? revision;
    }
  }
  function* run(): Task<void> {
    const result = yield* attempt(race(session.ended, operationOf(untilLost())));
    if (result.error === undefined) yield* session.close(new ClientError("LockLost", result.value));
  }
  operationOf(run())(ignore);
}

/** Waits until one of `keys` is deleted after `revision`, or until the watch may have missed such a deletion. */
function nextDeletion(rpc: Rpc, name: Uint8Array, keys: readonly Uint8Array[], revision: number): Operation<undefined> {
  const range = keys.length === 1 ? { key: keys[0]! } : queueOf(name);
  return nextChange(rpc, { ...range, filters: [FilterType.NOPUT] }, revision, (events) =>
    events.some(({ kv }) => keys.some((key) => kv !== undefined && equalBytes(kv.key, key))),
  );
}
