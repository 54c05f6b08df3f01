/**
 * The queue behind locks and elections, compatible with etcd's `concurrency` package and its Lock and Election
 * services. Each contender puts the key `NAME/LEASE` with a lease of its own. The oldest key holds the lock, and each
 * other one waits for the deletion of its predecessor. The create revision of the key is the fencing token.
 *
 * Revoking the lease leaves the queue. That also stops a delayed duplicate of the put, which would otherwise join the
 * queue again with nobody behind it: this is why contenders do not share a session.
 */
import { concatBytes, equalBytes, hasCode, prefixEnd } from "@quorate/base";
import {
  type Compare,
  CompareResult,
  CompareTarget,
  decodeUtf8,
  encodeUtf8,
  FilterType,
  type KeyValue,
  KVService,
  newCompare,
  newPutRequest,
  newRangeRequest,
  newWatchCreateRequest,
  type RangeRequest,
  type RequestOp,
  SortOrder,
  SortTarget,
  type TxnResponse,
} from "@quorate/proto";
import { ClientError, underlying } from "./errors.ts";
import { IDEMPOTENT, persist, persistentCall, type Rpc } from "./rpc.ts";
import { grantLease, LeaseSession, renewLease } from "./session.ts";
import { attempt, DONE, ignore, type Operation, operationOf, perform, race, type Task } from "./task.ts";

export type LockRequest = {
  readonly name: Uint8Array;
  /** The value of the contender's key: what an election proclaims. */
  readonly value: Uint8Array;
  /** Seconds. */
  readonly ttl: number;
};

/** A held lock. It is lost when its session ends, and released by closing that. */
export type Hold = { readonly key: Uint8Array; readonly token: number; readonly session: LeaseSession };

type Interval = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

const SLASH = Uint8Array.of(0x2f);
/** Errors of a watch after which a read tells what has happened. */
const NEEDS_READ: readonly string[] = ["Compacted", "ClusterChanged", "ClusterMismatch"];

/** The keys of all contenders. */
export function queueOf(name: Uint8Array): Interval {
  const key = concatBytes([name, SLASH]);
  return { key, rangeEnd: prefixEnd(key) };
}

/** Reads the key of the holder. */
export function holderRequest(name: Uint8Array): RangeRequest {
  return newRangeRequest({ ...queueOf(name), sortTarget: SortTarget.CREATE, sortOrder: SortOrder.ASCEND, limit: 1 });
}

/** True in a transaction while `key` is the one that was created at `token`, or does not exist if that is 0. */
export function createdAt(key: Uint8Array, token: number): Compare {
  const targetUnion = { kind: "createRevision", value: token } as const;
  return newCompare({ key, target: CompareTarget.CREATE, result: CompareResult.EQUAL, targetUnion });
}

/** Waits for the lock, through outages. A contender that loses its lease meanwhile joins the queue again. */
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

/** Takes over the lock that `lease` holds, such as that of an earlier process. Undefined if it holds none. */
export function* resumeLock(rpc: Rpc, name: Uint8Array, lease: bigint, timeoutMs?: number): Task<Hold | undefined> {
  const key = keyOf(name, lease);
  // Read first, so that a lease which holds nothing is not extended. An oldest key stays the oldest.
  const [holder] = (yield* perform(rpc.call(KVService.range, holderRequest(name), { timeoutMs }))).kvs;
  if (holder === undefined || !equalBytes(holder.key, key)) return undefined;
  const term = yield* attempt(operationOf(renewLease(rpc, lease, { timeoutMs })));
  if (term.error?.code === "LeaseNotFound") return undefined;
  if (term.error !== undefined) throw term.error;
  const hold = { key, token: holder.createRevision, session: new LeaseSession(rpc, term.value) };
  watchOwnKey(rpc, name, hold);
  return hold;
}

function keyOf(name: Uint8Array, lease: bigint): Uint8Array {
  return concatBytes([name, SLASH, encodeUtf8(lease.toString(16))]);
}

function* contend(rpc: Rpc, request: LockRequest, waits: boolean): Task<Hold | undefined> {
  const session = new LeaseSession(rpc, yield* grantLease(rpc, request.ttl));
  let hold: Hold | undefined;
  let hasLeft = false;
  try {
    const key = keyOf(request.name, session.id);
    const turn = operationOf(queueUp(rpc, request, { key, lease: session.id, waits }));
    const token = yield* perform(race(turn, session.ended));
    if (token === undefined) {
      // Awaited, or the caller's next attempt could find this key ahead of its own.
      yield* session.close(notTaken());
      hasLeft = true;
      return undefined;
    }
    if (!session.isAlive) return yield* perform(session.ended);
    hold = { key, token, session };
    watchOwnKey(rpc, request.name, hold);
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

/** Returns the token once the key is the oldest. Undefined if the key was deleted, or the contender does not wait. */
function* queueUp(
  rpc: Rpc,
  { name, value }: LockRequest,
  { key, lease, waits }: { readonly key: Uint8Array; readonly lease: bigint; readonly waits: boolean },
): Task<number | undefined> {
  const own = rangeOp(newRangeRequest({ key, keysOnly: true }));
  const holder = rangeOp(holderRequest(name));
  const put: RequestOp = { request: { kind: "requestPut", value: newPutRequest({ key, value, lease }) } };
  const join = { compare: [createdAt(key, 0)], success: [put, holder], failure: [own, holder] };
  const joined = yield* perform(rpc.call(KVService.txn, join, IDEMPOTENT));
  const token = (joined.succeeded ? joined.header?.revision : firstKey(joined, 0)?.createRevision) ?? 0;
  if (leased(firstKey(joined, 1))?.createRevision === token) return token;
  if (!waits) return undefined;
  const predecessor = rangeOp({ ...holderRequest(name), sortOrder: SortOrder.DESCEND, maxCreateRevision: token - 1 });
  for (;;) {
    const read = yield* persistentCall(rpc, KVService.txn, { compare: [], success: [own, predecessor], failure: [] });
    if (firstKey(read, 0)?.createRevision !== token) return undefined;
    const ahead = leased(firstKey(read, 1));
    if (ahead === undefined) return token;
    yield* perform(nextDeletion(rpc, ahead.key, read.header?.revision ?? 0));
  }
}

/** A key without a lease is not a contender's, and would block the queue forever. */
function leased(row: KeyValue | undefined): KeyValue | undefined {
  if (row === undefined || row.lease !== 0n) return row;
  const key = JSON.stringify(decodeUtf8(row.key) ?? "(binary)");
  throw new ClientError(
    "FailedPrecondition",
    `the key ${key} is under the lock's name and has no lease: use another name`,
  );
}

/** Ends the session if somebody deletes the key or revokes the lease, or if a restore brings back an older key. */
function watchOwnKey(rpc: Rpc, name: Uint8Array, { key, token, session }: Hold): void {
  const check = { compare: [createdAt(key, token)], success: [rangeOp(holderRequest(name))], failure: [] };
  function* untilLost(): Task<string> {
    for (let revision = token; ; ) {
      yield* perform(nextDeletion(rpc, key, revision));
      const read = yield* attempt(operationOf(persistentCall(rpc, KVService.txn, check)));
      if (read.error?.code === "Closed") throw read.error;
      if (read.error !== undefined) return `the key of the lock cannot be checked: ${read.error.message}`;
      if (!read.value.succeeded) return "the key of the lock was deleted";
      if (firstKey(read.value, 0)?.createRevision !== token) return "a restore has brought back an earlier holder";
      revision = read.value.header?.revision ?? revision;
    }
  }
  function* run(): Task<void> {
    const result = yield* attempt(race(session.ended, operationOf(untilLost())));
    if (result.error === undefined) yield* session.close(new ClientError("LockLost", result.value));
  }
  operationOf(run())(ignore);
}

/**
 * Ends when `key` is deleted after `revision`, or may have been: the caller reads it again. That includes every lost
 * stream, because a restored cluster without IDs may already have passed the revision again.
 */
function nextDeletion(rpc: Rpc, key: Uint8Array, revision: number): Operation<undefined> {
  const watched: Operation<undefined> = (done) => {
    let isInterrupted = false;
    const request = newWatchCreateRequest({ key, startRevision: revision + 1, filters: [FilterType.NOPUT] });
    const watch = rpc.watch(request, {
      after: { history: rpc.history.current, revision },
      onInterrupted: () => {
        isInterrupted = true;
      },
      onConnected: () => isInterrupted && done(DONE),
      onEvents: (events) => events.length > 0 && done(DONE),
      onError: (error) => done(NEEDS_READ.includes(error.code) ? DONE : { error }),
    });
    return () => watch.close();
  };
  return race(watched, rpc.history.doubted);
}

function rangeOp(value: RangeRequest): RequestOp {
  return { request: { kind: "requestRange", value } };
}

function firstKey({ responses }: TxnResponse, index: number): KeyValue | undefined {
  const response = responses[index]?.response;
  return response?.kind === "responseRange" ? response.value.kvs[0] : undefined;
}
