/**
 * Sends transactions whose puts have a `ttl`. Each transaction gets new leases, so that a failed write never extends
 * the life of a key. The leases of the overwritten values are revoked, because they would otherwise pile up.
 *
 * Only leases that were granted for a `ttl` may be revoked. A session, for example, needs its lease even if the lease
 * has no keys. So the ID of each lease granted here ends in a checksum. The checksum covers the rest of the ID and the
 * number of keys that the lease was granted for.
 *
 * After a write, the client recomputes the checksum of each old lease, using the number of the lease's keys that it has
 * overwritten. A match shows that the lease was granted for a `ttl`, and that all its original keys were overwritten.
 */
import { latin1FromBytes } from "@quorate/base";
import {
  KVService,
  LeaseService,
  type PutRequest,
  type RequestOp,
  type TxnRequest,
  type TxnResponse,
} from "@quorate/proto";
import type { RequestOptions } from "./calls/call.ts";
import { txnOp } from "./requests.ts";
import type { Rpc } from "./rpc.ts";
import { grantLease, randomId, revokeLease } from "./session.ts";
import { attempt, type Operation, operationOf, perform, type Task } from "./task.ts";

/** `ttl` is in seconds. */
export type ExpiringPut = PutRequest & { readonly ttl?: number | undefined };

type KeysByTtl = Map<number, Set<string>>;

/** Runs a task that nobody waits for, and that never fails. */
export type Background = (task: Task<void>) => void;

const CHECK_BITS = 24n;
/** The multiplier of the checksum: 2^64 divided by the golden ratio, which is odd and has well-mixed bits. */
const MIXER = 0x9e3779b97f4a7c15n;
/** A lease that cannot be revoked within this time is left to expire. */
const CLEANUP_TIMEOUT_MS = 2_000;
/**
 * If the cluster stalls, a new lease can expire before the write uses it. The grant and the write are then repeated, up
 * to this many attempts in total.
 */
const MAX_ATTEMPTS = 3;

/** Sends a transaction as `rpc.call` does, but first grants the leases for any puts with a `ttl`. */
export function sendTxn(
  rpc: Rpc,
  txn: TxnRequest,
  options: RequestOptions,
  background: Background,
): Operation<TxnResponse> {
  const ttls = keysByTtl(txn, undefined);
  if (ttls === undefined) return rpc.call(KVService.txn, txn, options);
  return operationOf(withLeases(rpc, { txn, ttls }, options, background));
}

function* withLeases(
  rpc: Rpc,
  { txn, ttls }: { readonly txn: TxnRequest; readonly ttls: KeysByTtl },
  options: RequestOptions,
  background: Background,
): Task<TxnResponse> {
  // The puts request the previous values, to learn which old leases can be revoked. That needs read permission, so
  // after `PermissionDenied` the transaction is sent again without requesting them.
  for (let attempts = 1, readsPrevious = true; ;) {
    const beganMs = rpc.host.now();
    const leases = new Map<number, bigint>();
    for (const [ttl, keys] of ttls)
      leases.set(ttl, (yield* grantLease(rpc, ttl, options.timeoutMs, marked(randomId(rpc.host), keys.size))).id);
    const result = yield* attempt(rpc.call(KVService.txn, attach(txn, leases, readsPrevious), options));
    const { error } = result;
    const spare = { unused: new Map(leases), replaced: new Map<bigint, number>() };
    if (error === undefined) collect(txn, result.value, spare);
    if (error?.code !== "OutcomeUnknown") background(revokeSpare(rpc, spare));
    if (error === undefined) return result.value;
    const hasExpired = error.code === "LeaseNotFound" && rpc.host.now() - beganMs >= Math.min(...ttls.keys()) * 1_000;
    if (error.code === "PermissionDenied" && readsPrevious) readsPrevious = false;
    else if (!hasExpired || attempts++ === MAX_ATTEMPTS) throw error;
  }
}

function marked(id: bigint, keys: number): bigint {
  const random = id >> CHECK_BITS;
  return (random << CHECK_BITS) | (BigInt.asUintN(64, (random + BigInt(keys)) * MIXER) >> (64n - CHECK_BITS));
}

/** Groups the keys of the transaction's puts by their TTL. Returns undefined if no put has a TTL. */
function keysByTtl({ success, failure }: TxnRequest, earlier: KeysByTtl | undefined): KeysByTtl | undefined {
  let found = earlier;
  for (const { request } of failure.length === 0 ? success : [...success, ...failure]) {
    if (request?.kind === "requestTxn") found = keysByTtl(request.value, found);
    if (request?.kind !== "requestPut") continue;
    const { key, ttl }: ExpiringPut = request.value;
    if (ttl === undefined) continue;
    found ??= new Map();
    found.set(ttl, (found.get(ttl) ?? new Set<string>()).add(latin1FromBytes(key)));
  }
  return found;
}

function attach(txn: TxnRequest, leases: ReadonlyMap<number, bigint>, readsPrevious: boolean): TxnRequest {
  const withLease = (op: RequestOp): RequestOp => {
    const { request } = op;
    if (request?.kind === "requestTxn") return txnOp(attach(request.value, leases, readsPrevious));
    if (request?.kind !== "requestPut") return op;
    const { ttl, ...put } = request.value as ExpiringPut;
    if (ttl === undefined) return op;
    return { request: { ...request, value: { ...put, lease: leases.get(ttl)!, prevKv: put.prevKv || readsPrevious } } };
  };
  return { ...txn, success: txn.success.map(withLease), failure: txn.failure.map(withLease) };
}

/**
 * The leases that may no longer be needed. `unused` maps a TTL to a new lease that no applied put has used. `replaced`
 * maps an old lease to the number of its keys that the transaction has overwritten.
 */
type Spare = { readonly unused: Map<number, bigint>; readonly replaced: Map<bigint, number> };

/**
 * Records in `spare` which leases the applied puts have used or replaced. It also removes from the response the
 * previous values that the caller has not asked for.
 */
function collect(txn: TxnRequest, { succeeded, responses }: TxnResponse, spare: Spare): void {
  for (const [i, { request }] of (succeeded ? txn.success : txn.failure).entries()) {
    const response = responses[i]?.response;
    if (request?.kind === "requestTxn" && response?.kind === "responseTxn")
      collect(request.value, response.value, spare);
    if (request?.kind !== "requestPut" || response?.kind !== "responsePut") continue;
    const { ttl, prevKv }: ExpiringPut = request.value;
    if (ttl === undefined) continue;
    spare.unused.delete(ttl);
    const lease = response.value.prevKv?.lease ?? 0n;
    if (lease !== 0n) spare.replaced.set(lease, (spare.replaced.get(lease) ?? 0) + 1);
    if (!prevKv) response.value.prevKv = undefined;
  }
}

function* revokeSpare(rpc: Rpc, { unused, replaced }: Spare): Task<void> {
  const timeoutMs = CLEANUP_TIMEOUT_MS;
  try {
    for (const lease of unused.values()) yield* revokeLease(rpc, lease, timeoutMs);
    for (const [ID, count] of replaced) {
      if (ID !== marked(ID, count)) continue;
      // Someone may have attached further keys to the lease. Ask through `root`, because a namespace could hide them.
      const { TTL, keys } = yield* perform(
        rpc.root.call(LeaseService.leaseTimeToLive, { ID, keys: true }, { timeoutMs }),
      );
      if (TTL >= 0 && keys.length === 0) yield* revokeLease(rpc, ID, timeoutMs);
    }
  } catch {
    // The remaining leases expire by themselves.
  }
}
